package dev.skep.admission.certificate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Rejection;
import dev.skep.api.Bytes;
import dev.skep.api.model.AcmeAccount;
import dev.skep.api.model.Event;
import dev.skep.api.model.Ingress;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Route;
import dev.skep.api.model.RouteCertificate;
import dev.skep.api.model.RouteCertificate.Failure;
import dev.skep.api.model.RouteCertificate.Issued;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class CertificateAdmissionTest {
  private static final String HOST = "shop.example.com";
  private static final Instant LATER = Instant.parse("2026-03-01T00:00:00Z");
  private static final List<Route> ROUTES =
      List.of(
          Route.of(HOST, 80),
          Route.of("plain.example.com", 80).withTls(Route.Tls.NONE),
          Route.of("own.example.com", 80).withTlsCertificate(Route.secret("crt")));

  private final AdmissionFixture cluster =
      AdmissionFixture.empty().and(Samples.create(Samples.spec("web", 1).withRoutes(ROUTES)));

  @Test
  void failureKeepsTheServedCertificateAndIsReportedOncePerReason() {
    issue(attempt());
    fail("DnsNotFound", true);
    fail("DnsNotFound", true);
    fail("WrongServer", true);

    assertThat(record().issued()).isEqualTo(issued());
    assertThat(cluster.state().events().map(Event::reason))
        .containsExactly("CertificateIssued", "CertificateFailed", "CertificateFailed");
  }

  @Test
  void orderIsKeptUntilItFailsOrSucceeds() {
    order();
    fail("AcmeUnavailable", true);
    assertThat(record().order()).isNotNull();
    fail("OrderFailed", false);
    assertThat(record().order()).isNull();

    order();
    assertThat(record().failure()).as("the backoff").isNotNull();
    issue(attempt());
    assertThat(record()).isEqualTo(new RouteCertificate(record().meta(), issued(), null, null));
  }

  @Test
  void resultIsDroppedIfTheRecordOrTheSourceHasChanged() {
    CertificateAttempt first = attempt();
    order();
    assertThat(issue(first).changesNothing()).isTrue();

    CertificateAttempt second = attempt();
    Ingress.Spec other =
        Ingress.Spec.DEFAULTS.withAcme(Ingress.Acme.DEFAULTS.withDirectory("https://ca.test/dir"));
    Metadata meta = Metadata.of(Samples.id("ingress"), Ingress.NAME, Map.of());
    cluster.and(List.of(new Mutation.Put(new Ingress(meta, other))));
    assertThat(issue(second).changesNothing()).isTrue();

    cluster.request(
        (state, request) -> CertificateAdmission.discardOutdated(state, request, attempt()));
    assertThat(record().order()).isNull();
  }

  @Test
  void accountKeyIsNeverReplaced() {
    for (String thumbprint : List.of("first", "second")) {
      cluster.request((state, request) ->
          CertificateAdmission.createAccount(
              state, request, Bytes.EMPTY, Samples.encrypted("key"), thumbprint));
    }

    assertThat(cluster.state().acmeAccount().map(AcmeAccount::thumbprint)).contains("first");
  }

  @Test
  void renewalRequestClearsTheBackoffAndMakesTheCertificateDue() {
    assertThat(cluster.request(renew(HOST)).changesNothing()).isTrue();
    issue(attempt());
    fail("OrderFailed", false);
    cluster.request(renew(HOST));

    assertThat(record().failure()).isNull();
    assertThat(attempt().issued().orElseThrow().renewAt())
        .isBeforeOrEqualTo(cluster.state().time());
  }

  @Test
  void renewalRequestIsRejectedIfItCannotHelp() {
    fail(Failure.RATE_LIMITED, true);

    assertThat(cluster.rejection(renew(HOST)).message()).contains("rate limit", LATER.toString());
    assertThat(cluster.rejection(renew("x.example.com"))).isInstanceOf(Rejection.NotFound.class);
    assertThat(cluster.rejection(renew("plain.example.com")).message()).contains("tls: none");
    assertThat(cluster.rejection(renew("own.example.com")).message()).contains("tls_certificate");
  }

  private static AdmissionFixture.Operation renew(String host) {
    return (state, request) -> CertificateAdmission.requestRenewal(state, request, host);
  }

  private AdmittedRequest issue(CertificateAttempt attempt) {
    return cluster.request(
        (state, request) -> CertificateAdmission.issued(state, request, attempt, issued()));
  }

  private void order() {
    RouteCertificate.Order order =
        new RouteCertificate.Order(attempt().source(), "url", Bytes.EMPTY, Samples.encrypted("k"));
    cluster.request(
        (state, request) -> CertificateAdmission.ordered(state, request, attempt(), order));
  }

  private void fail(String reason, boolean keepOrder) {
    Failure failure = new Failure(attempt().source(), reason, "message", 1, LATER);
    cluster.request((state, request) ->
        CertificateAdmission.failed(state, request, attempt(), failure, keepOrder));
  }

  private Issued issued() {
    return new Issued(
        attempt().source(), "chain", Samples.encrypted("k"), "CA", LATER, LATER, null);
  }

  private CertificateAttempt attempt() {
    return CertificateAttempt.of(cluster.state(), HOST).orElseThrow();
  }

  private RouteCertificate record() {
    return cluster.state().certificate(HOST).orElseThrow();
  }
}

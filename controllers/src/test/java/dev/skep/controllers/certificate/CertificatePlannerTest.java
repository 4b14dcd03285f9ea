package dev.skep.controllers.certificate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Bytes;
import dev.skep.api.model.AcmeAccount;
import dev.skep.api.model.Ingress;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.Route;
import dev.skep.api.model.RouteCertificate;
import dev.skep.api.model.RouteCertificate.Failure;
import dev.skep.api.model.RouteCertificate.Issued;
import dev.skep.api.state.CertificateNames;
import dev.skep.api.state.CertificateSource;
import dev.skep.api.state.Samples;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.certificate.CertificateGcController.Scope;
import dev.skep.controllers.certificate.CertificatePlanner.Action;
import dev.skep.controllers.certificate.CertificatePlanner.Candidate;
import dev.skep.controllers.certificate.CertificatePlanner.Verdict;
import dev.skep.controllers.certificate.CertificateProblem.Reason;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests when certificates are obtained, renewed and deleted. */
class CertificatePlannerTest {
  private static final String HOST = "shop.example.com";
  private static final Route ACME = Route.of(HOST, 80);
  private static final Route USER =
      ACME.withTlsCertificate(Route.secret("crt")).withTlsKey(Route.secret("key"));

  private final ClusterFixture cluster = ClusterFixture.nodes("a");
  private final CertificateGcController gc = new CertificateGcController();

  @Test
  void hostsWithoutTlsNeedNothing() {
    assertThat(actions()).isEmpty();
    route(ACME.withTls(Route.Tls.NONE));

    assertThat(actions()).isEmpty();
    assertThat(wakeAt()).isEmpty();
  }

  @Test
  void orderWaitsForTheAccountAndARunningProxy() {
    route(ACME);
    assertThat(actions()).containsExactly(Action.CREATE_ACCOUNT);
    createAccount();
    assertThat(actions()).isEmpty();
    startProxy();
    assertThat(actions()).containsExactly(Action.ORDER);
  }

  @Test
  void orderWaitsForANodeThatIsSlowToStartTheProxy() {
    route(ACME);
    createAccount();
    cluster.service(ProxyService.NAME, 2).tasks(ProxyService.NAME, "1 running@a", "2 preparing@a");
    assertThat(actions()).isEmpty();

    cluster.reportTask(cluster.newestTask(ProxyService.NAME, 2), TaskState.RUNNING);

    assertThat(actions()).containsExactly(Action.ORDER);
  }

  @Test
  void orderStopsWaitingForANodeThatNeverStartsTheProxy() {
    route(ACME);
    createAccount();
    cluster.service(ProxyService.NAME, 2).tasks(ProxyService.NAME, "1 running@a", "2 preparing@a");

    cluster.advanceTime(Duration.between(cluster.now(), wakeAt().orElseThrow()));

    assertThat(cluster.now()).isBefore(ClusterFixture.START.plusSeconds(180));
    assertThat(actions()).containsExactly(Action.ORDER);
  }

  @Test
  void localCertificatesNeedNeitherAnAccountNorAProxy() {
    cluster.service("web", 1, spec -> spec.withRoutes(List.of(USER, Route.of("wiki.test", 80))));

    assertThat(actions()).containsExactly(Action.IMPORT, Action.SIGN);
  }

  @Test
  void renewalInformationIsCheckedUntilTheRenewalIsDue() {
    acmeRoute();
    store(issued().withCheckAt(day(1)), null);
    assertThat(wakeAt()).contains(day(1));
    advance(1);
    assertThat(actions()).containsExactly(Action.CHECK_RENEWAL);
    advance(59);
    assertThat(actions()).containsExactly(Action.ORDER);
  }

  @Test
  void failedRenewalWaitsForItsBackoffAndIsReportedBeforeExpiry() {
    acmeRoute();
    store(issued(), failure("OrderFailed", day(82)));
    advance(80);
    assertThat(actions()).isEmpty();
    advance(1);
    assertThat(actions()).containsExactly(Action.WARN);
    store(issued().withWarnAt(null), failure("OrderFailed", day(82)));
    assertThat(wakeAt()).contains(day(82));
    advance(1);
    assertThat(actions()).containsExactly(Action.ORDER);
  }

  @Test
  void userCertificateIsReportedInsteadOfRenewed() {
    route(USER);
    store(issued(), null);
    advance(85);
    assertThat(actions()).containsExactly(Action.WARN);
    store(null, failure("InvalidCertificate", null));
    assertThat(actions()).isEmpty();
    assertThat(wakeAt()).isEmpty();
  }

  @Test
  void newSourceEndsTheBackoff() {
    acmeRoute();
    store(issued(), failure(Failure.RATE_LIMITED, day(1)));
    configure(Ingress.Acme.DEFAULTS.withDirectory("https://ca.test/directory"));

    assertThat(actions()).containsExactly(Action.DISCARD_OUTDATED);
    store(issued().withSource("acme elsewhere"), null);
    assertThat(actions()).containsExactly(Action.ORDER);
  }

  @Test
  void changedSettingsEndTheBackoffButNotARateLimit() {
    acmeRoute();
    store(null, failure("HostUnreachable", day(1)));
    configure(Ingress.Acme.DEFAULTS.withSelfCheck(false));
    assertThat(actions()).containsExactly(Action.ORDER);

    store(null, failure(Failure.RATE_LIMITED, day(1)));
    configure(Ingress.Acme.DEFAULTS);
    assertThat(actions()).isEmpty();
  }

  @Test
  void acmeCertificateOfARemovedRouteIsNotRenewedAndIsDeletedWhenItExpires() {
    acmeRoute();
    store(issued(), null);
    cluster.removeService("web");
    advance(89);

    assertThat(actions()).isEmpty();
    assertThat(cluster.plan(gc, Scope.CERTIFICATES).requeueAt()).contains(day(90));
    assertThat(survivesGc()).isTrue();
    advance(1);
    assertThat(survivesGc()).isFalse();
  }

  @Test
  void backoffOutlivesTheRoute() {
    acmeRoute();
    store(null, failure("OrderFailed", day(1)));
    cluster.removeService("web");
    advance(1);

    assertThat(survivesGc()).isTrue();
    cluster.advanceTime(CertificateGcController.RETENTION);
    assertThat(survivesGc()).isFalse();
  }

  @Test
  void otherCertificatesAreDeletedWithTheirRoute() {
    route(USER);
    store(issued(), null);
    assertThat(survivesGc()).isTrue();
    cluster.removeService("web");
    assertThat(survivesGc()).isFalse();
  }

  @Test
  void certificateThatIsNotValidYetWaitsWhileAValidOneIsServed() {
    acmeRoute();
    CertificateProblem problem = rejection(review(Route.Issuer.ACME, 1, 91, issued()));
    assertThat(problem.notBefore()).isEqualTo(day(1));
    assertThat(problem.keepsOrder()).isTrue();

    assertThat(review(Route.Issuer.ACME, 1, 91, null))
        .isEqualTo(new Verdict.Serve(day(61), null, day(82)));
    assertThat(rejection(review(Route.Issuer.USER, 1, 91, null)).notBefore()).isEqualTo(day(1));
  }

  @Test
  void expiredCertificateIsNeverServed() {
    assertThat(rejection(review(Route.Issuer.ACME, -90, 0, null)).keepsOrder()).isFalse();
    CertificateProblem problem = rejection(review(Route.Issuer.USER, -90, 0, null));
    assertThat(problem.reason()).isEqualTo(Reason.INVALID_CERTIFICATE);
    assertThat(problem.message()).isEqualTo("subject: the certificate expired at " + day(0));
  }

  @Test
  void routesBelowAListedWildcardShareOneOrderThatNeedsNoProxy() {
    createAccount();
    listForDns("*.example.com");
    assertThat(actions()).containsExactly(Action.ORDER_WITH_DNS);

    List<Route> routes = List.of(ACME, ACME.withHost("*.example.com"));
    cluster.service("web", 1, spec -> spec.withRoutes(routes));
    startProxy();
    assertThat(actions()).containsExactly(Action.ORDER_WITH_DNS);
  }

  @ParameterizedTest
  @CsvSource({
    "a.example.com, AUTO, dns:*.example.com",
    "*.example.com, AUTO, dns:*.example.com",
    "listed.example.com, AUTO, dns:listed.example.com",
    "example.com, AUTO, example.com",
    "a.b.example.com, AUTO, a.b.example.com",
    "a.example.com, INTERNAL, a.example.com",
    "*.example.com, INTERNAL, *.example.com"
  })
  void routeNeedsTheMostSpecificCertificateOfItsIssuer(String host, Route.Tls tls, String name) {
    listForDns("*.example.com", "listed.example.com");

    assertThat(CertificateNames.neededBy(cluster.state(), ACME.withHost(host).withTls(tls)))
        .isEqualTo(name);
  }

  @Test
  void unlistedWildcardCostsNoOrder() {
    route(ACME.withHost("*.example.com"));
    createAccount();
    startProxy();

    assertThat(actions()).isEmpty();
  }

  @Test
  void ownWildcardCertificateIsNotServedForOtherHosts() {
    acmeRoute();
    cluster.service("other", 1, spec -> spec.withRoutes(List.of(USER.withHost("*.example.com"))));
    cluster.put(new RouteCertificate(meta("*.example.com"), issued(), null, null));

    assertThat(CertificateNames.servedFor(cluster.state(), ACME)).isEmpty();
  }

  @Test
  void hostKeepsACertificateWhileItMovesToAWildcardAndBack() {
    acmeRoute();
    Issued shared = issued();
    store(issued().withSource("cluster CA"), null);
    listForDns("*.example.com");
    assertThat(survivesGc()).isTrue();
    assertThat(served()).isEqualTo(HOST);

    cluster.put(new RouteCertificate(meta("dns:*.example.com"), shared, null, null));
    assertThat(survivesGc()).isFalse();
    configure(Ingress.Acme.DEFAULTS);
    assertThat(served()).isEqualTo("dns:*.example.com");
    assertThat(actions()).containsExactly(Action.ORDER);
  }

  private String served() {
    return CertificateNames.servedFor(cluster.state(), ACME).orElseThrow().meta().name();
  }

  private void listForDns(String... hosts) {
    configure(
        Ingress.Acme.DEFAULTS.withDns(
            new Ingress.DnsChallenge(
                "exec", List.of(hosts), Map.of(), Map.of(), List.of(), "lego")));
  }

  private Verdict review(Route.Issuer issuer, int from, int until, @Nullable Issued served) {
    CertificateLifetime lifetime = new CertificateLifetime(day(from), day(until));
    return CertificatePlanner.review(
        new Candidate(issuer, "subject", lifetime, false), Optional.ofNullable(served), day(0));
  }

  private static CertificateProblem rejection(Verdict verdict) {
    assertThat(verdict).isInstanceOf(Verdict.Reject.class);
    return ((Verdict.Reject) verdict).problem();
  }

  private boolean survivesGc() {
    return cluster.reconcile(gc, Scope.CERTIFICATES).state().certificate(HOST).isPresent();
  }

  private List<Action> actions() {
    return CertificateNames.all(cluster.state())
        .sorted()
        .flatMap(
            host -> CertificatePlanner.plan(cluster.state(), host, cluster.now()).due().stream())
        .toList();
  }

  private Optional<Instant> wakeAt() {
    return CertificatePlanner.plan(cluster.state(), HOST, cluster.now()).wakeAt();
  }

  private void route(Route route) {
    cluster.service("web", 1, spec -> spec.withRoutes(List.of(route)));
  }

  private void acmeRoute() {
    route(ACME);
    createAccount();
    startProxy();
  }

  private void createAccount() {
    cluster.put(new AcmeAccount(meta(AcmeAccount.NAME), Bytes.EMPTY, Samples.encrypted("k"), "t"));
  }

  private void startProxy() {
    cluster.service(ProxyService.NAME, 1).tasks(ProxyService.NAME, "1 running@a");
  }

  private void configure(Ingress.Acme acme) {
    Metadata meta = Metadata.of(Samples.id("ingress"), Ingress.NAME, Map.of());
    cluster.put(new Ingress(meta, Ingress.Spec.DEFAULTS.withAcme(acme)));
  }

  private void store(@Nullable Issued issued, @Nullable Failure failure) {
    cluster.put(new RouteCertificate(meta(HOST), issued, null, failure));
  }

  private Issued issued() {
    return new Issued(
        source(), "chain", Samples.encrypted("key"), "CA", day(90), day(60), null, day(81));
  }

  private Failure failure(String reason, @Nullable Instant retryAt) {
    return new Failure(source(), reason, "message", 1, retryAt);
  }

  private String source() {
    return CertificateSource.of(cluster.state(), HOST).orElseThrow();
  }

  private void advance(int days) {
    cluster.advanceTime(Duration.ofDays(days));
  }

  private static Instant day(int number) {
    return ClusterFixture.START.plus(Duration.ofDays(number));
  }

  private static Metadata meta(String name) {
    return Metadata.of(Samples.id(name), name, Map.of());
  }
}

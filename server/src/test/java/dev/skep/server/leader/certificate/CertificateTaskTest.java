package dev.skep.server.leader.certificate;

import static dev.skep.server.leader.certificate.CertificateFixture.HOST;
import static dev.skep.server.leader.certificate.CertificateFixture.LOOPBACK;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.admission.node.RotationAdmission;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.Route;
import dev.skep.api.model.RouteCertificate.Failure;
import dev.skep.api.model.RouteCertificate.Issued;
import dev.skep.api.pki.NodeIdentity;
import dev.skep.api.pki.UserIdentity;
import dev.skep.api.state.EventScope;
import dev.skep.api.state.HistoryEntry;
import dev.skep.server.cluster.pki.EcKeys;
import dev.skep.server.cluster.pki.NewRoot;
import dev.skep.server.cluster.pki.Pem;
import dev.skep.server.httpclient.HttpProxySettings;
import dev.skep.server.leader.webhook.TrustedCertificateAuthorities;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.X509TrustManager;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Tests the task without an ACME server. */
class CertificateTaskTest {
  private static final Route ACME = Route.of(HOST, 80);
  private static final Route INTERNAL = ACME.withTls(Route.Tls.INTERNAL);
  private static final String NO_SERVER = "https://127.0.0.1:1/dir";

  @AutoClose private final CertificateFixture leader = new CertificateFixture();

  @Test
  void clusterCaIssuesAndRenewsACertificateThatGrantsNoAccess() throws Exception {
    leader.route(INTERNAL);
    Issued issued = leader.awaitIssued(_ -> true);
    X509Certificate leaf = Pem.certificates(issued.chain()).getFirst();

    assertThat(leaf.getExtendedKeyUsage()).containsExactly("1.3.6.1.5.5.7.3.1");
    assertThat(UserIdentity.of(leaf)).isEmpty();
    assertThatThrownBy(() -> NodeIdentity.of(leaf)).isInstanceOf(CertificateException.class);
    assertThat(leader.state().acmeAccount()).isEmpty();
    verify(issued, trust().caCertificate());

    leader.advanceTo(issued.renewAt());
    assertThat(leader.awaitSuccessorOf(issued).notAfter()).isAfter(issued.notAfter());
  }

  @Test
  void certificateIssuedDuringARotationIsValidForBothRoots() throws Exception {
    leader.route(INTERNAL);
    Issued old = leader.awaitIssued(_ -> true);
    NewRoot root = leader.access.newRoot(trust(), "", "");
    leader.submit((state, request) ->
        RotationAdmission.start(
            state, request, root.rotation(), root.crossCertificate(), Optional.empty()));
    Issued issued = leader.awaitSuccessorOf(old);

    verify(issued, trust().caCertificate());
    verify(issued, root.rotation().caCertificate());
  }

  @Test
  void invalidSecretDoesNotReplaceTheServedCertificate() {
    TestCertificate own = TestCertificate.of(HOST);
    Route valid = userRoute("both", own);
    leader.route(valid);
    Issued issued = leader.awaitIssued(_ -> true);
    assertThat(issued.chain()).isEqualTo(own.pem());

    leader.route(valid.withTlsKey(leader.secret("key", "hunter2")));
    Failure failure = leader.awaitFailure("InvalidCertificate");
    assertThat(failure.message()).startsWith("secret key: ").doesNotContain("hunter2");
    assertThat(failure.retryAt()).isNull();
    assertThat(leader.record().issued()).isEqualTo(issued);

    leader.route(valid);
    leader.awaitValue(() -> Optional.of(leader.record()).filter(it -> it.failure() == null));
  }

  @Test
  void userCertificateIsServedOnceItIsValidAndReportedBeforeItExpires() {
    Instant from = Instant.now().plus(Duration.ofDays(1));
    leader.route(
        userRoute(
            "both",
            TestCertificate.of(HOST, EcKeys.generate(), null, TestCertificate.SHA256, from)));
    assertThat(leader.awaitFailure("InvalidCertificate").message()).contains("not valid until");

    leader.advanceTo(from);
    leader.advanceTo(leader.awaitIssued(_ -> true).renewAt());
    leader.awaitIssued(issued -> issued.warnAt() == null);
    assertThat(leader.events())
        .containsExactly("CertificateFailed", "CertificateIssued", "CertificateExpiring");
    assertThat(leader.state().history().entries().map(HistoryEntry::scope))
        .containsOnly(EventScope.standalone(leader.record().id()));
  }

  @Test
  void expiredUserCertificateIsNotServed() {
    Instant from = Instant.now().minus(Duration.ofDays(4_000));
    leader.route(
        userRoute(
            "both",
            TestCertificate.of(HOST, EcKeys.generate(), null, TestCertificate.SHA256, from)));

    assertThat(leader.awaitFailure("InvalidCertificate").message())
        .startsWith("secret both: the certificate expired at ");
    assertThat(leader.record().issued()).isNull();
  }

  @Test
  void eachObstacleToAnOrderHasItsOwnReason() {
    leader.configure(NO_SERVER, TestCertificate.of("ca").pem());
    leader.unknownHosts.add(HOST);
    leader.responds = _ -> false;
    leader.route(ACME);
    assertThat(leader.awaitFailure("DnsNotFound").message()).contains("A or AAAA record");

    leader.unknownHosts.clear();
    leader.renew();
    assertThat(leader.awaitFailure("WrongServer").message())
        .contains("127.0.0.1")
        .doesNotContain("private page");

    leader.responds = exchange -> HOST.equals(exchange.getRequestHeaders().getFirst("Host"));
    leader.renew();
    assertThat(leader.awaitFailure("AcmeUnavailable").message()).contains(NO_SERVER, "unreachable");

    leader.proxy.stop(0);
    leader.renew();
    assertThat(leader.awaitFailure("HostUnreachable").rejections()).isZero();
  }

  @Test
  void selfCheckWaitsForTheProxyAndToleratesAnUnreachableAddress() throws Exception {
    leader.configure(NO_SERVER, TestCertificate.of("ca").pem());
    leader.route(ACME);
    leader.awaitFailure("AcmeUnavailable");
    leader.depose();
    AtomicInteger requests = new AtomicInteger();
    leader.responds = _ -> requests.incrementAndGet() > 1;

    InetAddress[] addresses = {InetAddress.ofLiteral("127.0.0.2"), LOOPBACK};
    new HostSelfCheck(_ -> addresses, HttpProxySettings.NONE, Duration.ofSeconds(2))
        .verify(
            HOST,
            leader.proxy.getAddress().getPort(),
            443,
            leader.state().acmeAccount().orElseThrow().thumbprint());
    assertThat(requests).hasValue(2);
  }

  @Test
  void stalledAcmeRequestsAreLimitedAndDoNotDelayOtherCertificates() throws Exception {
    List<Socket> connections = new ArrayList<>();
    try (ServerSocket stalled = new ServerSocket(0, 10, LOOPBACK)) {
      leader.configure(
          "https://127.0.0.1:%d/dir".formatted(stalled.getLocalPort()),
          TestCertificate.of("ca").pem());
      List<Route> routes = new ArrayList<>();
      for (int i = 0; i < 2 * CertificateTask.MAX_ACME_HOSTS; i++) {
        routes.add(Route.of(i + "." + HOST, 80));
      }
      Set<String> started = ConcurrentHashMap.newKeySet();
      leader.responds =
          exchange -> {
            started.add(exchange.getRequestHeaders().getFirst("Host"));
            return true;
          };
      leader.route(routes.toArray(Route[]::new));
      stalled.setSoTimeout(30_000);
      while (connections.size() < CertificateTask.MAX_ACME_HOSTS) {
        connections.add(stalled.accept());
      }
      routes.add(INTERNAL);
      leader.route(routes.toArray(Route[]::new));

      leader.awaitIssued(_ -> true);
      assertThat(started).hasSize(CertificateTask.MAX_ACME_HOSTS);
    } finally {
      for (Socket connection : connections) {
        connection.close();
      }
    }
  }

  private Route userRoute(String secret, TestCertificate own) {
    FileReference both = leader.secret(secret, own.pem() + own.keyPem());
    return ACME.withTlsCertificate(both).withTlsKey(both);
  }

  private Cluster.Trust trust() {
    return leader.state().cluster().orElseThrow().trust();
  }

  private void verify(Issued issued, String root) throws Exception {
    List<X509Certificate> chain = Pem.certificates(issued.chain());
    X509TrustManager client = TrustedCertificateAuthorities.of(root);
    client.checkServerTrusted(chain.toArray(X509Certificate[]::new), "ECDHE_ECDSA");
    ServerCertificate.validate(
        chain, Pem.privateKey(leader.access.decryptString(issued.key())), HOST);
  }
}

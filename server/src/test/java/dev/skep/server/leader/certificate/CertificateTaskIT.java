package dev.skep.server.leader.certificate;

import static dev.skep.server.leader.certificate.CertificateFixture.HOST;
import static dev.skep.server.leader.certificate.CertificateFixture.LOOPBACK;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpExchange;
import dev.skep.admission.certificate.CertificateAdmission;
import dev.skep.admission.certificate.CertificateAttempt;
import dev.skep.api.Bytes;
import dev.skep.api.model.AcmeAccount;
import dev.skep.api.model.Route;
import dev.skep.api.model.RouteCertificate;
import dev.skep.api.model.RouteCertificate.Failure;
import dev.skep.api.model.RouteCertificate.Issued;
import dev.skep.server.cluster.pki.EcKeys;
import dev.skep.server.cluster.pki.Pem;
import dev.skep.server.httpclient.HttpProxySettings;
import dev.skep.testbed.ReservedPorts;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the task against Pebble, an ACME server, on the loopback address. */
class CertificateTaskIT {
  private static final Route ROUTE = Route.of(HOST, 80);

  private final CertificateFixture leader = new CertificateFixture();
  private final TestCertificate identity = TestCertificate.of("127.0.0.1");
  private final List<Process> processes = new ArrayList<>();
  private final Path directory;
  private final int acmePort = ReservedPorts.reserve();
  private final int dnsPort = ReservedPorts.reserve();
  private final int dnsManagementPort = ReservedPorts.reserve();

  CertificateTaskIT(@TempDir Path directory) {
    this.directory = directory;
  }

  @BeforeEach
  void start() throws IOException {
    Prerequisites.ensureForAcmeServer();
    Files.writeString(directory.resolve("tls.pem"), identity.pem() + identity.keyPem());
    Files.writeString(
        directory.resolve("pebble.json"),
        """
        {"pebble": {"listenAddress": "127.0.0.1:%d", "httpPort": %d, "tlsPort": 1,
          "certificate": "tls.pem", "privateKey": "tls.pem", "certificateValidityPeriod": 7776000}}
        """
            .formatted(acmePort, leader.proxy.getAddress().getPort()));
    launch(
        dnsPort,
        "pebble-challtestsrv",
        "-dns01=127.0.0.1:" + dnsPort,
        "-management=127.0.0.1:" + dnsManagementPort,
        "-defaultIPv6=",
        "-http01=",
        "-https01=",
        "-tlsalpn01=");
    startPebble();
    leader.configure(url("dir"), identity.pem());
  }

  @AfterEach
  void stop() throws InterruptedException {
    leader.close();
    for (Process process : processes) {
      process.destroyForcibly().waitFor();
    }
  }

  @Test
  void certificateIsIssuedWithOneOrderAndRenewedWithAnother() throws IOException {
    leader.route(ROUTE);
    Issued first = leader.awaitIssued(_ -> true);

    assertThat(orders()).isEqualTo(1);
    assertThat(first.issuer()).startsWith("Pebble");
    assertThat(Pem.certificates(first.chain())).hasSizeGreaterThan(1);
    assertThat(Duration.between(first.renewAt(), first.notAfter()).toHours()).isBetween(719L, 720L);

    leader.advanceTo(first.renewAt());
    leader.awaitSuccessorOf(first);
    assertThat(orders()).isEqualTo(2);
    assertThat(leader.events()).containsExactly("CertificateIssued", "CertificateIssued");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void newLeaderContinuesAnOrderWhoseChallengeWasTriggered(boolean validated) throws Exception {
    CompletableFuture<Boolean> validating = new CompletableFuture<>();
    CompletableFuture<Boolean> proceed = new CompletableFuture<>();
    leader.responds =
        exchange -> {
          if (!isValidation(exchange)) {
            return true;
          }
          validating.complete(leader.record().order() != null);
          return proceed.join();
        };
    leader.route(ROUTE);
    assertThat(validating.get(30, TimeUnit.SECONDS)).as("the order is committed").isTrue();
    leader.depose();

    if (validated) {
      proceed.complete(true);
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> log().contains("set VALID by completed challenge"));
    }
    leader.elect();
    proceed.complete(true);
    leader.awaitIssued(_ -> true);
    assertThat(orders()).isEqualTo(1);
    assertThat(leader.events()).containsExactly("CertificateIssued");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void newLeaderContinuesANewOrAFinalizedOrder(boolean finalized) throws Exception {
    commitOrder(finalized);
    leader.elect();

    leader.awaitIssued(_ -> true);
    assertThat(orders()).isEqualTo(1);
  }

  @Test
  void orderSurvivesAnOutageAndStartsOverIfTheServerHasLostIt() throws Exception {
    commitOrder(false);
    processes.removeLast().destroyForcibly().waitFor();
    leader.elect();
    Failure outage = leader.awaitFailure("AcmeUnavailable");
    assertThat(leader.record().order()).isNotNull();

    startPebble();
    leader.advanceTo(Objects.requireNonNull(outage.retryAt()));
    Failure lost = leader.awaitFailure("OrderFailed");
    assertThat(leader.record().order()).isNull();

    leader.advanceTo(Objects.requireNonNull(lost.retryAt()));
    leader.awaitIssued(_ -> true);
    assertThat(orders()).isEqualTo(1);
  }

  @Test
  void missingDnsRecordCostsNoOrderAndAFailedValidationCostsOne() throws IOException {
    leader.unknownHosts.add(HOST);
    leader.responds = exchange -> !isValidation(exchange);
    leader.route(ROUTE);
    Failure dns = leader.awaitFailure("DnsNotFound");
    assertThat(orders()).isZero();

    leader.unknownHosts.clear();
    leader.advanceTo(Objects.requireNonNull(dns.retryAt()));
    Failure rejected = leader.awaitFailure("OrderFailed");
    assertThat(rejected.message()).contains("could not validate the host", "key authorization");
    assertThat(rejected.rejections()).isEqualTo(1);

    leader.responds = _ -> true;
    leader.renew();
    leader.awaitIssued(_ -> true);
    assertThat(orders()).isEqualTo(2);
  }

  /** Debian's Pebble has no renewal information, so another server adds it to the directory. */
  @Test
  void renewalInformationMovesTheRenewal() throws Exception {
    try (ScriptedAcmeServer front = new ScriptedAcmeServer()) {
      front.directory(url("nonce-plz"), url("sign-me-up"), url("order-plz"));
      Instant start = Instant.now().plus(Duration.ofDays(10));
      Instant end = start.plus(Duration.ofDays(1));
      front.suggestRenewal(start, end);
      leader.configure(front.url("dir"), identity.pem() + front.identity.pem());
      leader.route(ROUTE);
      Issued first = leader.awaitIssued(_ -> true);

      leader.advanceTo(Objects.requireNonNull(first.checkAt()));
      Issued moved = leader.awaitIssued(issued -> !issued.renewAt().equals(first.renewAt()));
      assertThat(moved.renewAt()).isBetween(start.minusSeconds(1), end);
      assertThat(moved.checkAt()).isBefore(Instant.now().plus(Duration.ofHours(12).plusMinutes(1)));

      leader.advanceTo(end);
      leader.awaitSuccessorOf(first);
      assertThat(orders()).isEqualTo(2);
    }
  }

  /** Leaves the state of a leader that failed after it had committed an order. */
  private void commitOrder(boolean finalized) throws Exception {
    leader.unknownHosts.add(HOST);
    leader.route(ROUTE);
    leader.awaitFailure("DnsNotFound");
    leader.depose();
    leader.unknownHosts.clear();
    leader.renew();
    AcmeAccount account = leader.state().acmeAccount().orElseThrow();
    KeyPair accountKey =
        new KeyPair(
            EcKeys.publicKey(account.publicKey().toArray()),
            Pem.privateKey(leader.access.decryptString(account.privateKey())));
    try (AcmeClient client =
        new AcmeClient(leader.state().ingress().acme(), HttpProxySettings.NONE, accountKey)) {
      KeyPair key = EcKeys.generate();
      CertificateAttempt attempt = CertificateAttempt.of(leader.state(), HOST).orElseThrow();
      RouteCertificate.Order order =
          new RouteCertificate.Order(
              attempt.source(),
              client.createOrder(HOST, Optional.empty()),
              Bytes.of(key.getPublic().getEncoded()),
              leader.access.encrypt(Pem.of(key.getPrivate())));
      leader.submit(
          (state, request) -> CertificateAdmission.ordered(state, request, attempt, order));
      if (finalized) {
        client.complete(order.url(), key);
      }
    }
  }

  /** Distinguishes Pebble's requests from the self-check. */
  private static boolean isValidation(HttpExchange exchange) {
    return exchange.getRequestHeaders().containsKey("User-Agent");
  }

  private void startPebble() throws IOException {
    launch(acmePort, "pebble", "-config=pebble.json", "-dnsserver=127.0.0.1:" + dnsPort);
  }

  private void launch(int port, String... command) throws IOException {
    processes.add(
        Command.of(command)
            .withEnvironment(Map.of("PEBBLE_VA_NOSLEEP", "1"))
            .processBuilder()
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve(command[0] + ".log").toFile())
            .start());
    await()
        .atMost(Duration.ofSeconds(60))
        .pollInterval(Duration.ofMillis(20))
        .ignoreExceptions()
        .untilAsserted(() -> new Socket(LOOPBACK, port).close());
  }

  private String url(String path) {
    return "https://127.0.0.1:%d/%s".formatted(acmePort, path);
  }

  private String log() throws IOException {
    return Files.readString(directory.resolve("pebble.log"));
  }

  private long orders() throws IOException {
    return log().lines().filter(line -> line.contains("Added order ")).count();
  }
}

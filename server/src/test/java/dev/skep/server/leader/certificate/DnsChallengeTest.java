package dev.skep.server.leader.certificate;

import static dev.skep.server.leader.certificate.CertificateFixture.HOST;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.runtime.ContainerRunner;
import dev.skep.agent.runtime.RegistryCredentials;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.model.Ingress;
import dev.skep.api.model.Route;
import dev.skep.api.model.RouteCertificate;
import dev.skep.api.model.RouteCertificate.Failure;
import dev.skep.api.model.RouteCertificate.Issued;
import dev.skep.api.state.CertificateNames;
import dev.skep.api.util.SecretRedactor;
import dev.skep.server.cluster.pki.ClusterCa;
import dev.skep.server.cluster.pki.EcKeys;
import dev.skep.server.cluster.pki.Pem;
import dev.skep.testbed.process.Command;
import java.io.IOException;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.pkcs.PKCS10CertificationRequest;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the task with scripted runs of lego. {@code AcmeChallengesIT} runs the real program. */
class DnsChallengeTest implements ContainerRunner {
  private static final String WILDCARD = "*.example.com";
  private static final String NAME = CertificateNames.forDns(WILDCARD);
  private static final String TOKEN = "right/token+1";
  private static final Ingress.DnsChallenge DNS =
      new Ingress.DnsChallenge(
          "acme-dns", List.of(WILDCARD), Map.of(), Map.of("TOKEN", "token"), List.of(), "lego:4");

  @AutoClose private final CertificateFixture leader = new CertificateFixture();
  @AutoClose private final ScriptedAcmeServer acme = new ScriptedAcmeServer();
  private final ClusterCa ca = ClusterCa.create(Instant.now(), new SecureRandom());
  private final BlockingQueue<Request> runs = new LinkedBlockingQueue<>();
  private final Semaphore canceled = new Semaphore(0);
  private final Semaphore mayFinish = new Semaphore(0);
  private volatile boolean hangs;

  DnsChallengeTest() throws IOException, GeneralSecurityException {}

  private void configure() {
    leader.engine.setContainers(this);
    leader.configure(new Ingress.Acme(acme.url("dir"), "", acme.identity.pem(), true, DNS));
  }

  @Test
  void correctedSecretEndsTheBackoffAndTheCertificateIsRenewed() {
    configure();
    leader.route(Route.of(HOST, 80));
    assertThat(awaitFailure("LegoUnavailable").message())
        .contains("acme.dns.secrets.TOKEN", "does not exist");

    leader.secret("token", "hunter2\n");
    Failure wrong = awaitFailure("DnsProviderFailed");
    assertThat(wrong.message()).contains("acme-dns", "bad token (hidden)");
    assertThat(wrong.rejections()).isEqualTo(1);

    leader.secret("token", TOKEN);
    Issued first = awaitSuccessorOf("");
    leader.advanceTo(first.renewAt());
    Issued second = awaitSuccessorOf(first.chain());
    leader.renew();
    awaitSuccessorOf(second.chain());

    assertThat(leader.state().certificate(HOST)).isEmpty();
    String key = leader.access.decryptString(first.key()).lines().toList().get(2);
    assertThat(runs)
        .hasSize(4)
        .allSatisfy(run -> assertThat(run.command().toString()).doesNotContain(TOKEN))
        .allSatisfy(run -> assertThat(run.environment().toString()).doesNotContain(key));
  }

  @Test
  void changedSecretRestartsTheBackoff() {
    leader.secret("token", "first");
    configure();
    Failure first = awaitFailure("DnsProviderFailed");
    leader.advanceTo(Objects.requireNonNull(first.retryAt()));
    Failure second = awaitFailureAfter(first);
    assertThat(second.rejections()).isEqualTo(2);

    leader.secret("token", "second");

    Failure next = awaitFailureAfter(second);
    assertThat(next.rejections()).isOne();
    assertThat(next.retryAt()).isBefore(second.retryAt());
  }

  @Test
  void electionCancelsTheRunAndTheNextLeaderRepeatsIt() throws InterruptedException {
    hangs = true;
    leader.secret("token", TOKEN);
    configure();
    assertThat(runs.poll(30, TimeUnit.SECONDS)).isNotNull();

    leader.depose();
    assertThat(canceled.tryAcquire(30, TimeUnit.SECONDS)).isTrue();
    hangs = false;
    leader.elect();
    awaitSuccessorOf("");
    assertThat(leader.events()).containsExactly("CertificateIssued");
  }

  @Test
  void secretThatIsCorrectedDuringARunCausesNoBackoff() throws InterruptedException {
    hangs = true;
    leader.secret("token", "hunter2");
    configure();
    assertThat(runs.poll(30, TimeUnit.SECONDS)).isNotNull();

    hangs = false;
    leader.secret("token", TOKEN);
    mayFinish.release();
    awaitSuccessorOf("");
    assertThat(leader.events()).containsExactly("CertificateIssued");
  }

  @ParameterizedTest
  @CsvSource({
    "1, urn:ietf:params:acme:error:rateLimited :: too many, RATE_LIMITED",
    "1, urn:ietf:params:acme:error:unauthorized :: no TXT record, ORDER_FAILED",
    "1, unrecognized DNS provider: x, DNS_PROVIDER_FAILED",
    "124, '', DNS_PROVIDER_FAILED",
    "78, '', LEGO_UNAVAILABLE"
  })
  void failuresAreClassified(int code, String stderr, String reason) {
    assertThat(LegoOutput.classify(new Exit(code, "", stderr), DNS, List.of()).problem().reason())
        .hasToString(reason);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        TOKEN,
        "right%2Ftoken%2B1",
        "right/tok",
        "dXNlcjpyaWdodC90b2tlbisxCg==",
        "dns.test/?signature=abc",
        "https://u:abc@dns.test"
      })
  void credentialsAreHiddenInAnyForm(String quoted) {
    assertThat(SecretRedactor.redact("CLOUDFLARE_DNS_API_TOKEN_FILE " + quoted, List.of(TOKEN)))
        .matches("CLOUDFLARE_DNS_API_TOKEN_FILE (dns.test/\\?|https://)?\\(hidden\\)(@dns.test)?");
  }

  @Test
  void scriptRejectsLego5(@TempDir Path directory) throws IOException {
    Path lego = directory.resolve("lego");
    Files.writeString(lego, "#!/bin/sh\necho lego version 5.3.1 linux/amd64\n");
    Files.setPosixFilePermissions(lego, PosixFilePermissions.fromString("rwx------"));

    assertThat(
            Command.of("/bin/sh", "-c", LegoClient.SCRIPT, "sh", "server", "host")
                .withEnvironment(Map.of("PATH", directory.toString()))
                .run(Duration.ofSeconds(30))
                .exitCode())
        .isEqualTo(LegoOutput.UNSUPPORTED_IMAGE);
  }

  private Failure awaitFailure(String reason) {
    return leader.awaitValue(() ->
        leader
            .state()
            .certificate(NAME)
            .map(RouteCertificate::failure)
            .filter(failure -> failure.reason().equals(reason)));
  }

  private Failure awaitFailureAfter(Failure previous) {
    return leader.awaitValue(() ->
        leader
            .state()
            .certificate(NAME)
            .map(RouteCertificate::failure)
            .filter(failure -> !failure.equals(previous)));
  }

  private Issued awaitSuccessorOf(String chain) {
    return leader.awaitValue(() ->
        leader
            .state()
            .certificate(NAME)
            .map(RouteCertificate::issued)
            .filter(issued -> !issued.chain().equals(chain)));
  }

  @Override
  public Exit run(Request request) throws RuntimeFailure {
    boolean waits = hangs;
    runs.add(request);
    if (waits) {
      try {
        mayFinish.acquire();
      } catch (InterruptedException e) {
        canceled.release();
        throw new RuntimeFailure.Unavailable("interrupted", e);
      }
    }
    String token = request.environment().getOrDefault("TOKEN", "");
    return token.equals(TOKEN)
        ? new Exit(0, sign(request.environment().getOrDefault("SKEP_REQUEST", "")), "")
        : new Exit(
            1, "", "2026/01/01 00:00:00 [INFO] solving\n2026/01/01 00:00:01 bad token " + token);
  }

  private String sign(String pem) {
    try (PEMParser parser = new PEMParser(new StringReader(pem))) {
      byte[] key =
          ((PKCS10CertificationRequest) parser.readObject()).getSubjectPublicKeyInfo().getEncoded();
      return Pem.of(
          ca.issueRouteCertificate(
              EcKeys.publicKey(key),
              WILDCARD,
              leader.clock.instant(),
              Duration.ofDays(90),
              new SecureRandom()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void pullIfMissing(String image, List<RegistryCredentials> credentials) {}

  @Override
  public void remove(String container) {
    throw new UnsupportedOperationException();
  }

  @Override
  public Exit exec(String container, List<String> command, Duration timeout) {
    throw new UnsupportedOperationException();
  }
}

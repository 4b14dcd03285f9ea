package dev.skep.server.leader.certificate;

import static dev.skep.server.leader.certificate.CertificateFixture.HOST;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.skep.api.model.Ingress;
import dev.skep.controllers.certificate.CertificateProblem;
import dev.skep.controllers.certificate.CertificateProblem.Reason;
import dev.skep.server.cluster.pki.EcKeys;
import dev.skep.server.httpclient.HttpProxySettings;
import dev.skep.server.leader.certificate.ScriptedAcmeServer.Reply;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Tests how the client handles the errors and optional features of ACME servers. */
class AcmeClientTest {
  @AutoClose private final ScriptedAcmeServer server;
  private Ingress.Acme settings;

  AcmeClientTest() throws Exception {
    server = new ScriptedAcmeServer();
    settings = new Ingress.Acme(server.url("dir"), "", server.identity.pem(), true);
  }

  @Test
  void orderIsRepeatedWithoutReplacesIfTheServerRejectsIt() throws Exception {
    List<Boolean> replaces = new CopyOnWriteArrayList<>();
    server.on(
        "order",
        payload -> {
          replaces.add(payload.contains("replaces"));
          return replaces.getLast()
              ? Reply.problem(409, "alreadyReplaced", Map.of())
              : new Reply(201, "{'status':'pending'}", Map.of("Location", server.url("order/1")));
        });

    assertThat(order()).isEqualTo(server.url("order/1"));
    assertThat(replaces).containsExactly(true, false);
  }

  @Test
  void changedContactAddressIsSentToTheServer() {
    List<String> requests = new CopyOnWriteArrayList<>();
    String account = "{'status':'valid','contact':['mailto:old@example.com']}";
    server.on(
        "account",
        payload -> {
          requests.add(payload);
          return new Reply(200, account, Map.of("Location", server.url("account")));
        });
    settings = settings.withEmail("new@example.com");
    problem();

    assertThat(requests.getFirst()).contains("\"termsOfServiceAgreed\":true");
    assertThat(requests.getLast()).isEqualTo("{\"contact\":[\"mailto:new@example.com\"]}");
  }

  @Test
  void errorResponsesAreClassifiedWithTheirRetryAfter() {
    Instant soon = Instant.now().plusSeconds(3_000);
    Map<String, String> hour = Map.of("Retry-After", "3600");
    Map.of(
            Reply.problem(429, "rateLimited", hour), Reason.RATE_LIMITED,
            Reply.problem(503, "serverInternal", hour), Reason.ACME_UNAVAILABLE,
            Reply.problem(400, "rejectedIdentifier", hour), Reason.ORDER_FAILED)
        .forEach((reply, reason) -> {
          server.on("order", _ -> reply);
          CertificateProblem problem = problem();
          assertThat(problem.reason()).isEqualTo(reason);
          assertThat(problem.message()).contains("details");
          assertThat(problem.notBefore()).isAfter(soon);
        });
  }

  @Test
  void unusableServerDoesNotCountAsARejection() {
    server.on("order", _ -> new Reply(201, " ".repeat(300_000) + "{}", Map.of()));
    assertUnavailable("capacity");
    server.directory(server.url("nonce"), server.url("account"), "http://127.0.0.1:1/");
    assertUnavailable("does not use HTTPS");
    settings = settings.withDirectory(server.url("wrong"));
    assertUnavailable(settings.directory());
    settings = settings.withCa(TestCertificate.of("other").pem());
    assertUnavailable("set acme.ca");
  }

  private void assertUnavailable(String message) {
    CertificateProblem problem = problem();
    assertThat(problem.reason()).isEqualTo(Reason.ACME_UNAVAILABLE);
    assertThat(problem.message()).contains(message);
  }

  private CertificateProblem problem() {
    return assertThrows(IssuanceException.class, this::order).problem();
  }

  private String order() throws IssuanceException, InterruptedException {
    try (AcmeClient client = new AcmeClient(settings, HttpProxySettings.NONE, EcKeys.generate())) {
      return client.createOrder(HOST, Optional.of(TestCertificate.of(HOST).certificate()));
    }
  }
}

package dev.skep.server.leader.webhook;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Bytes;
import dev.skep.api.model.AlertMessage;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Notification;
import dev.skep.api.model.Notification.Email;
import dev.skep.api.model.Notification.Email.Tls;
import dev.skep.api.model.Secret;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.NotificationTestView.Result;
import dev.skep.server.httpclient.HttpProxySettings;
import dev.skep.server.leader.certificate.TestCertificate;
import dev.skep.server.leader.runtime.TestLeader;
import dev.skep.testbed.process.Prerequisites;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Sends alerts to aiosmtpd, which repeats wrong passwords in its replies. */
class SmtpClientIT {
  private static final Path SCRIPT =
      Path.of("src/test/resources/dev/skep/server/leader/webhook/smtp-server.py").toAbsolutePath();
  private static final String PASSWORD = "hunter2";
  private static final AlertMessage ALERT =
      new AlertMessage(
          "a1",
          AlertMessage.Status.FIRING,
          Instant.EPOCH,
          "NodeDown",
          "node zürich is down",
          "",
          List.of(),
          "skep node ls",
          "https://skep.test/#/nodes");

  private final Vertx vertx = Vertx.vertx();
  private final List<Process> servers = new ArrayList<>();
  private final Path directory;
  private TestCertificate certificate = TestCertificate.of("127.0.0.1");

  SmtpClientIT(@TempDir Path directory) {
    this.directory = directory;
    Prerequisites.ensureForMail();
  }

  @AfterEach
  void stop() throws InterruptedException {
    vertx.close().await();
    for (Process server : servers) {
      server.destroyForcibly().waitFor();
    }
  }

  private Email start(String mode) throws IOException {
    Files.writeString(directory.resolve("server.pem"), certificate.pem() + certificate.keyPem());
    Path log = directory.resolve("server.log");
    Process server =
        new ProcessBuilder("/usr/bin/python3", SCRIPT.toString(), mode)
            .directory(directory.toFile())
            .redirectError(log.toFile())
            .start();
    servers.add(server);
    String port = server.inputReader().readLine();
    assertThat(port).as(Files.readString(log)).isNotNull();
    return email(Integer.parseInt(port))
        .withTls(mode.equals("IMPLICIT") ? Tls.IMPLICIT : Tls.STARTTLS);
  }

  private static Email email(int port) {
    return new Email(
        "127.0.0.1",
        port,
        Tls.STARTTLS,
        "skep",
        "smtp",
        "skep@example.com",
        List.of("ops@example.com"));
  }

  private DeliveryResult send(Email email, AlertMessage alert) {
    return send(email, PASSWORD, certificate.pem(), alert);
  }

  private DeliveryResult send(Email email, String password, String ca, AlertMessage alert) {
    return new SmtpClient(vertx, SmtpClient.SEND_TIMEOUT)
        .send(email, password, ca, alert)
        .toCompletableFuture()
        .join();
  }

  private Tree received(int number) throws IOException {
    return JsonReader.read(Files.readString(directory.resolve(number + ".json")));
  }

  @ParameterizedTest
  @EnumSource
  void recoveryArrivesAsAReplyToItsAlert(Tls tls) throws IOException {
    Email email = start(tls.name());

    assertThat(send(email, ALERT)).isEqualTo(new DeliveryResult.Delivered());
    assertThat(send(email, ALERT.withStatus(AlertMessage.Status.RESOLVED)))
        .isEqualTo(new DeliveryResult.Delivered());

    assertThat(received(1).at("Subject").text()).isEqualTo("[FIRING] node zürich is down");
    assertThat(received(1).at("text").text())
        .contains(ALERT.summary(), ALERT.remedy(), ALERT.link());
    assertThat(received(1).at("Message-ID").text())
        .isEqualTo(received(2).at("In-Reply-To").text())
        .isNotEqualTo(received(2).at("Message-ID").text());
  }

  @Test
  void testMessageUsesThePasswordFromTheSecret() throws Exception {
    Notification.Spec spec =
        DeliveryStateTest.spec("")
            .withAlerts(true)
            .withEmail(start("STARTTLS"))
            .withCa(certificate.pem());
    Notification mail =
        new Notification(Metadata.of(Samples.id("mail"), "mail", Map.of()), spec, 0, "");
    try (TestLeader leader = new TestLeader()) {
      PayloadVersion password =
          leader.access().stage("test", Bytes.utf8(PASSWORD + "\n")).toCompletableFuture().join();
      leader.commit(
          new Mutation.Put(
              new Secret(
                  Metadata.of(Samples.id("smtp"), "smtp", Map.of()), List.of(password), "")));

      assertThat(
              new NotificationTester(vertx, HttpProxySettings.NONE, InstantSource.system())
                  .test(mail, leader.access()))
          .containsExactly(new Result("email", ""));
    }
    assertThat(received(1).at("Subject").text()).endsWith("test message from notification mail");
  }

  @Test
  void lineBreaksAddNoHeaderAndDoNotEndTheMessage() throws IOException {
    send(
        start("STARTTLS"),
        ALERT
            .withId("a\nNote: id")
            .withSummary("down\r\nNote: summary")
            .withDetails("first\n.\nlast"));

    assertThat(received(1).at("Note").isNull()).isTrue();
    assertThat(received(1).at("text").text().lines()).containsSequence("first", ".", "last");
  }

  @Test
  void reportsWrongOrMissingLoginWithoutTheReplyText() throws IOException {
    Email email = start("STARTTLS");

    assertThat(send(email, "wrong", certificate.pem(), ALERT))
        .isEqualTo(
            new DeliveryResult.Failed(
                "SMTP server 127.0.0.1:"
                    + email.port()
                    + " rejected the login with status 535 5.7.8; check 'username' and the secret in 'password'"));
    assertThat(send(email.withUsername(""), ALERT).problem()).contains("requires authentication");
  }

  @ParameterizedTest
  @EnumSource
  void sendsNoPasswordToAServerWithAWrongCertificate(Tls tls) throws IOException {
    certificate = TestCertificate.of("other.example.com");
    Email email = start(tls.name());

    assertThat(send(email, ALERT).problem()).endsWith(TlsFailure.HOSTNAME_MISMATCH.description());
    assertThat(send(email, PASSWORD, "", ALERT).problem())
        .endsWith(TlsFailure.UNKNOWN_AUTHORITY.description());
    assertThat(send(email, PASSWORD, TlsReceiver.ca(), ALERT).problem())
        .endsWith(TlsFailure.NOT_SIGNED_BY_CA.description());
    assertThat(directory.resolve("login")).doesNotExist();
  }

  @Test
  void sendsNoPasswordToAServerWithoutTls() throws IOException {
    Email email = start("NONE");

    assertThat(send(email, ALERT).problem()).contains("does not offer STARTTLS");
    assertThat(send(email.withTls(Tls.IMPLICIT), ALERT).problem()).contains("did not start TLS");
    assertThat(directory.resolve("login")).doesNotExist();
  }

  @Test
  void rejectedRecipientIsReportedAndTheOthersGetTheMessage() throws IOException {
    Email email = start("STARTTLS");

    DeliveryResult partial = send(email.withTo(List.of("unknown@a", "ops@a")), ALERT);

    assertThat(partial).isInstanceOf(DeliveryResult.Delivered.class);
    assertThat(partial.problem()).contains("rejected recipient 1 of 2");
    assertThat(received(1).at("recipients").strings()).containsExactly("ops@a");
    assertThat(send(email.withTo(List.of("unknown@a")), ALERT).problem())
        .contains("recipient with status 550 5.1.1");
    assertThat(send(email.withTo(List.of("unknown@a", "unknown@b")), ALERT).problem())
        .contains("rejected all recipients");
    assertThat(send(email, ALERT.withSummary("spam"))).isInstanceOf(DeliveryResult.Rejected.class);
  }

  @Test
  void silentServerDelaysNoOtherMessageAndIsDisconnected() throws IOException {
    Email working = start("STARTTLS");
    try (ServerSocket silent = new ServerSocket(0, 2, InetAddress.getLoopbackAddress())) {
      Email email = email(silent.getLocalPort());
      SmtpClient client = new SmtpClient(vertx, Duration.ofMinutes(5));
      var pending = client.send(email, PASSWORD, certificate.pem(), ALERT).toCompletableFuture();
      try (Socket _ = silent.accept()) {
        assertThat(
                client
                    .send(working, PASSWORD, certificate.pem(), ALERT)
                    .toCompletableFuture()
                    .join()
                    .problem())
            .isEmpty();
        assertThat(pending).isNotDone();
      }
      assertThat(pending)
          .succeedsWithin(Duration.ofSeconds(30))
          .isInstanceOf(DeliveryResult.Failed.class);

      pending =
          new SmtpClient(vertx, Duration.ofSeconds(2))
              .send(email, PASSWORD, certificate.pem(), ALERT)
              .toCompletableFuture();
      try (Socket connection = silent.accept()) {
        connection.setSoTimeout(30_000);
        assertThat(connection.getInputStream().readAllBytes()).isEmpty();
      }
      assertThat(pending.join().problem()).contains("did not respond within 2 s");
    }
  }
}

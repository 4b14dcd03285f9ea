package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.value.Kind;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests notifications, from the manifest to the CLI output. */
class CliNotificationsTest {
  private static final String EXAMPLES =
      Path.of("../examples/notifications").toAbsolutePath().toString();

  private final CliFixture cli;
  private final List<String> received = new CopyOnWriteArrayList<>();
  private volatile int status = 200;

  CliNotificationsTest(@TempDir Path directory) {
    cli = new CliFixture(directory);
  }

  @AfterEach
  void close() {
    cli.close();
  }

  @Test
  void exportsNotificationsAsManifestsAndDeletesThemByFile() throws IOException {
    cli.runOk("apply", "-R", "-f", EXAMPLES, "--set", "notifications");
    assertThat(cli.runOk("get", "notifications"))
        .contains("chat", "paging", "mail", "alerts", "heartbeat");
    assertThat(cli.runOk("describe", "notification", "chat")).contains("{{secret:chat-hook}}");
    cli.write("again.yml", cli.runOk("get", "notifications", "-o", "yaml"));
    assertThat(cli.skep("diff", "-f", "again.yml", "--set", "notifications").code()).isZero();
    cli.runOk("delete", "-R", "-f", EXAMPLES, "--set", "notifications");
    assertThat(cli.runOk("get", "notifications", "-o", "name")).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          url: ftp://a                                    | must start with https://
          url: https://a:80800/                           | must have a port between 1 and 65535
          url: https://a:b/                               | has an invalid host or port
          url: https://me:pw@a/                           | set an Authorization header in 'headers'
          {url: "http://a", ca: "of ours"}                | use a 'url' that starts with https://
          url: "https://a/{{name}}"                       | unknown placeholder {{name}}
          {url: "https://a", body: {a: "{{nmae}}"}}       | unknown placeholder {{nmae}}
          {url: "https://a", headers: {"a b": c}}         | has an invalid name or value
          {url: "https://a", headers: {Host: c}}          | is reserved by skep
          {url: "https://a", kinds: [pod]}                | kinds
          {alerts: true}                                  | has no destination
          {url: "https://a", alerts: true, reasons: [A]}  | cannot be combined with alerts
          {url: "https://a", alerts: true, kinds: [task]} | a kind that has no alerts
          {url: "https://a", alerts: true, body: {a: "{{actor}}"}} | unknown placeholder {{actor}}
          {url: "https://a", email: {host: a, from: a@b, to: [a@b]}} | use a separate notification
          {alerts: false, email: {host: a, from: a@b, to: [a@b]}} | can send only alerts
          email: {host: "a:25", from: a@b, to: [a@b]}     | without a scheme or port
          email: {host: a, from: "a@b\\n", to: [a@b]}     | must be an email address
          email: {host: a, from: a@b, to: ["a@b, c@d"]}   | must be an email address
          email: {host: a, from: a@b, to: [a@b], tls: none} | starttls
          email: {host: a, from: a@b, to: [a@b], password: p} | specify both
          heartbeat: {url: "https://a", interval: 4s}     | must be between 5s and 24h
          heartbeat: {url: "https://a/{{id}}"}            | unknown placeholder {{id}}
          {heartbeat: {url: "https://a"}, headers: {A: b}} | does not apply to the heartbeat
          """)
  void rejectsInvalidNotificationWithSourcePosition(String spec, String problem)
      throws IOException {
    String text = "apiVersion: skep.dev/v1\nkind: Notification\nmetadata: {name: n}\nspec:\n  ";
    cli.write("n.yml", text + spec + "\n");
    CliFixture.CliResult result = cli.skep("apply", "-f", "n.yml");
    assertThat(result.code()).isEqualTo(1);
    assertThat(result.err()).contains("n.yml:5:").contains(problem);
  }

  @Test
  void everyKindWithEventsCanBeSelectedAndExported() throws IOException {
    List<String> kinds = Kind.withEvents().map(Kind::argumentName).toList();
    cli.write(
        "n.yml",
        "{apiVersion: skep.dev/v1, kind: Notification, metadata: {name: every},"
            + " spec: {url: 'https://127.0.0.1:1', reasons: [None], kinds: %s}}".formatted(kinds));
    cli.runOk("apply", "-f", "n.yml");

    assertThat(cli.runOk("get", "notification", "every", "-o", "yaml"))
        .contains(kinds)
        .contains("volume", "token", "decryption-key");
  }

  /**
   * Applies the notification "n". In the spec, URL is replaced with a receiver that echoes its
   * path.
   */
  private void applyWithReceiver(String spec) throws IOException {
    int port =
        cli.vertx()
            .createHttpServer()
            .requestHandler(request ->
                request.bodyHandler(body -> {
                  received.add(body.toString());
                  request.response().setStatusCode(status).end(request.uri());
                }))
            .listen(0, "127.0.0.1")
            .await()
            .actualPort();
    cli.write(
        "n.yml",
        "{apiVersion: skep.dev/v1, kind: Notification, metadata: {name: n}, spec: {%s}}"
            .formatted(spec.replace("URL", "'http://127.0.0.1:" + port + "/hunter2'")));
    cli.runOk("apply", "-f", "n.yml");
  }

  @Test
  void failedTestIsAWarningUntilATestSucceeds() throws IOException {
    applyWithReceiver("alerts: true, url: URL");
    status = 403;

    CliFixture.CliResult failed = cli.skep("notification", "test", "n");

    assertThat(failed.code()).isEqualTo(1);
    assertThat(failed.err())
        .contains("webhook from node-1 failed", "status 403")
        .doesNotContain("hunter2");
    assertThat(cli.skep("status").out())
        .contains("alerts may not arrive", "403")
        .doesNotContain("hunter2");
    assertThat(cli.runOk("audit")).contains("/notifications/n/test", "webhook failed");

    status = 200;
    assertThat(cli.runOk("notification", "test", "n")).contains("was accepted");
    assertThat(cli.skep("status").out()).doesNotContain("NoAlertDestination", "notification");
    assertThat(received.getLast())
        .contains(
            "\"status\":\"notice\"",
            "\"objects\":[{",
            "\"text\":\"[NOTICE] test",
            "\"remedy\":",
            "\"link\":");
  }

  @Test
  void testUsesTheCustomBodyAndRequestsTheHeartbeat() throws IOException {
    applyWithReceiver(
        "alerts: true, url: URL, body: {a: '{{action}} {{text}}'}, heartbeat: {url: URL}");

    assertThat(cli.runOk("notification", "test", "n")).contains("webhook", "heartbeat");

    assertThat(received)
        .containsExactly(
            "{\"a\":\"trigger [NOTICE] test message from notification n\\nNo action is required.\"}",
            "");
  }

  @Test
  void eventNotificationCanBeTestedButSendsNoAlerts() throws IOException {
    applyWithReceiver("url: URL, reasons: [NodeDown], body: {a: '{{reason}}'}");

    cli.runOk("notification", "test", "n");

    assertThat(received).containsExactly("{\"a\":\"NotificationTested\"}");
    assertThat(cli.runOk("notification", "ls")).contains("events", "NodeDown", "ok");
    assertThat(cli.skep("status").out()).contains("no notification sends alerts");
  }

  @Test
  void missingSecretIsReportedBeforeTheFirstAlert() throws IOException {
    applyWithReceiver(
        "email: {host: 127.0.0.1, port: 465, username: a, password: hunter2, from: a@b, to: [a@b]}");

    assertThat(cli.skep("status").out())
        .contains("alerts may not arrive", "a secret that it uses")
        .doesNotContain("hunter2");
    assertThat(cli.skep("notification", "test", "n").err())
        .contains("'email.password'")
        .doesNotContain("hunter2");
    assertThat(cli.runOk("describe", "notification", "n"))
        .contains("tls: implicit", "alerts: true");
  }
}

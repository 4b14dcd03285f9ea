package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.value.Kind;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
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
    assertThat(cli.runOk("get", "notifications")).contains("chat", "paging", "NodeDown", "ok");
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
}

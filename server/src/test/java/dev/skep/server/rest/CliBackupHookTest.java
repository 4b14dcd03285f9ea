package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests {@code x-skep.backup} in the commands that read and change a service. */
class CliBackupHookTest {
  private static final String STACK =
      """
      name: shop
      volumes: {data: {}}
      services:
        db:
          image: db:1
          deploy: {replicas: 1}
          volumes: ["data:/data"]
          x-skep:
            backup: {command: dump > all, stop: true}
      """;

  private final CliFixture cli;

  CliBackupHookTest(@TempDir Path directory) {
    cli = new CliFixture(directory);
  }

  @AfterEach
  void close() {
    cli.close();
  }

  @Test
  void hookSurvivesUpdatesAndAppearsInDiffAndExport() throws IOException {
    cli.write("stack.yml", STACK);
    assertThat(cli.skep("diff", "-f", "stack.yml").out())
        .contains("[/bin/sh, -c, dump > all]")
        .containsPattern("x-skep.backup.timeout.*30m");
    cli.runOk("apply", "-f", "stack.yml");
    cli.runOk("service", "update", "--detach", "--env-add", "A=b", "shop_db");

    assertThat(cli.skep("diff", "-f", "stack.yml").out())
        .contains("environment.A")
        .doesNotContain("backup");
    assertThat(cli.runOk("get", "stack", "shop", "-o", "yaml")).contains("dump > all");
    assertThat(cli.skep("service", "update", "-d", "--mount-rm", "/data", "shop_db").err())
        .contains("'backup' has no effect");
  }

  @Test
  void listCommandRunsWithoutAShell() throws IOException {
    cli.write("stack.yml", STACK.replace("dump > all, stop: true", "[dump, all]"));
    assertThat(cli.skep("diff", "-f", "stack.yml").out())
        .contains("[dump, all]")
        .doesNotContain("backup.stop");
  }

  @Test
  void captureSettingsAppearInDiffAndExport() throws IOException {
    cli.write(
        "stack.yml",
        STACK.replace("command: dump > all, stop: true", "capture: false, max_pause: 7s"));
    assertThat(cli.skep("diff", "-f", "stack.yml").out())
        .containsPattern("x-skep.backup.capture.*false")
        .containsPattern("x-skep.backup.max_pause.*7s");

    cli.runOk("apply", "-f", "stack.yml");

    assertThat(cli.runOk("get", "stack", "shop", "-o", "yaml"))
        .contains("capture: false", "max_pause: 7s");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          stop: true | max_pause: 1h | between 10ms and 1m
          stop: true | timeout: 25h | between 1s and 24h
          replicas: 1 | mode: replicated-job | not to jobs
          replicas: 1 | mode: global | pinned volume
          data:/data | /srv:/data | named local volume
          """)
  void invalidHookIsRejectedAtItsLine(String valid, String invalid, String message)
      throws IOException {
    cli.write("stack.yml", STACK.replace(valid, invalid));
    assertThat(cli.skep("apply", "-f", "stack.yml").err()).contains("stack.yml:9:", message);
  }
}

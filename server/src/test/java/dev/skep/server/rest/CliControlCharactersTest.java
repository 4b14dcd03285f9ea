package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CliControlCharactersTest {
  private static final String STACK =
      """
      x-text: &text "x\\a\\nSECOND: line"
      services:
        web:
          image: web:1
          entrypoint: [*text]
          environment: {NOTE: *text}
          configs: [settings]
          secrets: [key]
          deploy: {labels: {note: *text}}
      configs: {settings: {content: *text, labels: {note: *text}}}
      secrets: {key: {environment: HERE, labels: {note: *text}}}
      networks: {default: {labels: {note: *text}}}
      """;

  @Test
  void valuesCannotAddLinesOrControlTheTerminal(@TempDir Path directory) throws IOException {
    try (CliFixture cli = new CliFixture(directory)) {
      cli.write("stack.yml", STACK);
      assertEscaped(cli.runOk("apply", "-f", "stack.yml", "--stack", "shop", "--dry-run"));
      cli.runOk("apply", "-f", "stack.yml", "--stack", "shop");

      for (String command :
          List.of(
              "describe service shop_web",
              "describe config shop_settings",
              "describe secret shop_key",
              "describe network shop_default",
              "service inspect --pretty shop_web",
              "secret inspect --pretty shop_key")) {
        assertThat(assertEscaped(cli.runOk(command.split(" "))))
            .as(command)
            .contains("x\\u0007\\nSECOND: line");
      }
    }
  }

  private static String assertEscaped(String output) {
    assertThat(output).doesNotContain("\u0007", "\nSECOND");
    return output;
  }
}

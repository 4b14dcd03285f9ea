package dev.skep.cli.command.manifest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Bytes;
import dev.skep.api.wire.rest.ManifestProblem;
import dev.skep.manifests.input.Source;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ProblemFormatterTest {
  private static final List<Source> SOURCES =
      List.of(new Source("stack.yml", "services:\n  web:\n\t imag: x\n"), new Source("-", "a: b"));

  private static String text(String file, int line, int column, String message) {
    ProblemFormatter text =
        new ProblemFormatter(SOURCES, Map.of("/w/included.yml", Bytes.utf8("one\r\ntwo\r\n")));
    return text.format(new ManifestProblem("error", file, line, column, message));
  }

  @Test
  void quotesSourceLineWithCaretAtColumn() {
    assertThat(text("stack.yml", 3, 3, "unknown key imag"))
        .isEqualTo("stack.yml:3:3: error: unknown key imag\n    \t imag: x\n    \t ^\n");
  }

  @Test
  void quotesLinesOfIncludedFiles() {
    assertThat(text("/w/included.yml", 2, 2, "x"))
        .isEqualTo("/w/included.yml:2:2: error: x\n    two\n     ^\n");
  }

  @ParameterizedTest
  @ValueSource(strings = {"kind: Secret", "kind: 'Secret'", "{\"kind\":\"Secret\"}"})
  void doesNotQuoteFilesThatDefineASecret(String kind) {
    ProblemFormatter text =
        new ProblemFormatter(List.of(), Map.of("s.yml", Bytes.utf8("content: hunter2\n" + kind)));
    assertThat(text.format(new ManifestProblem("error", "s.yml", 1, 2, "x")))
        .isEqualTo("s.yml:1:2: error: x\n");
  }

  @Test
  void doesNotQuoteFilesThatMayContainCredentials() {
    for (String name : List.of("/w/.env", "/w/prod.env", "/w/key.pem", "/run/secrets/password")) {
      ProblemFormatter text =
          new ProblemFormatter(SOURCES, Map.of(name, Bytes.utf8("PASSWORD=hunter2")));
      assertThat(text.format(new ManifestProblem("error", name, 1, 2, "x")))
          .isEqualTo(name + ":1:2: error: x\n");
    }
  }

  @Test
  void printsSingleLineWhenSourceIsUnavailable() {
    assertThat(text("-", 0, 0, "old")).isEqualTo("-: error: old\n");
    assertThat(text("other", 9, 9, "x")).isEqualTo("other:9:9: error: x\n");
  }

  @Test
  void truncatesLongLineAndReplacesControlCharacters() {
    String line = "a".repeat(500_000) + "\u001b" + "b".repeat(500_000);
    ProblemFormatter text = new ProblemFormatter(List.of(new Source("f", line)), Map.of());
    String output = text.format(new ManifestProblem("error", "f", 1, 500_001, "x"));
    assertThat(output).hasSizeLessThan(400).contains("…aaa").contains("a\uFFFDb").contains("bbb…");
    assertThat(output.lines().skip(2).findFirst()).contains(" ".repeat(65) + "^");
  }
}

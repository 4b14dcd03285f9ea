package dev.skep.cli.command.base;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import org.junit.jupiter.api.Test;

class StandardOutputTest {
  @Test
  void escapesPrintedTextButNotBytes() {
    ByteArrayOutputStream target = new ByteArrayOutputStream();
    try (StandardOutput out = new StandardOutput(target)) {
      out.println("a\u001b[1mb\rc\td");
      out.writeBytes("\u001b[0m".getBytes(UTF_8));
    }
    assertThat(target.toString(UTF_8)).isEqualTo("a\\u001b[1mb\\rc\td\n\u001b[0m");
  }
}

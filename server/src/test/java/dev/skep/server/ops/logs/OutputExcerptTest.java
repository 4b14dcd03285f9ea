package dev.skep.server.ops.logs;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class OutputExcerptTest {
  @Test
  void removesTerminalControlSequences() {
    assertThat(OutputExcerpt.of("\033[1;31mfatal\033[0m:\t\033]0;title\007no\b\233 disk\033\r\n"))
        .isEqualTo("fatal:\tno disk");
  }

  @Test
  void keepsOnlyTheLastLinesAndTruncatesLongOnes() {
    OutputExcerpt excerpt = new OutputExcerpt();
    IntStream.rangeClosed(1, 100).forEach(number -> excerpt.add(number + "\n"));
    excerpt.add("x".repeat(5_000));
    assertThat(excerpt.lines()).hasSize(OutputExcerpt.MAX_LINES).startsWith("82");
    assertThat(excerpt.lines().getLast()).hasSize(OutputExcerpt.MAX_LINE_LENGTH).endsWith("x…");
  }
}

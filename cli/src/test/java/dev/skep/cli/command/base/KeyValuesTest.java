package dev.skep.cli.command.base;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import java.util.List;
import org.junit.jupiter.api.Test;

class KeyValuesTest {
  @Test
  void splitsAtFirstEqualsSignAndKeepsLastValue() {
    assertThat(KeyValues.parse(List.of("a=1", "url=x?b=2", "bare", "empty=", "a=3")))
        .containsExactly(
            entry("a", "3"), entry("url", "x?b=2"), entry("bare", ""), entry("empty", ""));
  }
}

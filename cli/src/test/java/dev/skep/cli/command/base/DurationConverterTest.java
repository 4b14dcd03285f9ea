package dev.skep.cli.command.base;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class DurationConverterTest {
  @Test
  void acceptsTheSameSyntaxAsManifests() {
    assertThat(new DurationConverter().convert("1.5s")).hasMillis(1_500);
  }

  @Test
  void rejectsNegativeDurations() {
    assertThatThrownBy(() -> new DurationConverter().convert("-1s"))
        .hasMessageContaining("must not be negative");
  }
}

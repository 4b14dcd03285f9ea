package dev.skep.api.util;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class BackoffTest {
  private final Backoff backoff = new Backoff(Duration.ofMillis(100), Duration.ofSeconds(2));

  @Test
  void delayDoublesUpToTheMaximum() {
    assertThat(
            LongStream.of(0, 1, 2, 3, 5, 6, 65, Long.MAX_VALUE)
                .map(failures -> backoff.delayAfter(failures).toMillis()))
        .containsExactly(100L, 100L, 200L, 400L, 1_600L, 2_000L, 2_000L, 2_000L);
  }

  @Test
  void jitterSpreadsDelaysBetweenTheInitialAndTheDoubledDelay() {
    Random random = new Random(1);
    assertThat(LongStream.range(0, 50).map(_ -> backoff.jitteredDelayAfter(3, random).toMillis()))
        .allMatch(millis -> millis >= 100 && millis <= 400)
        .anyMatch(millis -> millis < 200)
        .anyMatch(millis -> millis > 300);
  }
}

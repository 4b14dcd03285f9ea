package dev.skep.api.util;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class TokenBucketTest {
  private static final Duration INTERVAL = Duration.ofNanos(100);

  /**
   * Start time just below the overflow point, because the nanosecond clock can wrap around at any
   * time.
   */
  private static final long START = Long.MAX_VALUE - 50;

  private final TokenBucket bucket = new TokenBucket(INTERVAL, 3, START);

  private void consumeWithoutDelay(long now) {
    assertThat(bucket.delayNanos(now)).isZero();
    bucket.consume(now);
  }

  @Test
  void allowsBurstThenDelays() {
    consumeWithoutDelay(START);
    consumeWithoutDelay(START + 1);
    consumeWithoutDelay(START + 2);
    assertThat(bucket.delayNanos(START + 3)).isEqualTo(97);
  }

  @Test
  void refundsDoNotIncreaseBurst() {
    bucket.consume(START);
    bucket.refund();
    bucket.refund();
    for (int i = 0; i < 3; i++) {
      assertThat(bucket.tryConsume(START)).isTrue();
    }
    assertThat(bucket.tryConsume(START)).isFalse();
    bucket.refund();
    assertThat(bucket.tryConsume(START)).isTrue();
  }

  @Test
  void sustainedRateMatchesInterval() {
    long now = START;
    for (int i = 0; i < 100; i++) {
      now += bucket.delayNanos(now);
      bucket.consume(now);
    }
    assertThat(now - START).isEqualTo(97 * INTERVAL.toNanos());
  }

  @Test
  @SuppressWarnings("ConstantOverflow") // Like System.nanoTime, the clock wraps around.
  void longIdlePeriodDoesNotIncreaseBurst() {
    bucket.consume(START);
    long later = START + 1_000_000;
    consumeWithoutDelay(later);
    consumeWithoutDelay(later);
    consumeWithoutDelay(later);
    assertThat(bucket.delayNanos(later)).isEqualTo(100);
  }
}

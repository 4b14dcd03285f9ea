package dev.skep.api.util;

import java.time.Duration;
import java.util.random.RandomGenerator;

/**
 * An exponential backoff: a delay that doubles after each consecutive failure, up to a maximum. The
 * caller counts the failures, so controllers can use this value without keeping state.
 *
 * @param initial the delay after the first failure
 * @param max the longest delay
 */
public record Backoff(Duration initial, Duration max) {
  /** Prevents overflow. With 30 doublings, one millisecond grows to more than 12 days. */
  private static final int MAX_DOUBLINGS = 30;

  /** Returns the delay after a number of consecutive failures. A count below 1 is treated as 1. */
  public Duration delayAfter(long failures) {
    Duration doubled = initial.multipliedBy(1L << Math.clamp(failures - 1, 0, MAX_DOUBLINGS));
    return doubled.compareTo(max) < 0 ? doubled : max;
  }

  /**
   * Returns a random delay between {@code initial} and {@link #delayAfter}, inclusive, so that
   * clients that failed together do not retry together.
   */
  public Duration jitteredDelayAfter(long failures, RandomGenerator random) {
    return Duration.ofMillis(
        random.nextLong(initial.toMillis(), delayAfter(failures).toMillis() + 1));
  }
}

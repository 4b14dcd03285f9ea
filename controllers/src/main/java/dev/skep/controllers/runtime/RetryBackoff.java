package dev.skep.controllers.runtime;

import java.time.Duration;

/** Computes the exponential backoff after consecutive failures. */
final class RetryBackoff {
  private static final int MAX_DOUBLINGS = 20;

  private RetryBackoff() {}

  /**
   * Returns the retry delay, which starts at the initial value and doubles with each failure up to
   * the maximum.
   */
  static Duration delayAfter(int failures, Duration initial, Duration max) {
    Duration doubled =
        initial.multipliedBy(1L << Math.min(MAX_DOUBLINGS, Math.max(0, failures - 1)));
    return doubled.compareTo(max) < 0 ? doubled : max;
  }
}

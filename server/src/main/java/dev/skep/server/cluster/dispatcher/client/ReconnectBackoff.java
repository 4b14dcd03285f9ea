package dev.skep.server.cluster.dispatcher.client;

import java.time.Duration;
import java.util.random.RandomGenerator;

/**
 * Exponential backoff with jitter for reconnecting. Each delay is chosen at random between the
 * minimum and an upper bound that doubles after every failure, so that the nodes do not all
 * reconnect at the same time.
 */
final class ReconnectBackoff {
  private final RandomGenerator random;
  private final long minMillis;
  private final long maxMillis;
  private long upperBoundMillis;

  ReconnectBackoff(RandomGenerator random, Duration min, Duration max) {
    this.random = random;
    this.minMillis = min.toMillis();
    this.maxMillis = max.toMillis();
    this.upperBoundMillis = minMillis;
  }

  /** Returns the next delay. */
  Duration next() {
    long delayMillis = random.nextLong(minMillis, upperBoundMillis + 1);
    upperBoundMillis = Math.min(maxMillis, upperBoundMillis * 2);
    return Duration.ofMillis(delayMillis);
  }

  /** Resets the backoff after a successful connection. */
  void reset() {
    upperBoundMillis = minMillis;
  }
}

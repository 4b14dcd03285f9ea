package dev.skep.server.cluster.dispatcher;

import java.time.Duration;

/**
 * A rate limiter that allows one action per interval on average, with a short burst after an idle
 * period. Bursts are useful because one event often causes several updates in quick succession.
 * Times are {@link System#nanoTime()} values.
 */
final class TokenBucket {
  private final long interval;
  private final long burstAllowance;

  /** The time at which the next action would be allowed without any burst allowance. */
  private long nextAllowed;

  /**
   * Creates a limiter with its full burst allowance available.
   *
   * @param burst the number of actions allowed without delay; at least 1
   * @param now the current time
   */
  TokenBucket(Duration interval, int burst, long now) {
    this.interval = interval.toNanos();
    this.burstAllowance = (burst - 1) * this.interval;
    this.nextAllowed = now;
  }

  /** Returns the nanoseconds until the next action is allowed, or 0 if it is allowed now. */
  long delayNanos(long now) {
    return Math.max(0, nextAllowed - burstAllowance - now);
  }

  /** Records an action at the given time. */
  void consume(long now) {
    nextAllowed = (nextAllowed - now > 0 ? nextAllowed : now) + interval;
  }
}

package dev.skep.api.util;

import java.time.Duration;

/**
 * A rate limiter that allows one action per interval on average, with a short burst after an idle
 * period. Bursts are useful because one event often causes several updates in quick succession.
 * Times are {@link System#nanoTime()} values. This class is thread-safe.
 */
public final class TokenBucket {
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
  public TokenBucket(Duration interval, int burst, long now) {
    this.interval = interval.toNanos();
    this.burstAllowance = (burst - 1) * this.interval;
    this.nextAllowed = now;
  }

  /** Returns the nanoseconds until the next action is allowed, or 0 if it is allowed now. */
  public synchronized long delayNanos(long now) {
    return Math.max(0, nextAllowed - burstAllowance - now);
  }

  /** Records an action at the given time. */
  public synchronized void consume(long now) {
    nextAllowed = (nextAllowed - now > 0 ? nextAllowed : now) + interval;
  }

  /** Records an action if it is allowed now, and returns whether it is. */
  public synchronized boolean tryConsume(long now) {
    boolean allowed = delayNanos(now) == 0;
    if (allowed) {
      consume(now);
    }
    return allowed;
  }

  /** Returns the token of an action that turned out to be exempt. The burst size still applies. */
  public synchronized void refund() {
    nextAllowed -= interval;
  }
}

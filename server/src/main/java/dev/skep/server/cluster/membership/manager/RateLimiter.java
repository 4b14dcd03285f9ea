package dev.skep.server.cluster.membership.manager;

/**
 * A token bucket rate limiter with a burst size and a refill rate per second. This class is
 * thread-safe.
 */
final class RateLimiter {
  private static final double NANOS_PER_SECOND = 1e9;

  private final double burst;
  private final double perSecond;
  private double tokens;
  private long lastNanos = System.nanoTime();

  RateLimiter(int burst, double perSecond) {
    this.burst = burst;
    this.perSecond = perSecond;
    this.tokens = burst;
  }

  synchronized boolean tryAcquire() {
    long now = System.nanoTime();
    tokens = Math.min(burst, tokens + (now - lastNanos) / NANOS_PER_SECOND * perSecond);
    lastNanos = now;
    if (tokens < 1) {
      return false;
    }
    tokens--;
    return true;
  }

  /** Returns a token to the bucket for a request that turned out to be exempt from the limit. */
  synchronized void refund() {
    tokens = Math.min(burst, tokens + 1);
  }
}

package dev.skep.net.overlay;

import dev.skep.api.util.Backoff;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits how often a failing action is attempted, however often it is requested. Not thread-safe.
 */
final class RetryThrottle {
  private final Backoff backoff;
  private final LongSupplier nanoTime;
  private @Nullable RuntimeException lastFailure;
  private long failures;
  private long retryAtNanos;

  RetryThrottle(Backoff backoff, LongSupplier nanoTime) {
    this.backoff = backoff;
    this.nanoTime = nanoTime;
  }

  /** Runs the action, or throws its last exception again if the next attempt is not due yet. */
  void run(Runnable action) {
    if (lastFailure != null && nanoTime.getAsLong() - retryAtNanos < 0) {
      throw lastFailure;
    }
    try {
      action.run();
      lastFailure = null;
      failures = 0;
    } catch (RuntimeException e) {
      lastFailure = e;
      retryAtNanos = nanoTime.getAsLong() + backoff.delayAfter(++failures).toNanos();
      throw e;
    }
  }
}

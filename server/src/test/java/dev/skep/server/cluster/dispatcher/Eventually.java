package dev.skep.server.cluster.dispatcher;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Polls for conditions that depend on other threads. */
final class Eventually {
  /**
   * Maximum time to wait for a condition. It is long enough for a busy machine, so a timeout
   * indicates a real failure.
   */
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /** Poll interval that is long enough to leave CPU time for the other threads. */
  private static final Duration POLL_INTERVAL = Duration.ofMillis(1);

  private Eventually() {}

  static void holds(String description, BooleanSupplier condition) {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - deadline > 0) {
        throw new AssertionError("timed out waiting for " + description);
      }
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
    }
  }

  static <T> T present(String description, Supplier<java.util.Optional<T>> source) {
    holds(description, () -> source.get().isPresent());
    return source.get().orElseThrow();
  }
}

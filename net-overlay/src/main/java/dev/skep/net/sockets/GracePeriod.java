package dev.skep.net.sockets;

import java.time.Duration;
import java.util.function.BooleanSupplier;

/** The time that a shutdown grants to work that has already started. */
public final class GracePeriod {
  /**
   * The maximum duration. New requests are queued during this time, so it must be well below the
   * four seconds that Docker's embedded resolver waits for a response.
   */
  public static final Duration MAX = Duration.ofMillis(1500);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(2);

  private GracePeriod() {}

  /** Waits until the condition is true, {@link #MAX} has passed, or the thread is interrupted. */
  public static void await(BooleanSupplier finished) {
    long start = System.nanoTime();
    try {
      while (!finished.getAsBoolean() && isRunningSince(start)) {
        Thread.sleep(POLL_INTERVAL);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Returns whether less than {@link #MAX} has passed since a {@link System#nanoTime} value. */
  public static boolean isRunningSince(long startNanos) {
    return System.nanoTime() - startNanos < MAX.toNanos();
  }
}

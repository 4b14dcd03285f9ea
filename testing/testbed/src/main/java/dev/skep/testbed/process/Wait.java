package dev.skep.testbed.process;

import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * Polling helpers for conditions that cannot be observed through notifications, such as state
 * changes in the kernel or in other processes.
 */
public final class Wait {
  /**
   * Minimum polling interval, in milliseconds. It is negligible compared with typical wait times.
   */
  private static final long MIN_DELAY_MILLIS = 10;

  private static final long MAX_DELAY_MILLIS = 250;

  /**
   * Multiplier applied to the duration of a check to get the delay before the next one. This keeps
   * expensive checks, such as querying several engines, from taking CPU time away from the awaited
   * operation.
   */
  private static final int DELAY_FACTOR = 4;

  private Wait() {}

  /** Polls until the condition holds or the timeout elapses. Returns true if the condition held. */
  public static boolean until(Duration timeout, BooleanSupplier condition) {
    long deadline = System.nanoTime() + timeout.toNanos();
    long begin = System.nanoTime();
    while (!condition.getAsBoolean()) {
      long end = System.nanoTime();
      if (end >= deadline) {
        return false;
      }
      try {
        Thread.sleep(delayMillis(Duration.ofNanos(end - begin)));
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new TestBedException("interrupted while waiting", e);
      }
      begin = System.nanoTime();
    }
    return true;
  }

  private static long delayMillis(Duration checkDuration) {
    return Math.clamp(DELAY_FACTOR * checkDuration.toMillis(), MIN_DELAY_MILLIS, MAX_DELAY_MILLIS);
  }
}

package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Waits for the results of controllers that run in the background. */
public final class Polling {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /** Delay between checks, which leaves CPU time for the controllers. */
  private static final Duration POLL_INTERVAL = Duration.ofMillis(5);

  private Polling() {}

  /** Polls until the condition is true, and fails the test on timeout. */
  public static void until(BooleanSupplier condition) {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (!condition.getAsBoolean()) {
      assertThat(System.nanoTime() - deadline)
          .as("timed out waiting for the condition")
          .isNegative();
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
    }
  }
}

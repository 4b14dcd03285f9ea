package dev.skep.agent.runtime;

import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** A transfer of an image into an engine. */
@FunctionalInterface
public interface Download {
  /** Blocks until the transfer has ended. An interrupt cancels it. */
  void run() throws RuntimeFailure, InterruptedException;

  /**
   * Runs the transfer on another thread, and cancels it when the disk is nearly full.
   *
   * @param diskFull is called on the caller's thread after each interval
   * @param interval supplies the time until the next check
   * @return false if the transfer was canceled
   */
  default boolean runUntil(BooleanSupplier diskFull, Supplier<Duration> interval)
      throws RuntimeFailure, InterruptedException {
    FutureTask<Boolean> transfer =
        new FutureTask<>(() -> {
          run();
          return true;
        });
    Thread.ofVirtual().name("skep-image-download").start(transfer);
    try {
      while (true) {
        try {
          return transfer.get(interval.get().toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException _) {
          if (diskFull.getAsBoolean() && transfer.cancel(true)) {
            return false;
          }
        }
      }
    } catch (ExecutionException e) {
      switch (e.getCause()) {
        case RuntimeFailure failure -> throw failure;
        case RuntimeException unexpected -> throw unexpected;
        case null, default -> throw new IllegalStateException("the download failed", e);
      }
    } finally {
      transfer.cancel(true);
    }
  }
}

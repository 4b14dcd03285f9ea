package dev.skep.agent.timing;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Schedules delayed callbacks. Callbacks cannot be canceled, so one that is no longer needed must
 * do nothing when it runs.
 */
@FunctionalInterface
public interface Timers {
  /**
   * Runs a non-blocking callback at the given time, or as soon as possible if that time has passed.
   */
  void scheduleAt(Instant time, Runnable callback);

  /**
   * Returns timers backed by the given scheduler, which several agents may share. No callbacks run
   * after the scheduler shuts down.
   */
  static Timers backedBy(ScheduledExecutorService scheduler, InstantSource clock) {
    return (time, callback) -> {
      long delay = Math.max(0, Duration.between(clock.instant(), time).toNanos());
      try {
        scheduler.schedule(callback, delay, TimeUnit.NANOSECONDS);
      } catch (RejectedExecutionException e) {
        if (!scheduler.isShutdown()) {
          throw e;
        }
      }
    };
  }
}

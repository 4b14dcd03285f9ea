package dev.skep.server.cluster.dispatcher;

import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Runs an action on request, as soon as its {@link TokenBucket} allows. Requests made while a run
 * is scheduled are coalesced.
 */
final class ThrottledTask {
  private final ScheduledExecutorService executor;
  private final Runnable action;
  private final TokenBucket bucket;
  private boolean scheduled;

  /**
   * @param interval the average interval between runs
   * @param burst the number of runs allowed without delay after an idle period
   */
  ThrottledTask(ScheduledExecutorService executor, Duration interval, int burst, Runnable action) {
    this.executor = executor;
    this.action = action;
    this.bucket = new TokenBucket(interval, burst, System.nanoTime());
  }

  /** Schedules the action. It is guaranteed to start after this call. */
  synchronized void request() {
    if (scheduled) {
      return;
    }
    try {
      executor.schedule(this::run, bucket.delayNanos(System.nanoTime()), TimeUnit.NANOSECONDS);
      scheduled = true;
    } catch (RejectedExecutionException stopping) {
      // The executor is shutting down, so the action no longer needs to run.
      return;
    }
  }

  private void run() {
    synchronized (this) {
      scheduled = false;
      bucket.consume(System.nanoTime());
    }
    action.run();
  }
}

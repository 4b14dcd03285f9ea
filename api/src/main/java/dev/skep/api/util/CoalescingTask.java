package dev.skep.api.util;

import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Runs an action on request, on at most one thread at a time. Every request is followed by a run
 * that starts after it, and all requests that arrive before a run starts share that run. This class
 * is thread-safe.
 */
public final class CoalescingTask {
  private final Executor executor;
  private final Runnable action;

  /** The number of requests that no completed run has served. */
  private final AtomicLong requests = new AtomicLong();

  /**
   * Creates an idle task.
   *
   * @param executor starts each run, and may delay it. If the executor rejects a run because it has
   *     shut down, the pending requests are dropped.
   * @param action the action; its exceptions propagate to the executor and do not affect later runs
   */
  public CoalescingTask(Executor executor, Runnable action) {
    this.executor = executor;
    this.action = action;
  }

  /** Returns a task that starts each run as soon as the token bucket allows. */
  public static CoalescingTask throttled(
      ScheduledExecutorService executor, TokenBucket bucket, Runnable action) {
    return new CoalescingTask(
        run -> executor.schedule(run, bucket.delayNanos(System.nanoTime()), TimeUnit.NANOSECONDS),
        () -> {
          bucket.consume(System.nanoTime());
          action.run();
        });
  }

  /** Requests a run. */
  public void request() {
    if (requests.getAndIncrement() == 0) {
      submit();
    }
  }

  private void submit() {
    try {
      executor.execute(this::run);
    } catch (RejectedExecutionException shutDown) {
      requests.set(0);
    }
  }

  private void run() {
    long served = requests.get();
    try {
      action.run();
    } finally {
      if (requests.addAndGet(-served) > 0) {
        submit();
      }
    }
  }
}

package dev.skep.agent.timing;

import dev.skep.api.util.CoalescingTask;
import java.time.Duration;
import java.time.Instant;

/**
 * Provides the clock, timers and background actions of one agent. Pending callbacks do not run
 * after the agent has stopped.
 */
public final class AgentScheduler {
  private final ExecutionContext context;
  private volatile boolean stopped;

  public AgentScheduler(ExecutionContext context) {
    this.context = context;
  }

  public boolean isStopped() {
    return stopped;
  }

  /** Stops the scheduler permanently. */
  public void stop() {
    stopped = true;
  }

  public Instant now() {
    return context.clock().instant();
  }

  /**
   * Wraps an action that may block, so that it runs on the executor and concurrent requests are
   * coalesced.
   */
  public CoalescingTask coalescing(Runnable action) {
    return new CoalescingTask(context.executor(), action);
  }

  /** Runs a non-blocking callback at the given time. */
  public void scheduleAt(Instant time, Runnable callback) {
    context
        .timers()
        .scheduleAt(
            time,
            () -> {
              if (!stopped) {
                callback.run();
              }
            });
  }

  /** Runs a non-blocking callback after the given delay. */
  public void schedule(Duration delay, Runnable callback) {
    scheduleAt(now().plus(delay), callback);
  }

  /** Runs a non-blocking callback periodically. */
  public void schedulePeriodically(Duration period, Runnable callback) {
    schedule(
        period,
        () -> {
          callback.run();
          schedulePeriodically(period, callback);
        });
  }
}

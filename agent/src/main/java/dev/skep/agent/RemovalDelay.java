package dev.skep.agent;

import dev.skep.agent.timing.AgentScheduler;
import java.time.Duration;
import java.time.Instant;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Postpones the removal of one task's container while other containers on the node are stopping.
 * Removals compete with stops for the engine, and only the stops are urgent. This class is
 * thread-safe.
 */
final class RemovalDelay {
  /** Limits how long a container that is slow to stop can postpone the removal of another. */
  static final Duration MAX_DELAY = Duration.ofSeconds(10);

  /** The check reads only the agent's memory, so it can be frequent. */
  static final Duration RECHECK_INTERVAL = Duration.ofMillis(100);

  private final BooleanSupplier anyStopping;
  private final AgentScheduler scheduler;
  private final Runnable wake;
  private @Nullable Instant deadline;
  private boolean recheckScheduled;

  /**
   * Creates the delay for one task.
   *
   * @param anyStopping returns whether a container on the node should stop but is still running
   * @param wake called when {@link #shouldWait} should be called again
   */
  RemovalDelay(BooleanSupplier anyStopping, AgentScheduler scheduler, Runnable wake) {
    this.anyStopping = anyStopping;
    this.scheduler = scheduler;
    this.wake = wake;
  }

  /** Returns whether the removal should wait, in which case a wakeup is scheduled. */
  synchronized boolean shouldWait() {
    if (deadline == null) {
      deadline = scheduler.now().plus(MAX_DELAY);
    }
    if (!scheduler.now().isBefore(deadline) || !anyStopping.getAsBoolean()) {
      return false;
    }
    if (!recheckScheduled) {
      recheckScheduled = true;
      scheduler.schedule(RECHECK_INTERVAL, this::recheck);
    }
    return true;
  }

  private void recheck() {
    synchronized (this) {
      recheckScheduled = false;
    }
    wake.run();
  }
}

package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.wire.agent.AssignedTask;
import java.time.Duration;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Simulates the watchdog that kills a singleton's container when its lease expires, independently
 * of the agent. It uses the host's boot clock, which drifts slightly relative to other hosts.
 */
final class SimWatchdog {
  /** Maximum time to detect an expired lease and kill the container, in milliseconds. */
  private static final long MAX_KILL_DELAY = 200;

  /** Maximum clock drift, in parts per million. */
  private static final int MAX_DRIFT_PPM = 20_000;

  private static final int MILLION = 1_000_000;

  private final SimWorld world;
  private final SimEngine engine;
  private final double rate;
  private final TreeMap<Id, Long> deadlines = new TreeMap<>();

  SimWatchdog(SimWorld world, SimEngine engine) {
    this.world = world;
    this.engine = engine;
    this.rate =
        1 + (world.latencyRandom().between(-MAX_DRIFT_PPM, MAX_DRIFT_PPM) / (double) MILLION);
  }

  /** Returns the time on the host's boot clock, in milliseconds. */
  long clock() {
    return (long) (world.eventQueue().millis() * rate);
  }

  /**
   * Converts a time on the host's boot clock to the simulation's reference clock, in milliseconds.
   */
  long trueTime(long clock) {
    return (long) (clock / rate);
  }

  /** Allows the task to run until the given time on the host's boot clock. */
  void renew(Id task, long deadline) {
    if (deadline > deadlines.getOrDefault(task, Long.MIN_VALUE)) {
      deadlines.put(task, deadline);
      long remaining = Math.max(0, (long) Math.ceil((deadline - clock()) / rate));
      world
          .eventQueue()
          .schedule(
              remaining + world.latencyRandom().between(1, MAX_KILL_DELAY),
              () -> killIfExpired(task, deadline));
    }
  }

  private void killIfExpired(Id task, long deadline) {
    @Nullable Long currentDeadline = deadlines.get(task);
    if (currentDeadline != null && currentDeadline == deadline) {
      engine.kill(task);
    }
  }

  /**
   * Returns whether the task may start. A singleton task may start only if enough time remains on
   * its lease.
   */
  boolean mayStart(AssignedTask task) {
    @Nullable Duration lease = task.spec().isolation().lease();
    return lease == null || deadlines.getOrDefault(task.id(), 0L) - clock() > lease.toMillis() / 3;
  }

  /** Discards all leases, as happens when the host loses power. */
  void clearLeases() {
    deadlines.clear();
  }
}

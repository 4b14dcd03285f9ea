package dev.skep.controllers.runtime;

import dev.skep.api.store.Store;
import dev.skep.api.util.Backoff;
import java.time.Duration;

/**
 * Limits and intervals of the controller driver.
 *
 * @param resyncInterval the base interval between full resyncs, which is extended in very large
 *     clusters
 * @param maxKeysPerRun the maximum number of keys reconciled in one driver run, which keeps runs
 *     short
 * @param maxPlans the maximum number of plans combined in one transaction
 * @param maxTransactionBytes the estimated size at which a transaction is full; a single plan can
 *     be larger, up to {@link Store#MAX_TRANSACTION_BYTES}
 * @param initialBackoff the initial delay before a key or a commit is retried; it doubles with each
 *     failure
 * @param maxBackoff the maximum retry delay
 * @param tickInterval the maximum interval between runs on the leader, which lets the driver detect
 *     process pauses
 * @param stallThreshold the delay beyond the tick interval that is treated as a process pause,
 *     which invalidates the leader's lease information; the sum of the two durations must be
 *     shorter than a lease
 */
public record DriverSettings(
    Duration resyncInterval,
    int maxKeysPerRun,
    int maxPlans,
    int maxTransactionBytes,
    Duration initialBackoff,
    Duration maxBackoff,
    Duration tickInterval,
    Duration stallThreshold) {
  /**
   * Default transaction size in bytes. A transaction of this size takes two Raft log entries and
   * barely delays other transactions.
   */
  private static final int BATCH_BYTES = 512 * 1024;

  /**
   * Scaling factor for the resync interval, in tasks per base interval. The interval grows with the
   * task count because the cost of a resync is proportional to it.
   */
  private static final int TASKS_PER_RESYNC_INTERVAL = 50_000;

  /**
   * Returns the resync interval for the given number of tasks, scaled so that resyncs take a
   * bounded fraction of the time.
   */
  Duration resyncInterval(int tasks) {
    return resyncInterval.multipliedBy(1 + tasks / TASKS_PER_RESYNC_INTERVAL);
  }

  /** Returns the settings that managers use in production. */
  public static DriverSettings defaults() {
    return new DriverSettings(
        Duration.ofMinutes(1),
        20_000,
        5_000,
        BATCH_BYTES,
        Duration.ofMillis(50),
        Duration.ofSeconds(10),
        Duration.ofMillis(500),
        Duration.ofSeconds(1));
  }

  Backoff backoff() {
    return new Backoff(initialBackoff, maxBackoff);
  }
}

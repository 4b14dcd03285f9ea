package dev.skep.controllers.runtime;

/** Mutable counters of the driver's activity since it was created. */
final class DriverCounters {
  /** Number of keys reconciled. */
  long reconciliations;

  /** Number of plans that contained mutations. */
  long plans;

  /** Number of committed transactions. */
  long commits;

  /** Number of transactions that failed because the state had changed. */
  long conflicts;

  /** Number of transactions rejected for violating a state invariant. */
  long rejections;

  /** Number of commit attempts that were retried because their outcome was unknown. */
  long unknownOutcomes;

  /** Number of commit attempts that failed because there was no leader or no quorum. */
  long failures;

  /** Returns an immutable snapshot that other threads can read. */
  DriverStats snapshot(int queued) {
    return new DriverStats(
        queued, reconciliations, plans, commits, conflicts, rejections, unknownOutcomes, failures);
  }
}

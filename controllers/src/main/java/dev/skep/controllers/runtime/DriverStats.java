package dev.skep.controllers.runtime;

/**
 * A snapshot of a driver's queue length and of its activity since it was created.
 *
 * @param queued the number of keys waiting for reconciliation
 * @param reconciliations the number of keys reconciled
 * @param plans the number of plans that contained mutations
 * @param commits the number of committed transactions
 * @param conflicts the number of transactions that failed because the state had changed
 * @param rejections the number of transactions rejected for violating a state invariant
 * @param unknownOutcomes the number of commit attempts that were retried because their outcome was
 *     unknown
 * @param failures the number of commit attempts that failed because there was no leader or no
 *     quorum
 */
public record DriverStats(
    int queued,
    long reconciliations,
    long plans,
    long commits,
    long conflicts,
    long rejections,
    long unknownOutcomes,
    long failures) {
  /** The statistics of a driver that has not run yet. */
  public static final DriverStats EMPTY = new DriverStats(0, 0, 0, 0, 0, 0, 0, 0);
}

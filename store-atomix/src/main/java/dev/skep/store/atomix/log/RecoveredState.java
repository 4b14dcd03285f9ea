package dev.skep.store.atomix.log;

import java.util.stream.LongStream;

/**
 * The state that a member recovers from disk at startup, which determines whether it can rejoin the
 * cluster.
 *
 * @param hasHardState whether a hard state was found; without one, it is unknown whether the log is
 *     complete and how this member voted
 * @param hardState the recovered hard state
 * @param logEnd the last readable log position
 * @param snapshotIndex the last index included in the snapshot, or zero if there is no snapshot
 */
public record RecoveredState(
    boolean hasHardState, HardState hardState, LogPosition logEnd, long snapshotIndex) {
  /** The action that a member takes at startup. */
  public enum StartupAction {
    /** The member has no previous state and bootstraps a new cluster. */
    BOOTSTRAP,
    /** The member's data is intact, or the missing entries can be replicated from other members. */
    RESUME,
    /**
     * The cluster may rely on data that the member has lost, so the member waits until a leader
     * readmits it.
     */
    AWAIT_READMISSION,
    /** Data was lost, and there is no other member to recover it from. */
    FAIL
  }

  /** Returns whether the member has neither a log nor a snapshot. */
  public boolean isEmpty() {
    return logEnd.equals(LogPosition.NONE) && snapshotIndex == 0;
  }

  /** Returns whether the member has no log, no snapshot and no hard state. */
  public boolean isNew() {
    return !hasHardState && isEmpty();
  }

  /** Returns whether the member has a log or snapshot but no hard state. */
  public boolean hasLostHardState() {
    return !hasHardState && !isEmpty();
  }

  /** Returns whether acknowledged entries are missing or may be missing. */
  public boolean isDamaged() {
    return !hardState.lost().equals(LogPosition.NONE) || hasLostHardState();
  }

  /**
   * Returns the latest term in which the member voted or acknowledged an entry. It is safe to reset
   * the member's current term to this value.
   */
  public long term() {
    return LongStream.of(
            hardState.term(),
            hardState.acknowledged().term(),
            hardState.lost().term(),
            logEnd.term())
        .max()
        .orElseThrow();
  }

  /**
   * Determines the startup action.
   *
   * @param bootstrapping whether this member was started to bootstrap a cluster
   * @param onlyMember whether this member knows of no other members
   */
  public StartupAction startupAction(boolean bootstrapping, boolean onlyMember) {
    if (bootstrapping && isNew()) {
      return StartupAction.BOOTSTRAP;
    }
    if (onlyMember) {
      return hasHardState && !isDamaged() ? StartupAction.RESUME : StartupAction.FAIL;
    }
    return hasHardState ? StartupAction.RESUME : StartupAction.AWAIT_READMISSION;
  }
}

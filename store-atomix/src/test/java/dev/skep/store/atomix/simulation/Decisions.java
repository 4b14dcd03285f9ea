package dev.skep.store.atomix.simulation;

import dev.skep.store.atomix.log.HardState;
import dev.skep.store.atomix.log.LogPosition;
import dev.skep.store.atomix.log.RecoveredState;

/**
 * The voting, recovery and disk write rules that a simulated manager follows. The voting and
 * recovery methods delegate to production code. The disk-related methods mirror behavior that is
 * spread across the production classes that own the files.
 */
interface Decisions {
  /** The rules that match the production code, without any planted bug. */
  Decisions PRODUCTION = new Decisions() {};

  default boolean mayVoteFor(HardState hardState, LogPosition candidate, boolean empty) {
    return hardState.isCandidateUpToDate(candidate, empty);
  }

  default boolean mayBecomeLeader(HardState hardState, LogPosition end) {
    return hardState.canBecomeLeader(end);
  }

  default HardState afterDataLoss(HardState hardState, LogPosition end) {
    return hardState.withDataLoss(end);
  }

  default RecoveredState.StartupAction startupAction(RecoveredState recovered) {
    return recovered.startupAction(false, false);
  }

  /** Returns the number of files that hold a copy of the hard state. */
  default int hardStateCopies() {
    return SimDisk.COPIES;
  }

  /** Returns whether the space after the end of the log is zeroed. */
  default boolean zeroesAfterLogEnd() {
    return true;
  }

  /**
   * Returns whether a replaced log tail is durably removed before new entries are written in its
   * place.
   */
  default boolean truncatesBeforeAppend() {
    return true;
  }

  /** Returns whether entries are flushed to disk before they are acknowledged. */
  default boolean flushesBeforeAck() {
    return true;
  }

  /** Returns whether appends are rejected when the disk is full. */
  default boolean checksFreeSpace() {
    return true;
  }
}

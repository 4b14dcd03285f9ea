package dev.skep.store.atomix.simulation;

import dev.skep.store.atomix.log.HardState;
import dev.skep.store.atomix.log.LogPosition;
import dev.skep.store.atomix.log.RecoveredState;
import dev.skep.store.atomix.log.RecoveredState.StartupAction;
import java.util.Optional;

/**
 * The in-process view of a simulated manager's Raft log, hard state and configuration, backed by a
 * {@link SimDisk}.
 */
final class SimStore {
  private final SimDisk disk;
  private final Decisions decisions;
  private final HardState initialHardState;
  private HardState hardState;
  private int lastIndex;
  private Members members = Members.NONE;
  private int membersIndex;
  private boolean admitted = true;

  /**
   * The last log position that this manager has acknowledged. This value is tracked by the
   * simulation and is not visible to the manager.
   */
  private LogPosition acknowledged = LogPosition.NONE;

  /**
   * The last acknowledged log position that was lost from the disk and has not been recovered yet.
   * This value is tracked by the simulation and is not visible to the manager.
   */
  private LogPosition missing = LogPosition.NONE;

  SimStore(SimDisk disk, String node, Decisions decisions) {
    this.disk = disk;
    this.decisions = decisions;
    this.initialHardState = HardState.initial(node);
    this.hardState = initialHardState;
  }

  /**
   * Recovers the state from the disk when a process starts.
   *
   * @param initialMembers the initial members, used if no configuration is stored
   * @return the highest term in the recovered state
   */
  long open(Members initialMembers) {
    Optional<HardState> recorded = disk.readHardState(decisions.hardStateCopies());
    hardState = recorded.orElse(initialHardState);
    lastIndex = disk.lastReadableIndex();
    if (recorded.isEmpty()) {
      disk.discardLog();
      lastIndex = 0;
    } else {
      persist(hardState);
    }
    if (decisions.zeroesAfterLogEnd()) {
      disk.clear(lastIndex + 1);
      disk.flush();
    }
    if (hardState.isMissingEntries(end())) {
      persist(decisions.afterDataLoss(hardState, end()));
    }
    RecoveredState recovered = new RecoveredState(recorded.isPresent(), hardState, end(), 0);
    admitted = decisions.startupAction(recovered) != StartupAction.AWAIT_READMISSION;
    if (admitted && recovered.isNew()) {
      disk.saveMembers(initialMembers, 0);
    }
    loadMembers();
    return recovered.term();
  }

  /**
   * Readmits this manager after a leader has confirmed that the cluster no longer depends on its
   * lost data.
   */
  void admit(long term, int configurationIndex) {
    persist(hardState.withAdmission(term));
    admitted = true;
    // Older configurations in which this manager was a voter must be ignored when they are read
    // from the log.
    disk.saveMembers(members, configurationIndex);
    membersIndex = configurationIndex;
  }

  boolean isAdmitted() {
    return admitted;
  }

  // Raft log.

  int lastIndex() {
    return lastIndex;
  }

  LogPosition end() {
    return new LogPosition(disk.at(lastIndex).term(), lastIndex);
  }

  Entry at(int index) {
    return index <= lastIndex ? disk.at(index) : Entry.ZEROS;
  }

  boolean hasSpace() {
    return !disk.isFull() || !decisions.checksFreeSpace();
  }

  void append(Entry entry) {
    disk.write(lastIndex + 1, entry);
    lastIndex++;
    if (entry.isConfiguration() && lastIndex > membersIndex) {
      members = entry.members();
      membersIndex = lastIndex;
    }
  }

  /** Appends the leader's entries, replacing any conflicting ones. */
  void replace(int previous, Entry[] entries) {
    int oldLastIndex = lastIndex;
    for (int i = 0; i < entries.length; i++) {
      int index = previous + 1 + i;
      if (index <= lastIndex && disk.at(index).term() != entries[i].term()) {
        truncate(index - 1);
      }
      if (index > lastIndex) {
        append(entries[i]);
      }
    }
    if (lastIndex < oldLastIndex && decisions.zeroesAfterLogEnd()) {
      disk.clear(lastIndex + 1);
    }
  }

  private void truncate(int end) {
    lastIndex = end;
    if (acknowledged.isAtLeast(end())) {
      acknowledged = end();
    }
    if (decisions.truncatesBeforeAppend()) {
      recordAcknowledged();
      disk.syncHardState();
      disk.clear(lastIndex + 1);
      disk.flush();
    }
    loadMembers();
  }

  /** Flushes the log to disk so that it can be acknowledged. */
  void flush() {
    disk.flush();
    acknowledged = end();
    recordAcknowledged();
  }

  private void recordAcknowledged() {
    if (!end().equals(hardState.acknowledged())) {
      hardState = hardState.withAcknowledged(end());
      disk.writeHardState(hardState);
    }
  }

  // Hard state.

  HardState hardState() {
    return hardState;
  }

  void vote(long term, String candidate) {
    persist(hardState.withVote(term, candidate));
  }

  private void persist(HardState updated) {
    hardState = updated;
    disk.writeHardState(updated);
    disk.syncHardState();
  }

  boolean mayVoteFor(LogPosition candidate) {
    return decisions.mayVoteFor(hardState, candidate, lastIndex == 0);
  }

  boolean mayBecomeLeader() {
    return decisions.mayBecomeLeader(hardState, end());
  }

  // Membership.

  Members members() {
    return members;
  }

  int membersIndex() {
    return membersIndex;
  }

  private void loadMembers() {
    members = disk.members();
    membersIndex = disk.membersIndex();
    for (int i = lastIndex; i > membersIndex; i--) {
      if (disk.at(i).isConfiguration()) {
        members = disk.at(i).members();
        membersIndex = i;
      }
    }
  }

  /** Called when an entry is committed. */
  void commit(int index) {
    Entry entry = disk.at(index);
    if (entry.isConfiguration() && index > disk.membersIndex()) {
      disk.saveMembers(entry.members(), index);
    }
  }

  // State that is known only to the simulation.

  LogPosition acknowledged() {
    return acknowledged;
  }

  LogPosition missing() {
    return end().isAtLeast(missing) ? LogPosition.NONE : missing;
  }

  /** Called when the process has exited. The disk may be damaged afterward. */
  void onClosed() {
    lastIndex = disk.lastReadableIndex();
  }

  void onDamaged() {
    lastIndex = disk.lastReadableIndex();
    if (!end().isAtLeast(acknowledged)) {
      missing = acknowledged.isAtLeast(missing()) ? acknowledged : missing;
      acknowledged = end();
    }
  }

  /**
   * Called when the manager's files were deleted or will be discarded, so that the cluster can no
   * longer depend on them.
   */
  void onWiped() {
    admitted = false;
    lastIndex = 0;
    acknowledged = LogPosition.NONE;
    missing = LogPosition.NONE;
  }
}

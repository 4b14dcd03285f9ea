package dev.skep.store.atomix.simulation;

import dev.skep.store.atomix.log.LogPosition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Records all committed and acknowledged entries and the leader of each term, and continuously
 * checks the safety invariants.
 */
final class SafetyChecker {
  /** A committed entry and the term in which it was first reported as committed. */
  private record Committed(Entry entry, long term) {}

  private final List<Committed> committed = new ArrayList<>();
  private final Map<Long, Integer> leaders = new HashMap<>();
  private int acknowledged;

  /** Checks that all managers apply the same entry at the same index. */
  void commit(SimManager manager, int index, long term) {
    Entry entry = manager.store.at(index);
    if (index > committed.size()) {
      committed.add(new Committed(entry, term));
    } else if (!committed.get(index - 1).entry.equals(entry)) {
      throw new InvariantViolation(
          "%s applied %s at index %d, but %s was committed there"
              .formatted(manager, entry, index, committed.get(index - 1).entry));
    }
  }

  /**
   * Checks that a manager's log forms one consistent history at startup and contains no stale
   * entries that were replaced earlier.
   */
  void onLogOpened(SimManager manager) {
    SimStore store = manager.store;
    for (int i = 1; i <= store.lastIndex(); i++) {
      if (manager.store.at(i).previousTerm() != manager.store.at(i - 1).term()) {
        throw new InvariantViolation(
            "%s found %s at index %d after %s, which never preceded it"
                .formatted(manager, manager.store.at(i), i, manager.store.at(i - 1)));
      }
    }
  }

  /** Records that a leader has acknowledged all entries up to this index to its clients. */
  void acknowledge(int index) {
    acknowledged = Math.max(acknowledged, index);
  }

  int acknowledged() {
    return acknowledged;
  }

  int terms() {
    return leaders.size();
  }

  /**
   * Checks that each term has only one leader, and that the leader has all previously acknowledged
   * entries.
   */
  void onElected(SimManager manager, long term) {
    Integer other = leaders.putIfAbsent(term, manager.id);
    if (other != null) {
      throw new InvariantViolation(
          "%s and %s are both leaders in term %d".formatted(SimManager.name(other), manager, term));
    }
    for (int i = 0; i < acknowledged && committed.get(i).term < term; i++) {
      if (!committed.get(i).entry.equals(manager.store.at(i + 1))) {
        throw new InvariantViolation(
            "%s is the leader in term %d with %s at index %d, but %s was acknowledged"
                .formatted(manager, term, manager.store.at(i + 1), i + 1, committed.get(i).entry));
      }
    }
    LogPosition missing = manager.store.missing();
    if (!missing.equals(LogPosition.NONE)) {
      throw new InvariantViolation(
          "%s is the leader in term %d although its disk lost entries up to %s"
              .formatted(manager, term, missing));
    }
  }

  /** Returns whether a manager has all acknowledged entries. */
  boolean hasAllAcknowledgedEntries(SimManager manager) {
    for (int i = 0; i < acknowledged; i++) {
      if (!committed.get(i).entry.equals(manager.store.at(i + 1))) {
        return false;
      }
    }
    return true;
  }
}

package dev.skep.store.atomix.simulation;

import dev.skep.store.atomix.log.Readmission;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** The state and behavior of a manager while it is the leader for one term. */
final class SimLeader {
  private static final int HEARTBEAT_MILLIS = 100;
  private static final int MAX_BATCH_ENTRIES = 3;

  /** Maximum number of entries by which a learner may lag and still be promoted to voter. */
  private static final int MAX_PROMOTION_LAG = 5;

  /**
   * A readmission request from a manager that has lost its files. It waits until the entry at the
   * given index is committed.
   */
  private record ReadmissionRequest(int id, int incarnation, int index, boolean removed) {}

  private final SimManager manager;
  private final SimStore store;
  private final SimCluster cluster;
  private final long term;
  private final int[] nextIndex;
  private final int[] matchIndex;
  private final List<ReadmissionRequest> readmissionRequests = new ArrayList<>();
  private int firstIndexOfTerm;
  private long heartbeatAt;

  SimLeader(SimManager manager, SimCluster cluster, long term) {
    this.manager = manager;
    this.store = manager.store;
    this.cluster = cluster;
    this.term = term;
    this.nextIndex = new int[cluster.size()];
    this.matchIndex = new int[cluster.size()];
    Arrays.fill(nextIndex, store.lastIndex() + 1);
  }

  /**
   * Returns whether the leader has committed an entry in its own term, which also commits all
   * earlier entries.
   */
  boolean isReady() {
    return firstIndexOfTerm > 0 && manager.commitIndex() >= firstIndexOfTerm;
  }

  void tick() {
    if (firstIndexOfTerm == 0 && propose(0, store.members())) {
      firstIndexOfTerm = store.lastIndex();
    } else if (cluster.now() >= heartbeatAt) {
      heartbeatAt = cluster.now() + HEARTBEAT_MILLIS;
      sendAll();
    }
    if (mayChangeMembers()) {
      Members members = store.members();
      for (int peer = 0; peer < cluster.size(); peer++) {
        if (members.contains(peer)
            && !members.isVoter(peer)
            && matchIndex[peer] > store.lastIndex() - MAX_PROMOTION_LAG) {
          changeMembers(members.withVoter(peer));
          return;
        }
      }
    }
  }

  // Replication.

  /**
   * Appends an entry, which takes effect only when it is committed.
   *
   * @return whether there was enough disk space for the entry
   */
  boolean propose(long value, Members newMembers) {
    if (!store.hasSpace()) {
      return false;
    }
    store.append(new Entry(term, store.end().term(), value, newMembers));
    sendAll();
    // The followers write in parallel with the leader's flush.
    cluster.after(1 + cluster.random(4), manager, this::flush);
    return true;
  }

  private void flush() {
    store.flush();
    if (manager.isLeaderIn(term)) {
      matchIndex[manager.id] = store.lastIndex();
      commit();
    }
  }

  private void sendAll() {
    for (int peer = 0; peer < cluster.size(); peer++) {
      if (peer != manager.id && store.members().contains(peer)) {
        send(peer);
      }
    }
  }

  private void send(int peer) {
    int previous = nextIndex[peer] - 1;
    Entry[] entries = new Entry[Math.min(MAX_BATCH_ENTRIES, store.lastIndex() - previous)];
    Arrays.setAll(entries, i -> store.at(previous + 1 + i));
    long previousTerm = store.at(previous).term();
    int committed = manager.commitIndex();
    cluster.send(
        manager,
        peer,
        follower ->
            follower.onAppend(manager.id, term, previous, previousTerm, entries, committed));
  }

  void onAppendRejected(int follower, int hint) {
    nextIndex[follower] = Math.min(nextIndex[follower], hint + 1);
    send(follower);
  }

  void onAppended(int follower, int end) {
    matchIndex[follower] = Math.max(matchIndex[follower], end);
    nextIndex[follower] = Math.max(nextIndex[follower], end + 1);
    if (nextIndex[follower] <= store.lastIndex()) {
      send(follower);
    }
    commit();
  }

  private void commit() {
    int index = store.lastIndex();
    while (index > manager.commitIndex() && store.at(index).term() == term) {
      int replicatedOn = 0;
      for (int peer = 0; peer < matchIndex.length; peer++) {
        replicatedOn |= matchIndex[peer] >= index ? 1 << peer : 0;
      }
      if (store.members().isMajority(replicatedOn)) {
        manager.apply(index);
        cluster.ledger().acknowledge(index);
        processReadmissionRequests();
        return;
      }
      index--;
    }
  }

  // Membership.

  private boolean mayChangeMembers() {
    return isReady() && store.membersIndex() <= manager.commitIndex();
  }

  private boolean changeMembers(Members newMembers) {
    cluster.trace("%s changes the configuration to %s", manager, newMembers);
    return propose(0, newMembers);
  }

  void onJoin(int member) {
    if (mayChangeMembers() && !store.members().contains(member)) {
      changeMembers(store.members().withLearner(member));
    }
  }

  /**
   * Handles a readmission request from a manager that has lost its files. The leader commits an
   * entry before it responds, which proves that it is still the leader.
   */
  void onReadmissionRequest(int member, int incarnation) {
    if (isReady()
        && readmissionRequests.stream()
            .noneMatch(request -> request.id == member && request.incarnation == incarnation)
        && propose(0, Members.NONE)) {
      readmissionRequests.add(
          new ReadmissionRequest(member, incarnation, store.lastIndex(), false));
    }
  }

  private void processReadmissionRequests() {
    List<ReadmissionRequest> ready =
        readmissionRequests.stream()
            .filter(request -> request.index <= manager.commitIndex())
            .toList();
    readmissionRequests.removeAll(ready);
    ready.forEach(this::processReadmission);
  }

  private void processReadmission(ReadmissionRequest request) {
    Members members = store.members();
    boolean committed = store.membersIndex() <= manager.commitIndex();
    switch (request.removed
        ? Readmission.IMMEDIATE
        : Readmission.of(committed, members.isVoter(request.id))) {
      case IMMEDIATE -> {
        int configurationIndex = store.membersIndex();
        cluster.respond(
            manager,
            request.id,
            member -> member.onAdmitted(request.incarnation, term, configurationIndex));
      }
      case RETRY_LATER -> {}
      case AFTER_REMOVAL -> {
        if (changeMembers(members.without(request.id))) {
          readmissionRequests.add(
              new ReadmissionRequest(request.id, request.incarnation, store.lastIndex(), true));
        }
      }
    }
  }
}

package dev.skep.store.atomix.simulation;

import dev.skep.store.atomix.log.LogPosition;
import java.util.Optional;

/**
 * A simulated manager. It implements a minimal Raft and uses the production rules for recovery from
 * data loss.
 */
final class SimManager {
  private static final int ELECTION_MILLIS = 300;
  private static final int SYNC_INTERVAL_MILLIS = 500;

  final int id;
  final SimDisk disk;
  final SimStore store;
  private final SimCluster cluster;
  private final Decisions decisions;

  private boolean running;
  private int incarnation;
  private long term;
  private boolean candidate;
  private int votes;
  private Optional<SimLeader> leader = Optional.empty();
  private int commitIndex;
  private long electionDeadline;
  private long nextSyncAt;

  SimManager(int id, SimDisk disk, SimCluster cluster, Decisions decisions) {
    this.id = id;
    this.disk = disk;
    this.store = new SimStore(disk, name(id), decisions);
    this.cluster = cluster;
    this.decisions = decisions;
  }

  static String name(int id) {
    return Character.toString('a' + id);
  }

  // Process lifecycle.

  void start() {
    running = true;
    incarnation++;
    term = store.open(Members.all(cluster.size()));
    stepDown();
    commitIndex = 0;
    resetElectionTimer();
    cluster.ledger().onLogOpened(this);
    cluster.trace(
        "%s starts in term %s with log end %s and members %s: %s",
        this, term, store.end(), store.members(), store.hardState());
  }

  void crash() {
    running = false;
    disk.crash();
    store.onClosed();
  }

  void losePower() {
    running = false;
    disk.losePower();
    store.onClosed();
  }

  boolean isRunning() {
    return running;
  }

  /** Returns the number of times that this manager has been started. */
  int incarnation() {
    return incarnation;
  }

  void tick() {
    if (!store.isAdmitted()) {
      int requestIncarnation = incarnation;
      cluster.send(
          this,
          cluster.randomPeerOf(id),
          peer ->
              peer.readyLeader().ifPresent(l -> l.onReadmissionRequest(id, requestIncarnation)));
      return;
    }
    if (cluster.now() >= nextSyncAt) {
      nextSyncAt = cluster.now() + SYNC_INTERVAL_MILLIS;
      disk.syncHardState();
    }
    if (leader.isPresent()) {
      leader.get().tick();
    } else if (cluster.now() >= electionDeadline) {
      resetElectionTimer();
      // This manager's configuration may never have been committed.
      cluster.send(
          this, cluster.randomPeerOf(id), peer -> peer.readyLeader().ifPresent(l -> l.onJoin(id)));
      if (store.members().isVoter(id) && store.mayBecomeLeader()) {
        startElection();
      }
    }
  }

  private void resetElectionTimer() {
    electionDeadline = cluster.now() + ELECTION_MILLIS + cluster.random(ELECTION_MILLIS);
  }

  // Elections.

  boolean isLeaderIn(long expectedTerm) {
    return leader.isPresent() && term == expectedTerm;
  }

  /**
   * Returns this manager's leader role if it is ready for writes. A newer leader may already have
   * been elected.
   */
  Optional<SimLeader> readyLeader() {
    return running ? leader.filter(SimLeader::isReady) : Optional.empty();
  }

  private void stepDown() {
    candidate = false;
    leader = Optional.empty();
  }

  private void stepDown(long observedTerm) {
    if (observedTerm > term) {
      term = observedTerm;
      stepDown();
    }
  }

  private void startElection() {
    term++;
    store.vote(term, name(id));
    candidate = true;
    votes = 1 << id;
    cluster.trace("%s requests votes in term %s with log end %s", this, term, store.end());
    long electionTerm = term;
    LogPosition end = store.end();
    for (int peer = 0; peer < cluster.size(); peer++) {
      if (peer != id && store.members().isVoter(peer)) {
        cluster.send(this, peer, voter -> voter.onVoteRequest(id, electionTerm, end));
      }
    }
  }

  private void onVoteRequest(int candidateId, long electionTerm, LogPosition candidateLogEnd) {
    if (!store.isAdmitted()
        || !store.members().isVoter(id)
        || !store.members().contains(candidateId)
        || electionTerm < term
        || !store.hardState().canVoteFor(electionTerm, name(candidateId))
        || !store.mayVoteFor(candidateLogEnd)) {
      long currentTerm = term;
      cluster.respond(this, candidateId, rejected -> rejected.stepDown(currentTerm));
      return;
    }
    stepDown(electionTerm);
    if (candidateLogEnd.isAtLeast(store.end())) {
      store.vote(electionTerm, name(candidateId));
      resetElectionTimer();
      cluster.respond(this, candidateId, elected -> elected.onVoteGranted(id, electionTerm));
    }
  }

  private void onVoteGranted(int voter, long electionTerm) {
    if (candidate && term == electionTerm) {
      votes |= 1 << voter;
      if (store.members().isMajority(votes)) {
        candidate = false;
        cluster.trace("%s becomes the leader in term %s with log end %s", this, term, store.end());
        cluster.ledger().onElected(this, term);
        SimLeader elected = new SimLeader(this, cluster, term);
        leader = Optional.of(elected);
        elected.tick();
      }
    }
  }

  // Replication.

  void onAppend(
      int sender,
      long leaderTerm,
      int previousIndex,
      long previousTerm,
      Entry[] entries,
      int leaderCommit) {
    if (!store.isAdmitted() || leaderTerm < term) {
      long currentTerm = term;
      cluster.respond(this, sender, deposed -> deposed.stepDown(currentTerm));
      return;
    }
    stepDown(leaderTerm);
    candidate = false;
    resetElectionTimer();
    if (previousIndex > store.lastIndex() || store.at(previousIndex).term() != previousTerm) {
      // Step back by more than one entry, because the conflicting suffix may be long.
      int hint = Math.min(store.lastIndex(), previousIndex - 1 - previousIndex / 8);
      cluster.respond(
          this,
          sender,
          source -> source.asLeader(leaderTerm).ifPresent(l -> l.onAppendRejected(id, hint)));
      return;
    }
    if (entries.length > 0) {
      if (!store.hasSpace()) {
        return;
      }
      store.replace(previousIndex, entries);
      if (decisions.flushesBeforeAck()) {
        store.flush();
      } else {
        cluster.after(cluster.random(SYNC_INTERVAL_MILLIS), this, store::flush);
      }
    }
    int end = previousIndex + entries.length;
    cluster.respond(
        this, sender, source -> source.asLeader(leaderTerm).ifPresent(l -> l.onAppended(id, end)));
    apply(Math.min(leaderCommit, end));
  }

  private Optional<SimLeader> asLeader(long expectedTerm) {
    return leader.filter(role -> term == expectedTerm);
  }

  int commitIndex() {
    return commitIndex;
  }

  void apply(int index) {
    while (commitIndex < index) {
      commitIndex++;
      cluster.ledger().commit(this, commitIndex, term);
      store.commit(commitIndex);
    }
  }

  /** Called when a leader readmits this manager after it has lost its files. */
  void onAdmitted(int requestIncarnation, long leaderTerm, int configurationIndex) {
    if (!store.isAdmitted() && requestIncarnation == incarnation) {
      cluster.trace("%s is readmitted in term %s", this, leaderTerm);
      store.admit(leaderTerm, configurationIndex);
      term = leaderTerm;
    }
  }

  // State that is known only to the simulation.

  /** Returns whether this manager is a voter and is not missing any entries that it once had. */
  boolean isIntact() {
    return store.isAdmitted()
        && store.members().isVoter(id)
        && store.missing().equals(LogPosition.NONE);
  }

  /** Returns whether this manager is intact and its hard state no longer records any data loss. */
  boolean isHealthy() {
    return isIntact() && store.hardState().lost().equals(LogPosition.NONE);
  }

  @Override
  public String toString() {
    return name(id);
  }
}

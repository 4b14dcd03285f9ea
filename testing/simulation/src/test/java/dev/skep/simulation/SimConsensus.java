package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.ManagerClocks;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Revision;
import dev.skep.api.state.Transaction;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.store.CommitResult;
import dev.skep.api.store.InMemoryStore;
import dev.skep.api.store.StoreException;
import dev.skep.api.value.Kind;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Simulates consensus among the managers: a single committed history, a leader that needs a
 * majority, elections and lost responses. An acknowledged commit is never lost, but any other
 * failure is possible.
 */
final class SimConsensus {
  private static final long POLL_INTERVAL = 200;
  private static final long CLOCK_CHECK_INTERVAL = 5_000;
  private static final long MAX_FAILURE_DELAY = 3_000;
  private static final long MAX_STEP_DOWN_DELAY = 6_000;
  private static final long MAX_LATE_APPLY_DELAY = 8_000;

  /** Timeout for a read of the latest state, in milliseconds. */
  private static final long READ_TIMEOUT = 8_000;

  private final SimWorld world;
  private final Consumer<CommitResult> listener;
  private InMemoryStore history;
  private int restores;
  private final List<FaultyStore> members = new ArrayList<>();

  /**
   * Members whose disk is full. They still vote and respond to heartbeats, but they cannot write.
   */
  private final Set<FaultyStore> diskFull = new HashSet<>();

  /** Entries that are in the leader's log but have not been replicated to a majority. */
  private final List<Attempt> uncommitted = new ArrayList<>();

  private @Nullable FaultyStore leader;
  private long term = 1;
  private long electionAt = -1;
  private long stableSince;
  private long clocksCheckedAt;

  SimConsensus(SimWorld world, Id first, Consumer<CommitResult> listener) {
    this.world = world;
    this.listener = listener.andThen(this::replicate);
    history = InMemoryStore.lightweight(first, ClusterState.EMPTY, this::time, Runnable::run);
    history.watch(Revision.ZERO, this.listener);
  }

  /** Begins another history from a restored state. All members must have been removed. */
  void restore(Id manager, ClusterState restored) {
    restores++;
    history = InMemoryStore.lightweight(manager, restored, this::time, Runnable::run);
    world.invariants().onClusterRestored(state());
    history.watch(state().revision(), listener);
  }

  /** Returns how often the cluster has been restored. */
  int restores() {
    return restores;
  }

  /** Returns the commit timestamp, which comes from the leader's clock. */
  Instant time() {
    FaultyStore proposer = leader;
    return proposer == null
        ? world.eventQueue().now()
        : world.managerAt(proposer.host().name()).orElseThrow().clock().instant();
  }

  void add(FaultyStore member) {
    members.add(member);
  }

  void remove(FaultyStore member) {
    members.remove(member);
    diskFull.remove(member);
    onProcessExit(member);
  }

  /** Returns true if the first leader has not been elected yet. */
  boolean isNew() {
    return leader == null && term == 1;
  }

  /** Returns whether there is a leader with a quorum. */
  boolean canCommit() {
    return leader != null && canLead(leader);
  }

  /**
   * Marks the members' disks as full. The leader keeps its role and its agent sessions, but it
   * cannot commit.
   */
  void fillDisks(List<FaultyStore> disks) {
    diskFull.addAll(disks);
  }

  /**
   * Frees all disks and commits the entries that are pending in the leader's log, regardless of
   * their age.
   */
  void freeDisks() {
    diskFull.clear();
    if (canCommit()) {
      commitPending();
    }
  }

  private void commitPending() {
    List<Attempt> pending = List.copyOf(uncommitted);
    uncommitted.clear();
    pending.forEach(this::apply);
  }

  /** Returns the authoritative committed state. */
  ClusterState state() {
    return history.state();
  }

  long term() {
    return term;
  }

  Optional<FaultyStore> leader() {
    return Optional.ofNullable(leader);
  }

  /** Commits a transaction directly, without injecting faults. */
  CommitResult write(Transaction transaction) {
    world.invariants().onWritten(transaction);
    return history.commit(transaction).toCompletableFuture().join();
  }

  private void replicate(CommitResult committed) {
    members.forEach(member -> member.receive(committed));
    members.forEach(this::scheduleDelivery);
  }

  private void scheduleDelivery(FaultyStore member) {
    if (member.claimDelivery()) {
      long maxDelay = member == leader ? 1 : 10 + world.faultSettings().latency;
      world
          .eventQueue()
          .schedule(world.latencyRandom().between(0, maxDelay), () -> deliver(member));
    }
  }

  private void deliver(FaultyStore member) {
    if (member.isResponsive() && leader != null && areConnected(leader, member)) {
      member.deliveryStarted();
      member.catchUp(state().revision());
    } else {
      world.eventQueue().schedule(POLL_INTERVAL, () -> deliver(member));
    }
  }

  private boolean areConnected(FaultyStore one, FaultyStore other) {
    return world.network().areConnected(one.host(), other.host());
  }

  private boolean hasMajority(FaultyStore candidate) {
    return candidate.isResponsive() && isMajority(candidate, Set.of());
  }

  /** Returns whether a majority of the members can persist the candidate's entries. */
  private boolean canLead(FaultyStore candidate) {
    return candidate.isResponsive()
        && !diskFull.contains(candidate)
        && isMajority(candidate, diskFull);
  }

  private boolean isMajority(FaultyStore candidate, Set<FaultyStore> excluded) {
    int reached = 0;
    for (FaultyStore member : members) {
      if (member.isResponsive() && !excluded.contains(member) && areConnected(candidate, member)) {
        reached++;
      }
    }
    return reached * 2 > members.size();
  }

  /** Polls the leader and starts an election whenever there is no leader that can commit. */
  void watchLeader() {
    if (canCommit()) {
      electionAt = -1;
      checkClocks();
    } else {
      stableSince = world.eventQueue().millis();
      runElectionTimer();
    }
    world.eventQueue().schedule(POLL_INTERVAL, this::watchLeader);
  }

  private void checkClocks() {
    if (world.eventQueue().millis() - clocksCheckedAt >= CLOCK_CHECK_INTERVAL) {
      clocksCheckedAt = world.eventQueue().millis();
      if (needsTimeCorrection()) {
        world.trace().log("managers", "the leader steps down to correct the cluster's time");
        elect();
      }
    }
  }

  /** Returns whether a majority of the managers' clocks contradicts the leader's time. */
  boolean needsTimeCorrection() {
    return leader != null && readClocks(leader).contradict(time(), state());
  }

  private ManagerClocks readClocks(FaultyStore reader) {
    return new ManagerClocks(
        Stream.concat(
                Stream.of(reader),
                members.stream()
                    .filter(member ->
                        member != reader && member.isResponsive() && areConnected(reader, member)))
            .map(member -> world.eventQueue().now().plusMillis(member.host().clockOffset()))
            .toList(),
        members.size());
  }

  private void runElectionTimer() {
    if (electionAt < 0) {
      electionAt = world.eventQueue().millis() + world.latencyRandom().between(300, 2_000);
    } else if (world.eventQueue().millis() >= electionAt) {
      elect();
    }
  }

  /** Returns how long the current leader has been continuously able to commit, in milliseconds. */
  long stableMillis() {
    return world.eventQueue().millis() - stableSince;
  }

  /** Elects a random eligible manager, even if the current leader is healthy. */
  void elect() {
    List<FaultyStore> candidates = members.stream().filter(this::canLead).toList();
    if (!candidates.isEmpty()) {
      startTerm(world.failureRandom().pick(candidates));
      electionAt = -1;
    }
  }

  private void startTerm(FaultyStore next) {
    FaultyStore before = leader;
    long oldTerm = term;
    if (before == next) {
      commitPending();
    }
    uncommitted.clear();
    if (before != null && before != next && before.isResponsive()) {
      SimProcess staleLeader = before.process();
      staleLeader.schedule(
          world.latencyRandom().between(0, MAX_STEP_DOWN_DELAY), () -> before.stepDown(oldTerm));
    }
    term++;
    leader = next;
    stableSince = world.eventQueue().millis();
    Id node = next.host().node();
    Instant time = readClocks(next).termStartTime(state());
    world.managerAt(next.host().name()).orElseThrow().clock().startTerm(term, time);
    Mutation start = new Mutation.StartTerm(term, node, time.isBefore(state().time()));
    Transaction first = Transaction.of(Id.derive(node, "term", term), List.of(start));
    write(first.withTerm(term));
  }

  /** Handles the exit of a member's process. */
  void onProcessExit(FaultyStore member) {
    if (member == leader) {
      leader = null;
      uncommitted.clear();
    }
  }

  CompletionStage<ClusterState> latest(FaultyStore from) {
    CompletableFuture<ClusterState> response = new CompletableFuture<>();
    SimProcess process = from.process();
    long deadline = world.eventQueue().millis() + READ_TIMEOUT;
    process.schedule(commitTime(), () -> completeRead(from, process, response, deadline));
    return response;
  }

  private void completeRead(
      FaultyStore from,
      SimProcess process,
      CompletableFuture<ClusterState> response,
      long deadline) {
    if (canReachLeader(from)) {
      from.catchUp(state().revision());
      response.complete(from.state());
    } else if (isLeaderBlockedByFullDisks(from) && world.eventQueue().millis() < deadline) {
      process.schedule(POLL_INTERVAL, () -> completeRead(from, process, response, deadline));
    } else {
      response.completeExceptionally(new StoreException.NoQuorum());
    }
  }

  /** Returns whether the leader can reach a majority but cannot commit because disks are full. */
  private boolean isLeaderBlockedByFullDisks(FaultyStore from) {
    return leader != null && areConnected(from, leader) && hasMajority(leader) && !canLead(leader);
  }

  CompletionStage<CommitResult> commit(FaultyStore from, Transaction transaction) {
    Attempt attempt = new Attempt(from, from.process(), transaction, new CompletableFuture<>());
    world.onSubmitted(world.managerAt(from.host().name()).orElseThrow(), transaction);
    world.eventQueue().schedule(commitTime(), () -> handleCommit(attempt));
    return attempt.response();
  }

  private long commitTime() {
    return world.latencyRandom().between(1, world.faultSettings().commitTime);
  }

  private boolean canReachLeader(FaultyStore from) {
    return leader != null && canCommit() && areConnected(from, leader);
  }

  private void handleCommit(Attempt attempt) {
    SimRandom random = world.failureRandom();
    FaultSettings faults = world.faultSettings();
    if (isLeaderBlockedByFullDisks(attempt.from()) && !diskFull.contains(leader)) {
      uncommitted.add(attempt);
      attempt.fail(
          world.latencyRandom().between(100, MAX_FAILURE_DELAY),
          new StoreException.OutcomeUnknown("the followers are out of disk space"));
    } else if (!canReachLeader(attempt.from())) {
      if (random.withProbability(0.5)) {
        failWithoutLeader(attempt);
      } else {
        loseRequest(attempt);
      }
    } else if (random.withProbability(faults.noLeaderRate)) {
      if (attempt.transaction().term() != Transaction.ANY_TERM) {
        // The driver treats this failure as a loss of leadership and waits for a leader.
        stableSince = world.eventQueue().millis();
      }
      failWithoutLeader(attempt);
    } else if (random.withProbability(faults.unknownOutcomeRate)) {
      switch (random.below(4)) {
        case 0 -> loseRequest(attempt);
        case 1 -> loseResponse(attempt);
        default -> applyLate(attempt);
      }
    } else {
      boolean conflict = random.withProbability(faults.conflictRate);
      apply(conflict ? attempt.withConflict() : attempt).accept(attempt);
    }
  }

  private void failWithoutLeader(Attempt attempt) {
    StoreException reason =
        world.failureRandom().withProbability(0.5)
            ? new StoreException.NoQuorum()
            : new StoreException.NotLeader("there is no leader");
    attempt.fail(world.latencyRandom().between(1, MAX_FAILURE_DELAY), reason);
  }

  private void loseRequest(Attempt attempt) {
    attempt.fail(
        world.latencyRandom().between(100, MAX_FAILURE_DELAY),
        new StoreException.OutcomeUnknown("the request was lost"));
  }

  private void loseResponse(Attempt attempt) {
    apply(attempt);
    attempt.fail(
        world.latencyRandom().between(100, MAX_FAILURE_DELAY),
        new StoreException.OutcomeUnknown("the response was lost"));
  }

  private void applyLate(Attempt attempt) {
    attempt.fail(
        world.latencyRandom().between(100, MAX_FAILURE_DELAY),
        new StoreException.OutcomeUnknown("the commit timed out"));
    world
        .eventQueue()
        .schedule(
            world.latencyRandom().between(0, MAX_LATE_APPLY_DELAY),
            () -> {
              if (canCommit()) {
                apply(attempt);
              }
            });
  }

  /** Applies the transaction and returns a callback that delivers the response. */
  private Consumer<Attempt> apply(Attempt attempt) {
    try {
      CommitResult committed = write(attempt.transaction());
      return waiting -> waiting.succeed(committed);
    } catch (CompletionException e) {
      Throwable cause = Objects.requireNonNull(e.getCause(), "the store failure has no cause");
      world.onRejected(attempt.transaction(), cause);
      world
          .trace()
          .log(attempt.from().host().name(), "transaction rejected: " + cause.getMessage());
      return waiting -> waiting.fail(0, cause);
    }
  }

  /** A single commit attempt. The calling process may die before the response arrives. */
  private record Attempt(
      FaultyStore from,
      SimProcess process,
      Transaction transaction,
      CompletableFuture<CommitResult> response) {

    void succeed(CommitResult committed) {
      process.run(() -> {
        from.catchUp(committed.revision());
        response.complete(committed);
      });
    }

    void fail(long after, Throwable cause) {
      process.schedule(after, () -> response.completeExceptionally(cause));
    }

    /**
     * Returns a copy with the same transaction ID and an unsatisfiable precondition, which
     * simulates a conflicting earlier write.
     */
    Attempt withConflict() {
      Precondition unsatisfiable = new Precondition(Kind.CLUSTER, transaction.id(), 1);
      return new Attempt(
          from,
          process,
          new Transaction(
              transaction.id(),
              List.of(unsatisfiable),
              transaction.mutations(),
              transaction.term()),
          response);
    }
  }
}

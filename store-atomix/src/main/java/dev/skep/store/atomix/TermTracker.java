package dev.skep.store.atomix;

import dev.skep.api.Id;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.ManagerClocks;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction;
import dev.skep.api.store.Leadership;
import dev.skep.api.util.Futures;
import dev.skep.api.wire.codec.StoreCodec;
import dev.skep.store.atomix.proposal.ProposalResult;
import dev.skep.store.atomix.raft.LeaderView;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Derives store leadership from Raft leadership. A Raft leader becomes the store's leader once it
 * has applied the commit that marks the start of its term. That commit also sets the cluster's
 * time. This class is confined to the store's serial executor.
 */
final class TermTracker {
  private static final Logger LOG = LoggerFactory.getLogger(TermTracker.class);
  private static final long RETRY_DELAY_MILLIS = 50;
  private static final String NOT_LEADER_MESSAGE =
      "this manager is not the leader or is not ready yet";

  private final Id self;
  private final ClusterClock clock;
  private final PeerClockReader peerClocks;
  private final Supplier<ClusterState> state;
  private final ScheduledExecutorService serialExecutor;
  private final Function<byte[], CompletableFuture<ProposalResult>> propose;
  private final LeadershipNotifier notifier;
  private LeaderView raftView = new LeaderView(0, Optional.empty(), false);
  private volatile String notReadyReason = NOT_LEADER_MESSAGE;
  private volatile long leaderlessSince = System.nanoTime();

  TermTracker(
      Id self,
      ClusterClock clock,
      PeerClockReader peerClocks,
      Supplier<ClusterState> state,
      ScheduledExecutorService serialExecutor,
      Function<byte[], CompletableFuture<ProposalResult>> propose,
      LeadershipNotifier notifier) {
    this.self = self;
    this.clock = clock;
    this.peerClocks = peerClocks;
    this.state = state;
    this.serialExecutor = serialExecutor;
    this.propose = propose;
    this.notifier = notifier;
  }

  /**
   * Returns whether the cluster has had no leader for longer than the given duration. May be called
   * from any thread.
   */
  boolean isLeaderlessFor(Duration time) {
    return notifier.view().leader().isEmpty()
        && System.nanoTime() - leaderlessSince > time.toNanos();
  }

  /**
   * Returns the reason why this manager is not acting as the leader. May be called from any thread.
   */
  String notReadyReason() {
    return notReadyReason;
  }

  /** Handles a change in Raft's view of the leader. */
  void onLeaderChanged(LeaderView next) {
    if (next.leader().isEmpty() && raftView.leader().isPresent()) {
      leaderlessSince = System.nanoTime();
    }
    boolean startsTerm = next.ready() && !(raftView.ready() && raftView.term() == next.term());
    raftView = next;
    if (!next.ready()) {
      notReadyReason = NOT_LEADER_MESSAGE;
    }
    if (startsTerm || !next.ready()) {
      notifier.publish(new Leadership.View(next.term(), next.leader().map(Id::parse), false));
    }
    if (startsTerm) {
      startTerm(next.term());
    }
  }

  private boolean leads(long term) {
    return raftView.ready() && raftView.term() == term;
  }

  private void startTerm(long term) {
    if (leads(term)) {
      peerClocks
          .read(state.get())
          .thenAcceptAsync(clocks -> proposeTermStart(term, clocks.get()), serialExecutor);
    }
  }

  private void proposeTermStart(long term, ManagerClocks clocks) {
    if (!leads(term)) {
      return;
    }
    ClusterState current = state.get();
    Instant time = clocks.termStartTime(current);
    long nanos = System.nanoTime();
    Mutation start = new Mutation.StartTerm(term, self, time.isBefore(current.time()));
    Transaction first =
        Transaction.of(Id.derive(self, "term", term), List.of(start)).withTerm(term);
    propose
        .apply(StoreCodec.encode(new LogEntry(first, time)))
        .whenCompleteAsync(
            (proposed, error) -> {
              if (error == null) {
                clock.startTerm(term, time, nanos);
              }
              onTermStartCompleted(term, error);
            },
            serialExecutor);
  }

  /**
   * Ends this manager's term if a majority of the managers' clocks disagrees with the cluster's
   * time. The time is corrected only at the start of a term, when all of the leader's timers and
   * leases start over.
   *
   * @param stepDown ends the term
   */
  void checkClocks(Runnable stepDown) {
    Leadership.View view = notifier.view();
    if (!view.isSelf()) {
      return;
    }
    peerClocks
        .read(state.get())
        .thenAcceptAsync(
            clocks -> {
              if (notifier.view().equals(view)
                  && clocks.get().contradict(clock.instant(), state.get())) {
                LOG.warn(
                    "the cluster's time is {}, which a majority of the managers' clocks contradicts; starting a new term to correct it",
                    clock.instant());
                stepDown.run();
              }
            },
            serialExecutor);
  }

  private void onTermStartCompleted(long term, @Nullable Throwable error) {
    if (error != null) {
      String reason = LeaderRpc.message(Futures.unwrap(error));
      if (!reason.equals(notReadyReason)) {
        LOG.info("term {} has not started yet: {}", term, reason);
      }
      notReadyReason = reason;
      serialExecutor.schedule(() -> startTerm(term), RETRY_DELAY_MILLIS, TimeUnit.MILLISECONDS);
    } else if (leads(term)) {
      notReadyReason = NOT_LEADER_MESSAGE;
      notifier.publish(new Leadership.View(term, Optional.of(self), true));
    }
  }
}

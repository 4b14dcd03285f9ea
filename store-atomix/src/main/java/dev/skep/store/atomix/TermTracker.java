package dev.skep.store.atomix;

import dev.skep.api.Id;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction;
import dev.skep.api.store.Leadership;
import dev.skep.api.util.Futures;
import dev.skep.api.wire.codec.StoreCodec;
import dev.skep.store.atomix.proposal.ProposalResult;
import dev.skep.store.atomix.raft.LeaderView;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Derives store leadership from Raft leadership. A Raft leader becomes the store's leader once it
 * has applied the commit that marks the start of its term. This class is confined to the store's
 * serial executor.
 */
final class TermTracker {
  private static final Logger LOG = LoggerFactory.getLogger(TermTracker.class);
  private static final long RETRY_DELAY_MILLIS = 50;
  private static final String NOT_LEADER_MESSAGE =
      "this manager is not the leader or is not ready yet";

  private final Id self;
  private final InstantSource clock;
  private final ScheduledExecutorService serialExecutor;
  private final Function<byte[], CompletableFuture<ProposalResult>> propose;
  private final LeadershipNotifier notifier;
  private LeaderView raftView = new LeaderView(0, Optional.empty(), false);
  private volatile String notReadyReason = NOT_LEADER_MESSAGE;
  private volatile long leaderlessSince = System.nanoTime();

  TermTracker(
      Id self,
      InstantSource clock,
      ScheduledExecutorService serialExecutor,
      Function<byte[], CompletableFuture<ProposalResult>> propose,
      LeadershipNotifier notifier) {
    this.self = self;
    this.clock = clock;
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

  private void startTerm(long term) {
    if (!raftView.ready() || raftView.term() != term) {
      return;
    }
    Transaction first =
        Transaction.of(Id.derive(self, "term", term), List.of(new Mutation.StartTerm(term, self)))
            .withTerm(term);
    propose
        .apply(StoreCodec.encode(new LogEntry(first, clock.instant())))
        .whenCompleteAsync((proposed, error) -> onTermStartCompleted(term, error), serialExecutor);
  }

  private void onTermStartCompleted(long term, @Nullable Throwable error) {
    if (error != null) {
      String reason = LeaderRpc.message(Futures.unwrap(error));
      if (!reason.equals(notReadyReason)) {
        LOG.info("term {} has not started yet: {}", term, reason);
      }
      notReadyReason = reason;
      serialExecutor.schedule(() -> startTerm(term), RETRY_DELAY_MILLIS, TimeUnit.MILLISECONDS);
    } else if (raftView.ready() && raftView.term() == term) {
      notReadyReason = NOT_LEADER_MESSAGE;
      notifier.publish(new Leadership.View(term, Optional.of(self), true));
    }
  }
}

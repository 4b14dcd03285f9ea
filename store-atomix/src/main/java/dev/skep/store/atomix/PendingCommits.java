package dev.skep.store.atomix;

import dev.skep.api.Id;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Transaction;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.store.CommitResult;
import dev.skep.api.store.StoreException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the commits that local callers are waiting for. A commit completes when its transaction is
 * applied locally, regardless of which manager proposed it, so a lost response from the leader is
 * harmless.
 */
final class PendingCommits {
  /**
   * Maximum number of pending commits, which matches the limit of the proposal queue. It bounds the
   * backlog on a manager that cannot reach the leader.
   */
  private static final int MAX_PENDING = 50_000;

  private static final long MAX_PENDING_BYTES = 128L << 20;

  private record PendingCommit(CompletableFuture<CommitResult> result, int bytes) {}

  private final Map<Id, PendingCommit> pending = new ConcurrentHashMap<>();
  private final AtomicLong pendingBytes = new AtomicLong();
  private final Executor callbacks;

  /**
   * Creates an empty tracker.
   *
   * @param callbacks the executor that completes the results, so that caller code never runs on the
   *     state machine thread
   */
  PendingCommits(Executor callbacks) {
    this.callbacks = callbacks;
  }

  /**
   * The result of registering a transaction.
   *
   * @param result the transaction's result, shared by all callers that submitted it
   * @param isNew whether this is the first registration of the transaction
   */
  record Registration(CompletableFuture<CommitResult> result, boolean isNew) {}

  /**
   * Registers a transaction. Returns a failed result if too many commits are pending.
   *
   * @param bytes the encoded size of the transaction
   */
  Registration register(Id transaction, int bytes) {
    if (pending.size() >= MAX_PENDING || pendingBytes.get() + bytes > MAX_PENDING_BYTES) {
      return new Registration(
          CompletableFuture.failedFuture(
              new StoreException.NotLeader("too many commits are pending; try again later")),
          false);
    }
    CompletableFuture<CommitResult> created = new CompletableFuture<>();
    PendingCommit existing = pending.putIfAbsent(transaction, new PendingCommit(created, bytes));
    if (existing != null) {
      return new Registration(existing.result, false);
    }
    pendingBytes.addAndGet(bytes);
    return new Registration(created, true);
  }

  /**
   * Completes the commit for a transaction that was applied locally. Called on the state machine
   * thread.
   *
   * @param committed the result if the transaction was accepted; it contains no changes if the
   *     transaction was a duplicate
   */
  void onApplied(Transaction transaction, TransactionOutcome outcome, CommitResult committed) {
    finish(transaction.id(), outcome, committed);
  }

  /** Completes the pending commits whose transactions are included in a restored snapshot. */
  void onSnapshotRestored(ClusterState state) {
    for (Id id : pending.keySet()) {
      state.outcomeOf(id).ifPresent(outcome -> onOutcomeKnown(id, outcome, state));
    }
  }

  /**
   * Handles a transaction outcome that was reported by the leader or is already recorded in the
   * cluster state.
   */
  void onOutcomeKnown(Id transaction, TransactionOutcome outcome, ClusterState state) {
    if (outcome instanceof TransactionOutcome.Accepted accepted
        && state.revision().compareTo(accepted.revision()) < 0) {
      // The transaction will soon be applied locally, which completes the commit.
      return;
    }
    finish(
        transaction, outcome, StoreStateMachine.committed(transaction, outcome, state, List.of()));
  }

  private void finish(Id transaction, TransactionOutcome outcome, CommitResult committed) {
    PendingCommit finished = remove(transaction);
    if (finished == null) {
      return;
    }
    CompletableFuture<CommitResult> result = finished.result;
    callbacks.execute(() -> {
      if (outcome instanceof TransactionOutcome.Accepted) {
        result.complete(committed);
      } else {
        result.completeExceptionally(StoreException.of(outcome));
      }
    });
  }

  void fail(Id transaction, StoreException error) {
    PendingCommit failed = remove(transaction);
    if (failed != null) {
      callbacks.execute(() -> failed.result.completeExceptionally(error));
    }
  }

  private @Nullable PendingCommit remove(Id transaction) {
    PendingCommit removed = pending.remove(transaction);
    if (removed != null) {
      pendingBytes.addAndGet(-removed.bytes);
    }
    return removed;
  }

  @Override
  public String toString() {
    return pending.size() + " " + pending.keySet().stream().limit(3).toList();
  }

  void failAll(StoreException error) {
    pending.keySet().forEach(id -> fail(id, error));
  }
}

package dev.skep.api.store;

import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Revision;
import dev.skep.api.state.Transaction;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/** Stores the cluster state. Implementations are thread-safe, and no method blocks. */
public interface Store extends AutoCloseable {
  /**
   * Maximum encoded size of a transaction, in bytes. Large payloads are staged separately as blobs.
   * The limit allows a stack of 10,000 services to be applied atomically, and only user requests
   * come close to it.
   */
  int MAX_TRANSACTION_BYTES = 48 * 1024 * 1024;

  /** Returns the latest state applied on this member, which may lag behind the leader. */
  ClusterState state();

  /**
   * Performs a linearizable read. The returned state includes every commit that any member
   * acknowledged before this call.
   *
   * @return a stage that fails with {@link StoreException.NoQuorum} or {@link
   *     StoreException.NotLeader} if the read cannot be confirmed in time
   */
  CompletionStage<ClusterState> latest();

  /**
   * Like {@link #latest}, but for use with a transaction that will be bound to the current term.
   * The leader can skip the quorum check because its state is up to date during its term, and the
   * transaction fails if the term has ended.
   */
  default CompletionStage<ClusterState> latestInTerm() {
    return latest();
  }

  /**
   * Applies a transaction atomically. This method can be called on any member, and a follower
   * forwards the transaction to the leader. When the stage completes, the local {@link #state()}
   * includes the commit.
   *
   * @return a stage that may fail with a {@link StoreException}; after {@link
   *     StoreException.OutcomeUnknown}, it is safe to retry the transaction with the same ID
   */
  CompletionStage<CommitResult> commit(Transaction transaction);

  /**
   * Delivers every commit after the given revision, sequentially and in order, starting with past
   * commits.
   *
   * @param after the last revision that the caller has seen
   * @param consumer the consumer, which must return quickly; the watch is terminated if it falls
   *     too far behind
   * @return a subscription that ends with {@link StoreException.Compacted} if the required commits
   *     are no longer retained, in which case the caller must restart from the current state
   */
  Subscription watch(Revision after, Consumer<CommitResult> consumer);

  /** Returns this member's view of the leadership. */
  Leadership leadership();

  /** Stops the store. Pending commits fail. */
  @Override
  void close();
}

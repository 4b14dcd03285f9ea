package dev.skep.api.store;

import dev.skep.api.Id;
import dev.skep.api.model.Task;
import dev.skep.api.state.ApplyResult;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Revision;
import dev.skep.api.state.Transaction;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.wire.codec.StoreCodec;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * A single-member, non-persistent store for simulations and tests. It is the leader from the start.
 * With a direct executor, all work happens on the calling thread.
 */
public final class InMemoryStore implements Store {
  /**
   * Maximum number of items for which the transaction size check can be skipped. Fixed-size
   * mutations need less than 8 KiB each, so this many of them cannot exceed the size limit.
   */
  private static final int MAX_UNCHECKED_ITEMS = 100;

  /**
   * Maximum wait reason length for which the transaction size check can be skipped. A reason whose
   * message has this length fits in 8 KiB.
   */
  private static final int MAX_UNCHECKED_REASON_LENGTH = 1_500;

  /** Number of commits that a lightweight store retains for watchers. */
  private static final int LIGHTWEIGHT_HISTORY_SIZE = 100;

  private final InstantSource clock;
  private final boolean checksSize;
  private final WatchHub watches;
  private final Leadership leadership;
  private volatile ClusterState state;
  private volatile boolean closed;

  /**
   * Creates an empty store.
   *
   * @param self the node ID of the only member
   * @param clock the source of commit times
   * @param executor the executor that calls watchers
   */
  public InMemoryStore(Id self, InstantSource clock, Executor executor) {
    this(self, ClusterState.EMPTY, clock, executor);
  }

  /**
   * Creates a store with existing state.
   *
   * @param start the initial state
   */
  public InMemoryStore(Id self, ClusterState start, InstantSource clock, Executor executor) {
    this(self, start, clock, executor, WatchHub.MAX_HISTORY, true);
  }

  private InMemoryStore(
      Id self,
      ClusterState start,
      InstantSource clock,
      Executor executor,
      int history,
      boolean checksSize) {
    this.clock = clock;
    this.checksSize = checksSize;
    this.state = start;
    this.watches = new WatchHub(start.revision(), executor, history);
    Leadership.View view = new Leadership.View(1, Optional.of(self), true);
    this.leadership = new FixedLeadership(view);
    Transaction first =
        Transaction.of(Id.derive(self, "term", 1), List.of(new Mutation.StartTerm(1, self)));
    commitNow(first.withTerm(1));
  }

  /**
   * Creates a lightweight store for running thousands of short simulations of small clusters. It
   * retains little history and skips the transaction size check, which would be the most expensive
   * part of a commit.
   */
  public static InMemoryStore lightweight(
      Id self, ClusterState start, InstantSource clock, Executor executor) {
    return new InMemoryStore(self, start, clock, executor, LIGHTWEIGHT_HISTORY_SIZE, false);
  }

  @Override
  public ClusterState state() {
    return state;
  }

  @Override
  public CompletionStage<ClusterState> latest() {
    return closed
        ? CompletableFuture.failedStage(new StoreException.NoQuorum())
        : CompletableFuture.completedStage(state);
  }

  @Override
  public CompletionStage<CommitResult> commit(Transaction transaction) {
    if (closed) {
      return CompletableFuture.failedStage(new StoreException.NoQuorum());
    }
    try {
      return CompletableFuture.completedStage(commitNow(transaction));
    } catch (StoreException e) {
      return CompletableFuture.failedStage(e);
    }
  }

  private synchronized CommitResult commitNow(Transaction transaction) {
    LogEntry entry = new LogEntry(transaction, clock.instant());
    if (checksSize && !isClearlyBelowLimit(transaction)) {
      TransactionSize.check(StoreCodec.encode(entry));
    }
    boolean duplicate = state.outcomeOf(transaction.id()).isPresent();
    ApplyResult applied = state.apply(entry);
    state = applied.state();
    if (!(applied.outcome() instanceof TransactionOutcome.Accepted accepted)) {
      throw StoreException.of(applied.outcome());
    }
    CommitResult committed =
        new CommitResult(
            accepted.revision(), transaction.id(), state.time(), applied.changes(), state);
    if (!duplicate) {
      watches.add(committed).run();
    }
    return committed;
  }

  /**
   * Returns whether the transaction is certain to be below the size limit, so that the expensive
   * encoding step can be skipped. This is true for a small number of mutations of bounded size,
   * which covers nearly all controller transactions.
   */
  private static boolean isClearlyBelowLimit(Transaction transaction) {
    return transaction.mutations().size() + transaction.preconditions().size()
            <= MAX_UNCHECKED_ITEMS
        && transaction.mutations().stream().allMatch(InMemoryStore::isBounded);
  }

  private static boolean isBounded(Mutation mutation) {
    return switch (mutation) {
      case Mutation.Put(Task ignored) -> true;
      case Mutation.Put _, Mutation.DescribeNode _ -> false;
      case Mutation.SetWaitReason explain ->
          explain.reason() == null
              || explain.reason().message().length() < MAX_UNCHECKED_REASON_LENGTH;
      case Mutation.Delete _,
          Mutation.AssignTask _,
          Mutation.SetDesiredState _,
          Mutation.SetTaskRevision _,
          Mutation.ReportTask _,
          Mutation.ReportNode _ ->
          true;
      case Mutation.ReportUpdate _,
          Mutation.ReportRebalance _,
          Mutation.ReportRoutes _,
          Mutation.AllocateNetwork _,
          Mutation.AllocateLoadBalancers _,
          Mutation.AllocateService _ ->
          false;
      case Mutation.AllocateTask allocate -> allocate.addresses().size() <= MAX_UNCHECKED_ITEMS;
      case Mutation.EmitEvent _, Mutation.StartTerm _, Mutation.RaiseFeatureLevel _ -> true;
    };
  }

  @Override
  public Subscription watch(Revision after, Consumer<CommitResult> consumer) {
    return watches.watch(after, consumer);
  }

  @Override
  public Leadership leadership() {
    return leadership;
  }

  @Override
  public void close() {
    closed = true;
    watches.close();
  }

  private record FixedLeadership(View view) implements Leadership {
    @Override
    public AutoCloseable listen(Consumer<View> listener) {
      listener.accept(view);
      return () -> {};
    }
  }
}

package dev.skep.server.cluster.store;

import dev.skep.api.Id;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Revision;
import dev.skep.api.state.Transaction;
import dev.skep.api.store.CommitResult;
import dev.skep.api.store.Leadership;
import dev.skep.api.store.Store;
import dev.skep.api.store.StoreException;
import dev.skep.api.store.Subscription;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/** A store whose leadership and failures are controlled by the test. */
public final class ControllableStore implements Store {
  public final AtomicInteger commits = new AtomicInteger();

  /** Number of upcoming commits that are applied but report an unknown outcome. */
  public final AtomicInteger unknownOutcomes = new AtomicInteger();

  /** Number of upcoming commits that fail without being applied, because there is no quorum. */
  public final AtomicInteger quorumFailures = new AtomicInteger();

  /** Whether this manager can confirm its leadership with a quorum. */
  public volatile boolean hasQuorum = true;

  /** Commits are delayed until this future completes. */
  public volatile CompletableFuture<Void> commitGate = CompletableFuture.completedFuture(null);

  /** Runs at the start of each commit. */
  public volatile Runnable beforeCommit = () -> {};

  private final Store delegate;
  private final List<Consumer<Leadership.View>> listeners = new CopyOnWriteArrayList<>();
  private volatile Leadership.View view;

  public ControllableStore(Store delegate, Leadership.View view) {
    this.delegate = delegate;
    this.view = view;
  }

  public static Leadership.View leaderView(Id self) {
    return new Leadership.View(1, Optional.of(self), true);
  }

  public static Leadership.View followerView(Id leader) {
    return new Leadership.View(1, Optional.of(leader), false);
  }

  public void setView(Leadership.View newView) {
    view = newView;
    listeners.forEach(listener -> listener.accept(newView));
  }

  @Override
  public ClusterState state() {
    return delegate.state();
  }

  @Override
  public CompletionStage<ClusterState> latest() {
    return hasQuorum
        ? delegate.latest()
        : CompletableFuture.failedStage(new StoreException.NoQuorum());
  }

  @Override
  public CompletionStage<CommitResult> commit(Transaction transaction) {
    beforeCommit.run();
    commits.incrementAndGet();
    if (quorumFailures.getAndUpdate(remaining -> Math.max(0, remaining - 1)) > 0) {
      return CompletableFuture.failedStage(new StoreException.NoQuorum());
    }
    CompletionStage<CommitResult> done =
        commitGate.thenCompose(now -> delegate.commit(transaction));
    return unknownOutcomes.getAndUpdate(remaining -> Math.max(0, remaining - 1)) > 0
        ? CompletableFuture.failedStage(new StoreException.OutcomeUnknown("lost"))
        : done;
  }

  @Override
  public Subscription watch(Revision after, Consumer<CommitResult> consumer) {
    return delegate.watch(after, consumer);
  }

  @Override
  public Leadership leadership() {
    return new Leadership() {
      @Override
      public View view() {
        return view;
      }

      @Override
      public AutoCloseable listen(Consumer<View> listener) {
        listeners.add(listener);
        listener.accept(view);
        return () -> listeners.remove(listener);
      }
    };
  }

  @Override
  public void close() {
    delegate.close();
  }
}

package dev.skep.server.metrics;

import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Revision;
import dev.skep.api.state.Transaction;
import dev.skep.api.store.CommitResult;
import dev.skep.api.store.Leadership;
import dev.skep.api.store.Store;
import dev.skep.api.store.Subscription;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Wraps a store to report the duration and result of each commit. */
record InstrumentedStore(Store store, Listener listener) implements Store {
  /** Receives the result of every commit that this manager requests. */
  @FunctionalInterface
  interface Listener {
    /**
     * Called when a commit completes.
     *
     * @param nanos the time from the request to its completion, in nanoseconds
     * @param failure the failure, or null if the commit was applied
     */
    void onCompleted(long nanos, @Nullable Throwable failure);
  }

  @Override
  public CompletionStage<CommitResult> commit(Transaction transaction) {
    long startNanos = System.nanoTime();
    return store
        .commit(transaction)
        .whenComplete(
            (result, failure) -> listener.onCompleted(System.nanoTime() - startNanos, failure));
  }

  @Override
  public ClusterState state() {
    return store.state();
  }

  @Override
  public CompletionStage<ClusterState> latest() {
    return store.latest();
  }

  @Override
  public CompletionStage<ClusterState> latestInTerm() {
    return store.latestInTerm();
  }

  @Override
  public Subscription watch(Revision after, Consumer<CommitResult> consumer) {
    return store.watch(after, consumer);
  }

  @Override
  public Leadership leadership() {
    return store.leadership();
  }

  @Override
  public void close() {
    store.close();
  }
}

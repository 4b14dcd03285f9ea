package dev.skep.server.metrics;

import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Revision;
import dev.skep.api.state.Transaction;
import dev.skep.api.store.CommitResult;
import dev.skep.api.store.Leadership;
import dev.skep.api.store.Store;
import dev.skep.api.store.StoreException;
import dev.skep.api.store.Subscription;
import dev.skep.api.util.Futures;
import io.prometheus.metrics.core.metrics.Counter;
import io.prometheus.metrics.core.metrics.Histogram;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Wraps a store to record the duration and result of each commit. */
record InstrumentedStore(Store store, Histogram duration, Counter commits) implements Store {

  @Override
  public CompletionStage<CommitResult> commit(Transaction transaction) {
    long startNanos = System.nanoTime();
    return store
        .commit(transaction)
        .whenComplete((_, failure) -> {
          duration.observe((System.nanoTime() - startNanos) / 1e9);
          commits.labelValues(resultLabel(failure)).inc();
        });
  }

  private static String resultLabel(@Nullable Throwable failure) {
    return switch (failure == null ? null : Futures.unwrap(failure)) {
      case null -> "applied";
      case StoreException.Conflict _ -> "conflict";
      case StoreException.Rejected _ -> "rejected";
      case StoreException.NotLeader _ -> "not_leader";
      case StoreException.NoQuorum _ -> "no_quorum";
      case StoreException.OutcomeUnknown _ -> "unknown";
      default -> "failed";
    };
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

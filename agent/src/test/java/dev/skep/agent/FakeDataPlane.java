package dev.skep.agent;

import dev.skep.api.Id;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.net.DataPlane;
import dev.skep.net.PartialSyncException;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** A data plane that records the networks that it receives, and fails on request. */
final class FakeDataPlane implements DataPlane {
  private volatile @Nullable NodeNetworks applied;
  private volatile @Nullable NodeNetworks preloaded;
  private volatile String failure = "";
  private volatile Map<Id, String> rejected = Map.of();
  private volatile Runnable duringNext = () -> {};

  @Override
  public CompletionStage<Drift> reconcile(NodeNetworks desired) {
    if (!failure.isEmpty()) {
      return CompletableFuture.failedFuture(new IllegalStateException(failure));
    }
    Runnable action = duringNext;
    duringNext = () -> {};
    action.run();
    applied = desired;
    if (!rejected.isEmpty()) {
      return CompletableFuture.failedFuture(
          new PartialSyncException(
              rejected.values().iterator().next(), rejected, new IOException()));
    }
    return CompletableFuture.completedFuture(new Drift(0, 0, 0));
  }

  @Override
  public void restore(NodeNetworks cached) {
    preloaded = cached;
  }

  /**
   * Returns the cached networks that were loaded to serve DNS before the first reconciliation, or
   * empty if none were loaded.
   */
  Optional<NodeNetworks> preloaded() {
    return Optional.ofNullable(preloaded);
  }

  /**
   * Returns the networks that a real data plane would have applied, or empty before the first
   * reconciliation.
   */
  Optional<NodeNetworks> applied() {
    return Optional.ofNullable(applied);
  }

  /** Runs an action while the next reconciliation is in progress. */
  void duringNextReconciliation(Runnable action) {
    duringNext = action;
  }

  /** Causes subsequent reconciliations to reject the given networks with the given reasons. */
  void reject(Map<Id, String> networks) {
    rejected = networks;
  }

  /**
   * Makes every reconciliation fail with the given reason. An empty string restores normal
   * behavior.
   */
  void fail(String reason) {
    failure = reason;
  }

  @Override
  public void close() {}
}

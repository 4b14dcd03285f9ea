package dev.skep.server.cluster.membership.manager;

import dev.skep.api.state.ClusterState;
import dev.skep.api.store.StoreException;
import dev.skep.api.util.Futures;
import dev.skep.server.cluster.membership.LifecycleException;
import java.util.function.Supplier;

/**
 * Indicates whether a manager has loaded the cluster state. At startup, a manager's state is stale
 * or empty, and it cannot apply its Raft log until it receives the commit index from the leader. It
 * therefore requests {@link dev.skep.api.store.Store#latest the latest state}. Until that request
 * succeeds, the manager does not serve cluster queries or agent sessions and does not report itself
 * as the leader.
 */
enum Readiness {
  /** The manager is applying or fetching its Raft log, or an election is in progress. */
  LOADING,
  /** Too few managers are reachable to determine which entries are committed. */
  NO_QUORUM,
  /** The manager has loaded the cluster state. This state is final. */
  READY;

  /** Returns the readiness after the latest state has been read. */
  static Readiness of(ClusterState latest) {
    // A cluster that is still being bootstrapped has a Raft log but no cluster object yet.
    return latest.cluster().isPresent() ? READY : LOADING;
  }

  /** Returns the readiness after a failed attempt to read the latest state. */
  static Readiness fromFailure(Throwable reason) {
    return switch (Futures.unwrap(reason)) {
      case StoreException.SlowQuorum _ -> LOADING;
      case StoreException.NoQuorum _ -> NO_QUORUM;
      default -> LOADING;
    };
  }

  /**
   * Throws an exception unless the cluster state is loaded.
   *
   * @param noQuorumError supplies the exception for a missing quorum
   * @throws LifecycleException {@link LifecycleException#loading} if the state is still loading
   * @throws StoreException.NoQuorum if the state cannot be loaded because there is no quorum
   */
  void check(Supplier<StoreException.NoQuorum> noQuorumError) {
    switch (this) {
      case LOADING -> throw LifecycleException.loading();
      case NO_QUORUM -> throw noQuorumError.get();
      case READY -> {
        // The state is loaded, so the request can proceed.
      }
    }
  }
}

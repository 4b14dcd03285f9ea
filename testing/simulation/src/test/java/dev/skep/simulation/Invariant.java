package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.SavedSnapshot;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Transaction;
import dev.skep.api.store.CommitResult;
import dev.skep.api.wire.agent.AssignedVolume;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * A property that must hold regardless of the injected faults. An implementation overrides the
 * callbacks that it needs and throws an {@link InvariantViolation} if the property does not hold.
 * Register new implementations in {@link Invariants}.
 */
interface Invariant {
  /**
   * Checks a commit. A seed produces thousands of commits, so implementations should inspect only
   * the changes and not the whole state.
   */
  default void check(Commit commit) {}

  /** Called when a controller driver submits a transaction for the first time. */
  default void onPlanned(SimManager manager, Transaction transaction) {}

  /** Called when a transaction is written to the Raft log. */
  default void onWritten(Transaction transaction) {}

  /**
   * Called when a host renews the lease of a singleton task.
   *
   * @param requestedAt the time of the lease request on the simulation's reference clock, in
   *     milliseconds
   */
  default void onLeaseRenewed(Id task, long requestedAt) {}

  /** Called when a node has pulled the image that an update requested. */
  default void onImagePulled(Id request, Id node) {}

  /** Called when an agent receives the instructions for its volumes. */
  default void onVolumesAssigned(SimHost host, List<AssignedVolume> volumes) {}

  /** Called when a user deletes a volume on a host, for example with a prune. */
  default void onVolumeDeleted(SimHost host, SimVolume volume) {}

  /** Called when a host's volume has gone back to an earlier image of its disk. */
  default void onVolumeRewound(SimHost host, SimVolume volume) {}

  /** Called when a backup begins to save a version of a volume's files. */
  default void onSnapshotRead(SavedSnapshot snapshot, SimVolume.Content files) {}

  /** Called when a container starts, before its first write to a volume. */
  default void onVolumeOpened(SimVolume volume) {}

  /**
   * Called when the cluster continues from a backup, without a commit that leads to that state.
   *
   * @param lost the last committed state
   */
  default void onClusterRestored(ClusterState lost, ClusterState restored) {}

  /** Called when the running containers or the state of a node may have changed. */
  default void checkContainers(ClusterState state, List<SimHost> hosts) {}

  /**
   * Called every few seconds to check that a stable leader makes progress in time.
   *
   * @param stableMillis how long the current leader has been continuously able to commit, in
   *     milliseconds
   */
  default void checkProgress(SimWorld world, long stableMillis) {}

  /** Checks an entire state, in contrast to {@link #check}, which inspects only the changes. */
  default void checkState(ClusterState state) {}

  /**
   * Reports everything that has not converged after fault injection has stopped. See {@link
   * ConvergenceCheck}.
   */
  default void checkConvergence(SimWorld world, Consumer<String> problem) {}

  /**
   * A commit and its context.
   *
   * @param before the state before the commit
   * @param committed the result of the commit
   * @param planned the originating plan, or empty if the commit did not come from a controller
   *     driver
   * @param decidedOn the state on which the plan or the admission was based, or else {@code before}
   */
  record Commit(
      ClusterState before,
      CommitResult committed,
      Optional<PlannedTransaction> planned,
      ClusterState decidedOn) {
    ClusterState after() {
      return committed.state();
    }
  }

  /**
   * A transaction submitted by a controller driver.
   *
   * @param manager the name of the manager that runs the driver
   * @param baseState the state on which the plan was based
   */
  record PlannedTransaction(String manager, Transaction transaction, ClusterState baseState) {}
}

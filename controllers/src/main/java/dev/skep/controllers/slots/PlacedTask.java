package dev.skep.controllers.slots;

import dev.skep.api.Id;
import dev.skep.api.model.HostPathUse;
import dev.skep.api.model.LifecycleHook;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.Order;
import dev.skep.api.model.Task;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.HostPathPins;
import dev.skep.api.state.OneTimeWork;
import dev.skep.api.value.TaskState;
import dev.skep.api.volume.Switchovers;
import dev.skep.controllers.placement.AddressHandover;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A task and its assigned node.
 *
 * @param task the task
 * @param node the task's node; empty if the task is unassigned or its node left the cluster
 * @param outlastsDrain whether the task keeps running on its drained node until an eviction has
 *     replaced it. This applies to the running tasks of replicated {@code start-first} services
 *     that pin no volume, and to those with a {@link DisruptionBudget}.
 * @param awaitsHandover whether the task keeps running on its drained node until the switchover of
 *     its volumes stops it, or is a proxy that keeps running until the node's floating addresses
 *     have moved
 * @param volume the binding that confines the task; empty if there is none, or if the task is
 *     unassigned or has terminated
 * @param hostPath the use of a host path that confines the task to its present node; empty if there
 *     is none, or if the task is unassigned or has terminated
 * @param finishesFirst whether the task performs {@linkplain OneTimeWork one-time work} that may
 *     have begun on a node that is not lost. Only the restart controller evicts it, after the drain
 *     timeout.
 */
public record PlacedTask(
    Task task,
    Optional<Node> node,
    boolean outlastsDrain,
    boolean awaitsHandover,
    Optional<VolumeStatus> volume,
    Optional<HostPathUse> hostPath,
    boolean finishesFirst) {

  /** Returns the task together with its node in the given state. */
  public static PlacedTask of(Task task, ClusterState state) {
    Optional<Node> node = Optional.ofNullable(task.node()).flatMap(state::node);
    boolean runsOnDrainedNode =
        node.isPresent()
            && node.get().isDrained()
            && !node.get().isDown()
            && task.state() == TaskState.RUNNING;
    Optional<VolumeStatus> volume = VolumeStatus.of(task, state);
    Optional<HostPathUse> hostPath =
        task.occupiesNode()
            ? HostPathPins.find(state, task).filter(pin -> pin.node().equals(task.node()))
            : Optional.empty();
    // The replacement of a pinned task cannot start on another node.
    boolean outlastsDrain =
        runsOnDrainedNode && volume.isEmpty() && hostPath.isEmpty() && startsFirst(task, state);
    boolean finishesFirst =
        task.shouldRun()
            && task.desired() != TaskState.READY
            && task.occupiesNode()
            && node.filter(found -> !found.isDown()).isPresent()
            && volume
                .map(status -> status.volume().node())
                .filter(bound -> !bound.equals(task.node()))
                .isEmpty()
            && OneTimeWork.isPerformedBy(state, task.service());
    boolean awaitsHandover =
        (runsOnDrainedNode && Switchovers.keepsRunning(state, task, node.get()))
            || (node.isPresent() && AddressHandover.keepsRunning(state, task, node.get()));
    // A shutdown cannot wait, and an operation on a volume has already claimed the budget.
    outlastsDrain |=
        runsOnDrainedNode
            && !node.get().isShuttingDown()
            && !awaitsHandover
            && volume.filter(VolumeStatus::displaced).isEmpty()
            && DisruptionBudget.covers(state, task.service());
    return new PlacedTask(
        task,
        node,
        outlastsDrain && !finishesFirst,
        awaitsHandover,
        volume,
        hostPath,
        finishesFirst);
  }

  /** Returns how long hooks can delay the stop signal of a task that is stopping, or else zero. */
  public static Duration preStopTimeout(Task task, ClusterState state) {
    return task.shouldRun() || !task.occupiesNode() || of(task, state).isOnLostNode()
        ? Duration.ZERO
        : state
            .serviceRevision(task.revision())
            .map(it -> LifecycleHook.totalTimeout(it.spec().task().container().preStop()))
            .orElse(Duration.ZERO);
  }

  private static boolean startsFirst(Task task, ClusterState state) {
    Id service = task.service();
    @Nullable UpdateStatus update = state.service(service).map(Service::update).orElse(null);
    return state
        .spec(service)
        .filter(spec -> spec.replicas().isPresent())
        .filter(
            spec -> EffectivePolicy.of(spec, update, Stream.of(task)).order() == Order.START_FIRST)
        .isPresent();
  }

  /**
   * Returns whether the task will never run again: it has terminated, or it was stopped before it
   * was assigned to a node.
   */
  public boolean hasTerminated() {
    return task.state().isTerminal() || (task.node() == null && !task.shouldRun());
  }

  /** Returns whether the task is on a node that is down or has left the cluster. */
  public boolean isOnLostNode() {
    return task.node() != null && node.map(n -> n.status().state() == Node.State.DOWN).orElse(true);
  }

  /** Returns whether the task is on a node that is drained or shutting down. */
  public boolean isOnDrainedNode() {
    return node.filter(Node::isDrained).isPresent();
  }

  /** Returns whether the task has to stop because its host shuts down. */
  public boolean isStoppedByShutdown() {
    return !task.state().isTerminal() && node.filter(Node::isShuttingDown).isPresent();
  }

  /**
   * Returns whether the task ends only because of its host or engine: they stopped, or are about
   * to.
   */
  public boolean isInterrupted() {
    return task.state().isTerminal()
        ? task.status().cause() == Task.StatusCause.INTERRUPTED
        : isStoppedByShutdown() || isOnLostNode();
  }

  /** Returns whether the task occupies a node to which a volume or a bind mount pins it. */
  public boolean isOnVolumeNode() {
    return node.isPresent()
        && volume
            .map(status -> node.get().id().equals(status.volume().node()))
            .orElse(hostPath.isPresent());
  }

  /** Returns whether the task's volume is being moved, is held, or is bound to another node. */
  public boolean isDisplaced() {
    return volume.filter(VolumeStatus::displaced).isPresent();
  }

  /**
   * Returns whether the task is kept although its node is down, because a replacement could not run
   * anywhere else.
   */
  public boolean waitsForVolumeNode() {
    return isOnVolumeNode() && isOnLostNode() && task.shouldRun() && !needsReplacement();
  }

  /** Returns whether the task's container might be running, according to the cluster state. */
  public boolean mayBeRunning() {
    return task.node() != null && !hasTerminated() && !isOnLostNode();
  }

  /**
   * Returns whether the task must not be deleted yet, because its container might be running, or
   * might reappear with its addresses or its pinned volume when its node reconnects.
   */
  public boolean mustBeKept() {
    return mayBeRunning() || (task.holdsAddresses() && node.isPresent()) || isOnVolumeNode();
  }

  /**
   * Returns whether the task is desired but has terminated, is on a lost node to which it is not
   * pinned, is on a drained node and must stop immediately, or must follow its volume. A task that
   * {@link #finishesFirst} needs none yet.
   */
  public boolean needsReplacement() {
    return task.shouldRun()
        && !finishesFirst
        && (task.state().isTerminal()
            || canLeaveLostNode()
            || (mustStopForDrain() && !awaitsHandover)
            || isDisplaced());
  }

  private boolean canLeaveLostNode() {
    return isOnLostNode() && !isOnVolumeNode();
  }

  private boolean mustStopForDrain() {
    return isOnDrainedNode() && !outlastsDrain;
  }

  /**
   * Returns whether the task is marked for removal, in which case it no longer occupies its slot.
   */
  public boolean isMarkedForRemoval() {
    return task.desired() == TaskState.REMOVE;
  }
}

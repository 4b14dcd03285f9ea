package dev.skep.controllers.slots;

import dev.skep.api.model.HostPathUse;
import dev.skep.api.model.LifecycleHook;
import dev.skep.api.model.Node;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.HostPathPins;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.disruption.StopCause;
import dev.skep.controllers.disruption.StopDecision;
import dev.skep.controllers.disruption.StopRules;
import dev.skep.controllers.disruption.VolumeStatus;
import java.time.Duration;
import java.util.Optional;

/**
 * A task and its assigned node.
 *
 * @param task the task
 * @param node the task's node; empty if the task is unassigned or its node left the cluster
 * @param volume the binding that confines the task; empty if there is none, or if the task is
 *     unassigned or has terminated
 * @param hostPath the use of a host path that confines the task to its present node; empty if there
 *     is none, or if the task is unassigned or has terminated
 * @param stop when the task stops because its node is drained or shuts down, or because its volume
 *     displaces it; empty if it can stay
 */
public record PlacedTask(
    Task task,
    Optional<Node> node,
    Optional<VolumeStatus> volume,
    Optional<HostPathUse> hostPath,
    Optional<StopDecision> stop) {

  /** Returns the task together with its node in the given state. */
  public static PlacedTask of(Task task, ClusterState state) {
    Optional<Node> node = Optional.ofNullable(task.node()).flatMap(state::node);
    Optional<VolumeStatus> volume = VolumeStatus.of(task, state);
    Optional<HostPathUse> hostPath =
        task.occupiesNode()
            ? HostPathPins.find(state, task).filter(pin -> pin.node().equals(task.node()))
            : Optional.empty();
    Optional<StopDecision> stop =
        node.flatMap(it -> StopCause.of(it, volume)).map(it -> StopRules.decide(state, it, task));
    return new PlacedTask(task, node, volume, hostPath, stop);
  }

  /** Returns why the task has to leave its node, if it does. */
  public StopCause stopCause() {
    return node.flatMap(it -> StopCause.of(it, volume)).orElseGet(StopCause.Misplacement::new);
  }

  /**
   * Returns whether the task runs on its drained node until it has a replacement or its budget has
   * room.
   */
  public boolean outlastsDrain() {
    return stop.filter(it ->
            it instanceof StopDecision.AfterReplacement || it instanceof StopDecision.WithinBudget)
        .isPresent();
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
   * pinned, or must stop immediately.
   */
  public boolean needsReplacement() {
    return isDead()
        || (task.shouldRun() && stop.filter(StopDecision.Now.class::isInstance).isPresent());
  }

  /**
   * Returns whether the task is desired but has terminated, or is on a lost node that it can leave.
   */
  public boolean isDead() {
    return task.shouldRun() && (task.state().isTerminal() || (isOnLostNode() && !isOnVolumeNode()));
  }

  /**
   * Returns whether the task is marked for removal, in which case it no longer occupies its slot.
   */
  public boolean isMarkedForRemoval() {
    return task.desired() == TaskState.REMOVE;
  }
}

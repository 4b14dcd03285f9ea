package dev.skep.controllers.slots;

import dev.skep.api.model.Node;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.TaskState;
import java.util.Optional;

/**
 * A task and its assigned node.
 *
 * @param task the task
 * @param node the task's node; empty if the task is unassigned or its node left the cluster
 */
public record PlacedTask(Task task, Optional<Node> node) {

  /** Returns the task together with its node in the given state. */
  public static PlacedTask of(Task task, ClusterState state) {
    return new PlacedTask(task, Optional.ofNullable(task.node()).flatMap(state::node));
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

  /** Returns whether the task is on a drained node. */
  public boolean isOnDrainedNode() {
    return node.map(n -> n.availability() == Node.Availability.DRAIN).orElse(false);
  }

  /** Returns whether the task's container might be running, according to the cluster state. */
  public boolean mayBeRunning() {
    return task.node() != null && !hasTerminated() && !isOnLostNode();
  }

  /**
   * Returns whether the task must not be deleted yet, because its container might be running, or
   * might reappear with its addresses when its node reconnects.
   */
  public boolean mustBeKept() {
    return mayBeRunning() || (task.holdsAddresses() && node.isPresent());
  }

  /** Returns whether the task is desired but has terminated, or is on a lost or drained node. */
  public boolean needsReplacement() {
    return task.shouldRun() && (task.state().isTerminal() || isOnLostNode() || isOnDrainedNode());
  }

  /**
   * Returns whether the task is marked for removal, in which case it no longer occupies its slot.
   */
  public boolean isMarkedForRemoval() {
    return task.desired() == TaskState.REMOVE;
  }
}

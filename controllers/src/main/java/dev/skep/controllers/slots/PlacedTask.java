package dev.skep.controllers.slots;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.Order;
import dev.skep.api.model.Task;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.TaskState;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A task and its assigned node.
 *
 * @param task the task
 * @param node the task's node; empty if the task is unassigned or its node left the cluster
 * @param outlastsDrain whether the task keeps running on its drained node until an eviction has
 *     replaced it. This applies to the running tasks of replicated {@code start-first} services
 *     that pin no volume.
 */
public record PlacedTask(Task task, Optional<Node> node, boolean outlastsDrain) {

  /** Returns the task together with its node in the given state. */
  public static PlacedTask of(Task task, ClusterState state) {
    Optional<Node> node = Optional.ofNullable(task.node()).flatMap(state::node);
    boolean runsOnDrainedNode =
        node.isPresent()
            && node.get().availability() == Node.Availability.DRAIN
            && !node.get().isDown()
            && task.state() == TaskState.RUNNING;
    return new PlacedTask(task, node, runsOnDrainedNode && startsFirst(task.service(), state));
  }

  private static boolean startsFirst(Id service, ClusterState state) {
    @Nullable UpdateStatus update = state.service(service).map(Service::update).orElse(null);
    return state
        .spec(service)
        .filter(spec -> spec.replicas().isPresent() && !VolumeUse.pinsVolumes(spec))
        .filter(spec -> spec.policyFor(update).order() == Order.START_FIRST)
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

  /**
   * Returns whether the task is desired but has terminated, is on a lost node, or is on a drained
   * node and must stop immediately.
   */
  public boolean needsReplacement() {
    return task.shouldRun() && (task.state().isTerminal() || isOnLostNode() || mustStopForDrain());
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

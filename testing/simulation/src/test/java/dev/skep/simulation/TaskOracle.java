package dev.skep.simulation;

import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.Order;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.HostPathPins;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.TaskState;
import dev.skep.api.volume.Standbys;
import dev.skep.api.volume.VolumeBinding;
import dev.skep.api.volume.VolumeRecovery;
import java.util.Objects;
import java.util.Optional;

/**
 * Describes a task's situation from the stored objects alone. A check that asked the controllers'
 * own rules would excuse the bugs in them.
 */
public final class TaskOracle {
  private TaskOracle() {}

  private static Optional<Node> nodeOf(ClusterState state, Task task) {
    return Optional.ofNullable(task.node()).flatMap(state::node);
  }

  private static boolean isLost(ClusterState state, Task task) {
    return task.node() != null && nodeOf(state, task).filter(node -> !node.isDown()).isEmpty();
  }

  /** Returns whether a task is on a node that is drained or shuts down. */
  public static boolean isDrained(ClusterState state, Task task) {
    return nodeOf(state, task).filter(Node::isDrained).isPresent();
  }

  static boolean isShuttingDown(ClusterState state, Task task) {
    return nodeOf(state, task).filter(Node::isShuttingDown).isPresent();
  }

  static boolean mayBeRunning(ClusterState state, Task task) {
    return task.occupiesNode() && !isLost(state, task);
  }

  /** Returns whether a task must stop because of what has happened to one of its volumes. */
  static boolean isDisplaced(ClusterState state, Task task) {
    return task.occupiesNode()
        && VolumeUse.of(state, task).stream()
            .filter(VolumeUse::followsBinding)
            .flatMap(use -> state.volumeByName(use.name()).stream())
            .filter(volume -> volume.node() != null || volume.isHeld())
            .anyMatch(volume ->
                volume.blocksTasks()
                    || !Objects.equals(volume.node(), task.node())
                    || VolumeBinding.isOutdated(volume)
                    || VolumeRecovery.isRewound(state, volume)
                    || (volume.hasLostBoundCopy() && task.state() != TaskState.RUNNING));
  }

  /** Returns whether a volume or a bind mount ties a task to its present node. */
  static boolean isPinned(ClusterState state, Task task) {
    return VolumeInvariant.isPinnedToItsNode(task, state)
        || HostPathPins.find(state, task).filter(it -> it.node().equals(task.node())).isPresent();
  }

  /**
   * Returns whether a task may keep running on a drained node: it is replaced first, or awaits its
   * budget, a switchover, or the move of a floating address.
   */
  static boolean mayOutlastDrain(ClusterState state, Task task) {
    if (!isDrained(state, task) || isLost(state, task) || task.state() != TaskState.RUNNING) {
      return false;
    }
    Service service = state.service(task.service()).orElseThrow();
    ServiceSpec spec = state.spec(service.id()).orElseThrow();
    boolean startsFirst =
        spec.replicas().isPresent()
            && spec.policyFor(service.update()).order() == Order.START_FIRST
            && !isPinned(state, task);
    boolean mayHaveBudget =
        spec.disruption() != null
            || (spec.replicas().orElse(0) > 1 && VolumeUse.hasExclusiveVolumes(spec));
    boolean hasStandby =
        VolumeUse.bindings(state, task).stream()
            .anyMatch(volume -> Standbys.groupOf(state, volume.name()).isPresent());
    return startsFirst
        || ((mayHaveBudget || hasStandby) && !isShuttingDown(state, task))
        || (RouteInvariant.isProxy(service) && state.floatingAddresses().findAny().isPresent());
  }

  /** Returns whether a desired task has ended, or cannot continue where it is. */
  static boolean mustBeReplaced(ClusterState state, Task task) {
    return isDead(state, task)
        || isDisplaced(state, task)
        || (isDrained(state, task) && !mayOutlastDrain(state, task));
  }

  /** Returns whether a task has ended, or is on a lost node that it can leave. */
  public static boolean isDead(ClusterState state, Task task) {
    return task.state().isTerminal() || (isLost(state, task) && !isPinned(state, task));
  }
}

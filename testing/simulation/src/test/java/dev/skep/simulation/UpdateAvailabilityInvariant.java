package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.Order;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.HostPathPins;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.slots.SingletonFence;
import dev.skep.controllers.slots.SlotId;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Checks how updates, evictions and drains reduce the availability of a replicated service:
 *
 * <ul>
 *   <li>With {@code start-first}, no running task is stopped before its replacement is running.
 *   <li>An update never has more tasks down than its parallelism allows. This includes the tasks
 *       that an earlier, interrupted update stopped.
 *   <li>An update stops no running task if no node satisfies the new constraints.
 *   <li>An update keeps a task only if its node satisfies the new constraints.
 * </ul>
 */
final class UpdateAvailabilityInvariant implements Invariant {
  /** The slots whose running task an update stopped, and in which no task has started since. */
  private final Set<SlotId> down = new HashSet<>();

  @Override
  public void check(Commit commit) {
    for (Change change : commit.committed().changes()) {
      if (change instanceof Change.Updated(Task before, Task after)) {
        if (after.wasAttempted() && !before.wasAttempted()) {
          down.remove(SlotId.of(after));
        }
        if (!before.revision().equals(after.revision())) {
          checkKept(after, commit.after());
        }
        if (before.shouldRun() && after.desired() == TaskState.SHUTDOWN) {
          commit.planned().ifPresent(plan -> onStopped(after, plan.baseState(), commit.after()));
        }
      }
    }
    down.removeIf(slot -> desiredTasks(slot, commit.after()).findAny().isEmpty());
  }

  private static void checkKept(Task task, ClusterState state) {
    if (nodeOf(task, state).filter(node -> satisfies(node, specOf(task, state))).isEmpty()) {
      throw new InvariantViolation(
          "an update keeps only tasks that satisfy the new constraints",
          TraceFormatter.describe(task));
    }
  }

  private void onStopped(Task task, ClusterState planned, ClusterState after) {
    SlotId slot = SlotId.of(task);
    ServiceSpec spec = planned.spec(task.service()).orElseThrow();
    if (spec.replicas().isEmpty()
        || !isServing(task.id(), planned)
        // A scale-down in the same commit removes the task together with its replacement.
        || after.task(task.id()).filter(now -> now.desired() == TaskState.REMOVE).isPresent()
        || TaskOracle.isDisplaced(planned, task)
        // A shutdown waits only for a limited time.
        || TaskOracle.isShuttingDown(planned, task)
        || desiredTasks(slot, after).anyMatch(other -> isServing(other.id(), planned))) {
      return;
    }
    Service service = planned.service(task.service()).orElseThrow();
    if (startsFirst(spec, service)
        && !lacksRoom(slot, spec, planned)
        && VolumeInvariant.pinnedMount(task, planned).isEmpty()
        && HostPathPins.keptPaths(planned, task).isEmpty()
        && desiredTasks(slot, planned)
            .allMatch(other -> startsFirst(specOf(other, planned), service))) {
      throw new InvariantViolation(
          "with start-first, no task stops before its replacement runs",
          TraceFormatter.describe(task));
    }
    boolean updated =
        !specOf(task, planned).hasSameTaskConfig(spec)
            && nodeOf(task, planned).filter(Node::evictsTasks).isEmpty()
            && after.task(task.id()).map(Task::eviction).isEmpty()
            && !mayHaveLostLease(task, planned)
            && desiredTasks(slot, after).anyMatch(next -> planned.task(next.id()).isEmpty());
    if (updated) {
      onStoppedByUpdate(task, service, spec, planned);
    }
  }

  /** An order that skep has chosen gives way if the scheduler finds no room for both tasks. */
  private static boolean lacksRoom(SlotId slot, ServiceSpec spec, ClusterState state) {
    return spec.defaulted().updateOrder()
        && desiredTasks(slot, state)
            .anyMatch(it -> it.node() == null && state.waitReason(it.id()).isPresent());
  }

  /** A restart of skepd that outlasts the lease kills a singleton, whatever an update does. */
  private static boolean mayHaveLostLease(Task task, ClusterState state) {
    return SingletonFence.mayHoldLease(state, task)
        && nodeOf(task, state)
            .filter(it -> it.status().hasDeparture(Node.Departure.Kind.RESTART))
            .isPresent();
  }

  private void onStoppedByUpdate(
      Task task, Service service, ServiceSpec spec, ClusterState planned) {
    if (planned.nodes().noneMatch(node -> satisfies(node, spec))) {
      throw new InvariantViolation(
          "an update stops no task if no node satisfies its constraints",
          TraceFormatter.describe(task));
    }
    down.add(SlotId.of(task));
    int parallelism = spec.policyFor(service.update()).parallelism();
    long count =
        down.stream()
            .filter(slot -> slot.service().equals(service.id()))
            .filter(slot -> !isStranded(slot, spec, planned))
            .filter(slot ->
                desiredTasks(slot, planned)
                    .noneMatch(it -> BudgetOracle.awaitsVolume(planned, it.id())))
            .count();
    if (parallelism > 0 && count > parallelism) {
      throw new InvariantViolation(
          "an update never has more tasks down than its parallelism allows",
          "%s is one of %s stopped tasks; the parallelism is %s"
              .formatted(TraceFormatter.describe(task), count, parallelism));
    }
  }

  /**
   * Returns whether a slot of an earlier update waits for the node of its volume, which is drained
   * or down. No revision could run there, so the slot does not hold up this update.
   */
  private static boolean isStranded(SlotId slot, ServiceSpec spec, ClusterState state) {
    return desiredTasks(slot, state)
        .filter(task -> task.node() == null && !specOf(task, state).hasSameTaskConfig(spec))
        .flatMap(task -> VolumeUse.of(state, task).stream())
        .flatMap(
            use -> state.volumeByName(use.name()).map(Volume::node).flatMap(state::node).stream())
        .anyMatch(Node::evictsTasks);
  }

  /** Returns whether the spec starts replacements first and always allows a replacement. */
  private static boolean startsFirst(ServiceSpec spec, Service service) {
    RestartPolicy restart = spec.restart();
    return spec.policyFor(service.update()).order() == Order.START_FIRST
        && !VolumeUse.hasExclusiveVolumes(spec)
        && !AcknowledgedWriteInvariant.hasOwnFiles(spec)
        && restart.condition() == RestartPolicy.Condition.ANY
        && restart.maxAttempts() == 0;
  }

  private static boolean isServing(Id task, ClusterState state) {
    return state
        .task(task)
        .filter(Task::isServing)
        .flatMap(found -> nodeOf(found, state))
        .filter(node -> !node.isDown())
        .isPresent();
  }

  private static boolean satisfies(Node node, ServiceSpec spec) {
    return PlacementOracle.allows(spec, node);
  }

  private static Stream<Task> desiredTasks(SlotId slot, ClusterState state) {
    return state.tasksInSlot(slot.service(), slot.key()).filter(Task::shouldRun);
  }

  private static Optional<Node> nodeOf(Task task, ClusterState state) {
    return Optional.ofNullable(task.node()).flatMap(state::node);
  }

  private static ServiceSpec specOf(Task task, ClusterState state) {
    return state.serviceRevision(task.revision()).orElseThrow().spec();
  }
}

package dev.skep.api.state;

import dev.skep.api.Id;
import dev.skep.api.model.Access;
import dev.skep.api.model.Quota;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.index.ObjectUsage;
import dev.skep.api.state.index.Usage;
import dev.skep.api.state.index.Usage.Measure;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.TaskState;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Measures the tasks that exist. They can use more than {@link ObjectUsage} charges for the current
 * specs, because a task counts until it has stopped. Tasks on lost nodes do not count, so that a
 * quota never delays a failover.
 */
public final class QuotaUsage {
  /** The amounts that a task uses and a quota limits. */
  public static final List<Measure> MEASURES =
      List.of(Measure.TASKS, Measure.NANO_CPUS, Measure.MEMORY_BYTES);

  private QuotaUsage() {}

  /** Returns a quota's limit on one of the {@link #MEASURES}, or 0 if there is none. */
  public static long limit(Quota quota, Measure measure) {
    return switch (measure) {
      case TASKS -> quota.tasks();
      case NANO_CPUS -> quota.nanoCpus();
      case MEMORY_BYTES -> quota.memoryBytes();
      default -> throw new IllegalArgumentException("tasks do not use " + measure);
    };
  }

  /**
   * Returns the tasks of a deployer's stacks that occupy a node, including those of removed stacks.
   */
  public static List<Task> assignedTasks(ClusterState state, Access deployer) {
    return servicesOf(state, deployer)
        .flatMap(service -> state.tasksOfService(service.id()))
        .filter(task -> occupiesLiveNode(state, task))
        .toList();
  }

  static Stream<Service> servicesOf(ClusterState state, Access deployer) {
    return state.services().filter(service -> deployer.manages(ObjectUsage.stackOf(service)));
  }

  /** Returns whether a task should stop, and its container is still running. */
  public static boolean isStopping(ClusterState state, Task task) {
    return !task.shouldRun()
        && task.state().isAfter(TaskState.READY)
        && occupiesLiveNode(state, task);
  }

  private static boolean occupiesLiveNode(ClusterState state, Task task) {
    return task.occupiesNode()
        && Optional.ofNullable(task.node())
            .flatMap(state::node)
            .filter(node -> !node.isDown())
            .isPresent();
  }

  /** Returns what tasks use according to their own revisions. */
  public static Usage of(ClusterState state, List<Task> tasks) {
    return tasks.stream()
        .collect(Collectors.groupingBy(Task::revision, Collectors.counting()))
        .entrySet()
        .stream()
        .map(group ->
            ObjectUsage.ofReservations(
                state.serviceRevision(group.getKey()).orElseThrow().spec(),
                group.getValue(),
                false))
        .reduce(Usage.NONE, Usage::plus);
  }

  /**
   * Returns what the tasks use that an update of their service has yet to replace, one per slot.
   */
  static Usage ofOutdated(ClusterState state, Service service) {
    ServiceSpec current = state.spec(service.id()).orElseThrow();
    Set<Id> outdated =
        state
            .revisionsOf(service.id())
            .filter(revision -> !revision.spec().hasSameTaskConfig(current))
            .map(ServiceRevision::id)
            .collect(Collectors.toSet());
    Map<SlotKey, Task> bySlot =
        state
            .tasksOfService(service.id())
            .filter(task -> task.shouldRun() && outdated.contains(task.revision()))
            .collect(
                Collectors.toMap(
                    Task::slotKey,
                    task -> task,
                    BinaryOperator.minBy(Comparator.comparingLong(task -> task.meta().version()))));
    return of(state, List.copyOf(bySlot.values()));
  }
}

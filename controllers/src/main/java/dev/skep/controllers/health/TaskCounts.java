package dev.skep.controllers.health;

import dev.skep.api.Id;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.SlotKey;
import dev.skep.controllers.placement.NodeEligibility;
import dev.skep.controllers.slots.RolloutAttempts;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The task counts shown by {@code service ls}. As in Docker Swarm, tasks on a node that is down do
 * not count as running. Neither do paused tasks, and those on a node that is awaited after a
 * restore.
 *
 * @param running the number of running tasks; for a job, only those of the current run
 * @param desired the number of tasks that should be running now
 * @param completed the number of completed tasks in a job's current run
 */
public record TaskCounts(long running, long desired, long completed) {
  /** Counts the tasks of a service. */
  public static TaskCounts of(ClusterState state, Service service) {
    return of(state, service, state.spec(service.id()).orElseThrow());
  }

  static TaskCounts of(ClusterState state, Service service, ServiceSpec spec) {
    Set<Id> runRevisions =
        spec.isJob() ? RolloutAttempts.equivalentRevisions(state, service.id(), spec) : Set.of();
    long running =
        state
            .tasksOfService(service.id())
            .filter(task -> task.isServing() && !isOnDownNode(state, task))
            .filter(task -> !spec.isOneTimeJob() || runRevisions.contains(task.revision()))
            .count();
    return switch (spec.mode()) {
      case Mode.Replicated replicated -> new TaskCounts(running, replicated.replicas(), 0);
      case Mode.Global _ -> new TaskCounts(running, globalSlots(state, service, spec).size(), 0);
      case Mode.ReplicatedJob _ when spec.isTriggeredJob() -> new TaskCounts(running, running, 0);
      case Mode.ReplicatedJob job ->
          new TaskCounts(
              running, job.maxConcurrent(), completed(state, service, runRevisions).size());
      case Mode.GlobalJob _ -> {
        List<SlotKey> completed = completed(state, service, runRevisions);
        Set<SlotKey> remaining = globalSlots(state, service, spec);
        completed.forEach(remaining::remove);
        yield new TaskCounts(running, remaining.size(), completed.size());
      }
    };
  }

  private static List<SlotKey> completed(
      ClusterState state, Service service, Set<Id> runRevisions) {
    return state
        .tasksOfService(service.id())
        .filter(task -> task.isCompletion() && runRevisions.contains(task.revision()))
        .map(Task::slotKey)
        .toList();
  }

  /**
   * Returns the slots of a global service, one for each node that has one of its tasks or is
   * eligible to run one.
   */
  private static Set<SlotKey> globalSlots(ClusterState state, Service service, ServiceSpec spec) {
    NodeEligibility eligibility = NodeEligibility.of(spec);
    Stream<SlotKey> eligible =
        state.nodes().filter(eligibility::canAcceptTask).map(node -> SlotKey.forNode(node.id()));
    Stream<SlotKey> used =
        state
            .tasksOfService(service.id())
            .filter(task -> task.shouldRun() && !state.awaitsNode(task))
            .map(Task::slotKey);
    return Stream.concat(eligible, used).collect(Collectors.toCollection(HashSet::new));
  }

  private static boolean isOnDownNode(ClusterState state, Task task) {
    return state
        .node(task.node() == null ? task.id() : task.node())
        .filter(node -> !node.isDown() && !node.isAwaited())
        .isEmpty();
  }
}

package dev.skep.controllers.health;

import dev.skep.api.Id;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.TaskState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiPredicate;

/**
 * The revisions that the services of a stack run. After an automatic rollback, or while an update
 * is paused, that is not the latest revision.
 *
 * @param whole the number of the revision that all services run, or 0 if there is none
 * @param services the number of services that run each revision, by revision number. A service in
 *     the middle of an update counts for two revisions, and one that was changed manually for none.
 */
public record RunningRevisions(long whole, Map<Long, Integer> services) {
  public RunningRevisions {
    services = Map.copyOf(services);
  }

  /** Compares the tasks of a stack's services with its history. The newest match counts. */
  public static RunningRevisions of(ClusterHealth health, Stack stack) {
    ClusterState state = health.state();
    List<Service> members = health.servicesOf(stack);
    List<Stack.Revision> complete = new ArrayList<>(stack.revisions());
    complete.removeIf(revision -> revision.services().size() != members.size());
    Map<Long, Integer> counts = new HashMap<>();
    for (Service service : members) {
      List<List<Stack.Revision>> matches =
          runningSpecs(state, service).stream().map(spec -> matches(state, stack, spec)).toList();
      matches.forEach(complete::retainAll);
      matches.stream()
          .filter(found -> !found.isEmpty())
          .map(found -> found.getLast().number())
          .distinct()
          .forEach(number -> counts.merge(number, 1, Integer::sum));
    }
    if (complete.isEmpty()) {
      return new RunningRevisions(0, counts);
    }
    long number = complete.getLast().number();
    return new RunningRevisions(number, Map.of(number, members.size()));
  }

  /** Returns the specs of the running tasks, or the current spec if there are none. */
  private static List<ServiceSpec> runningSpecs(ClusterState state, Service service) {
    ServiceSpec live = state.spec(service.id()).orElseThrow();
    List<ServiceSpec> running =
        state
            .tasksOfService(service.id())
            .filter(task -> !live.isJob() && task.shouldRun() && task.state() == TaskState.RUNNING)
            .filter(task -> !state.awaitsNode(task))
            .map(Task::revision)
            .distinct()
            .flatMap(id -> state.serviceRevision(id).stream())
            .map(revision -> revision.spec().hasSameTaskConfig(live) ? live : revision.spec())
            .distinct()
            .toList();
    return running.isEmpty() ? List.of(live) : running;
  }

  /** Returns the revisions that have a spec, or otherwise those that have its task template. */
  private static List<Stack.Revision> matches(ClusterState state, Stack stack, ServiceSpec spec) {
    List<Stack.Revision> equal =
        matches(state, stack, spec, (it, own) -> own.keepAutoscaledReplicas(it).equals(it));
    return equal.isEmpty() ? matches(state, stack, spec, ServiceSpec::hasSameTaskConfig) : equal;
  }

  private static List<Stack.Revision> matches(
      ClusterState state,
      Stack stack,
      ServiceSpec spec,
      BiPredicate<ServiceSpec, ServiceSpec> same) {
    return stack.revisions().stream()
        .filter(revision ->
            Optional.<Id>ofNullable(revision.services().get(spec.name()))
                .flatMap(state::serviceRevision)
                .filter(applied -> same.test(spec, applied.spec().withForceUpdateOf(spec)))
                .isPresent())
        .toList();
  }
}

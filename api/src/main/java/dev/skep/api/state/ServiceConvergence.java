package dev.skep.api.state;

import dev.skep.api.Id;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Task;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.TaskState;
import java.time.Instant;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Determines whether a service has converged, meaning that all tasks required by its current spec
 * have been running for the monitoring period. The update status alone is not sufficient: a new
 * service has none, and an update can complete while newly added replicas are still unscheduled.
 */
final class ServiceConvergence {
  private ServiceConvergence() {}

  static boolean hasConverged(ClusterState state, Service service, Instant now) {
    if (service.hasWatchedUpdate()) {
      return false;
    }
    ServiceSpec spec = state.spec(service.id()).orElseThrow();
    Set<Id> matchingRevisions =
        state
            .revisionsOf(service.id())
            .filter(revision -> revision.spec().hasSameTaskConfig(spec))
            .map(ServiceRevision::id)
            .collect(Collectors.toSet());
    Set<SlotKey> desiredSlots = new HashSet<>();
    Set<SlotKey> convergedSlots = new HashSet<>();
    for (Task task : state.tasksOfService(service.id()).filter(it -> !it.canary()).toList()) {
      if (task.shouldRun() && !state.awaitsNode(task)) {
        desiredSlots.add(task.slotKey());
      }
      if (matchingRevisions.contains(task.revision())
          && (task.state() == TaskState.COMPLETE
              || (isStable(task, spec, now) && !state.awaitsNode(task)))) {
        convergedSlots.add(task.slotKey());
      }
    }
    return switch (spec.mode()) {
      case Mode.Replicated replicated -> convergedSlots.size() >= replicated.replicas();
      case Mode.ReplicatedJob job -> convergedSlots.size() >= job.totalCompletions();
      // For global modes, the set of eligible nodes is inferred from the nodes that have a task.
      case Mode.Global _, Mode.GlobalJob _ ->
          !convergedSlots.isEmpty() && convergedSlots.containsAll(desiredSlots);
    };
  }

  private static boolean isStable(Task task, ServiceSpec spec, Instant now) {
    @Nullable Instant since = task.status().runningSince();
    return !spec.isJob()
        && task.shouldRun()
        && task.state() == TaskState.RUNNING
        && !task.status().awaitsReadiness()
        && since != null
        && !since.plus(spec.update().monitor()).isAfter(now);
  }
}

package dev.skep.controllers.network;

import dev.skep.api.Id;
import dev.skep.api.model.Route;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.agent.ProxyConfig.TaskPort;
import dev.skep.controllers.slots.RolloutAttempts;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Finds the tasks that keep their port while an update changes the port of a route. */
public final class EarlierPorts {
  private EarlierPorts() {}

  /**
   * Returns the tasks that serve a route on another port. It uses the previous spec, because the
   * revision of a task can predate a correction of the port that replaced no task.
   */
  public static List<TaskPort> of(ClusterState state, Id service, Route route) {
    ServiceSpec current = state.spec(service).orElseThrow();
    return state
        .service(service)
        .map(Service::previousRevision)
        .flatMap(state::serviceRevision)
        .map(ServiceRevision::spec)
        .stream()
        .flatMap(previous ->
            previous.routes().stream()
                .filter(old -> old.port() != route.port() && old.forwards())
                .filter(old -> old.name().equals(route.name()))
                .filter(_ -> !previous.hasSameTaskConfig(current))
                .flatMap(old ->
                    tasksWith(state, service, previous)
                        .map(task -> new TaskPort(task, old.port()))))
        .toList();
  }

  private static Stream<Id> tasksWith(ClusterState state, Id service, ServiceSpec spec) {
    Set<Id> revisions = RolloutAttempts.equivalentRevisions(state, service, spec);
    return state
        .tasksOfService(service)
        .filter(task -> revisions.contains(task.revision()))
        .map(Task::id)
        .sorted();
  }
}

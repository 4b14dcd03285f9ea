package dev.skep.server.dockerapi;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.api.Id;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.docker.ListFilters;
import dev.skep.api.wire.docker.TaskResponse;
import dev.skep.api.wire.json.Tree;
import dev.skep.server.ops.view.ObjectViews;
import dev.skep.server.ops.view.Redaction;
import dev.skep.server.ops.view.TaskViews;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Handles the {@code /tasks} endpoints. */
final class TaskHandlers {
  private static final Set<String> FILTERS =
      Set.of("id", "label", "name", "node", "service", "desired-state", "runtime", "_up-to-date");

  private TaskHandlers() {}

  static List<DockerRoute> routes() {
    return List.of(
        DockerRoute.read("/tasks", TaskHandlers::list),
        DockerRoute.read(
            "/tasks/{ref}",
            (state, request) ->
                toResponse(state, task(state, request.ref()), request.reader().redaction())));
  }

  static Task task(ClusterState state, String ref) {
    List<Task> found =
        state.tasks().filter(task -> task.id().toString().startsWith(ref)).limit(2).toList();
    if (found.size() == 1) {
      return found.getFirst();
    }
    throw ObjectLookup.notFound(Kind.TASK, ref);
  }

  private static Tree list(ClusterState state, DockerRequest request) {
    ListFilters filters = request.filters(FILTERS);
    Optional<Set<Id>> services =
        ids(filters, "service", ref -> ObjectLookup.service(state, ref).id());
    Optional<Set<Id>> nodes =
        ids(
            filters,
            "node",
            ref -> ObjectLookup.node(state, request.ops().swarm().resolveSelf(ref)).id());
    TaskViews views = new TaskViews(state);
    Redaction redaction = request.reader().redaction();
    return Tree.of(
        candidates(state, services, nodes)
            .filter(task -> nodes.isEmpty() || nodes.get().contains(task.node()))
            .filter(task -> filters.matchesPrefix("id", task.id().toString()))
            .filter(task -> filters.matchesPrefix("name", name(state, task)))
            .filter(task -> filters.matchesLabels("label", labels(state, task)))
            .filter(task -> filters.matchesExactly("runtime", "container"))
            .filter(task -> filters.matchesExactly("desired-state", task.desired().wireName()))
            // The Docker CLI counts up-to-date tasks, and would take a canary for an updated
            // replica.
            .filter(task ->
                !filters.has("_up-to-date")
                    || filters.matchesExactly(
                        "_up-to-date", String.valueOf(views.isUpToDate(task) && !task.canary())))
            .map(task -> toResponse(state, task, redaction))
            .toList());
  }

  private static Optional<Set<Id>> ids(
      ListFilters filters, String key, Function<String, Id> resolver) {
    return filters.has(key)
        ? Optional.of(filters.values(key).stream().map(resolver).collect(Collectors.toSet()))
        : Optional.empty();
  }

  private static Stream<Task> candidates(
      ClusterState state, Optional<Set<Id>> services, Optional<Set<Id>> nodes) {
    return services
        .map(ids -> ids.stream().flatMap(state::tasksOfService))
        .or(() -> nodes.map(ids -> ids.stream().flatMap(state::tasksOnNode)))
        .orElseGet(state::tasks);
  }

  private static String name(ClusterState state, Task task) {
    return state.service(task.service()).map(it -> task.name(it.meta().name())).orElse("");
  }

  private static Map<String, String> labels(ClusterState state, Task task) {
    return state
        .serviceRevision(task.revision())
        .map(revision -> revision.spec().task().container().labels())
        .orElse(Map.of());
  }

  static Tree toResponse(ClusterState state, Task task, Redaction redaction) {
    return TaskResponse.of(
        state,
        task,
        state
            .serviceRevision(task.revision())
            .map(revision -> jobIteration(state, task.service(), revision.spec()))
            .orElseGet(OptionalLong::empty),
        redaction::of,
        network -> ObjectViews.of(state, network));
  }

  /**
   * Returns the job iteration of a spec, starting at 0, or empty if the service is not a job. Each
   * revision that changes the job's workload starts a new iteration.
   */
  static OptionalLong jobIteration(ClusterState state, Id service, ServiceSpec spec) {
    return spec.isJob()
        ? state
            .revisionsOf(service)
            .filter(revision -> revision.spec().hasSameTaskConfig(spec))
            .mapToLong(revision -> revision.number() - 1)
            .min()
        : OptionalLong.empty();
  }
}

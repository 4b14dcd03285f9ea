package dev.skep.api.state;

import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.HostPathUse;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.value.Strings;
import dev.skep.api.value.TaskState;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Knows where a service last wrote to a host path. The tasks themselves are the record, so it needs
 * no extra write. When a task is deleted, the state machine copies its uses to the service. Below
 * {@link FeatureLevel#HOST_PATHS}, the task {@linkplain #isOnlyRecord is kept} instead.
 */
public final class HostPathHistory {
  /** The first replica has the files that the service had before it was scaled. */
  private static final Comparator<Task> BY_RECENCY =
      Comparator.comparingLong(HostPathHistory::until)
          .thenComparing(Task::slot, Comparator.reverseOrder())
          .thenComparingLong(task -> task.meta().version())
          .thenComparing(Task::id);

  private HostPathHistory() {}

  /** Returns the latest use of a path by a replica of a service, regardless of its durability. */
  public static Optional<HostPathUse> lastUse(ClusterState state, Id service, String path) {
    Optional<HostPathUse> stored =
        state.service(service).stream()
            .flatMap(found -> found.hostPaths().stream())
            .filter(use -> use.path().equals(path))
            .findFirst();
    return writers(state, service, path)
        .max(BY_RECENCY)
        .map(task -> useOf(task, path, state.node(Objects.requireNonNull(task.node()))))
        .filter(use -> stored.filter(it -> it.until() > use.until()).isEmpty())
        .or(() -> stored);
  }

  /** Returns whether deleting a task would make its service forget where its files are. */
  public static boolean isOnlyRecord(ClusterState state, Task task) {
    return state.featureLevel() < FeatureLevel.HOST_PATHS
        && Optional.ofNullable(task.node()).flatMap(state::node).isPresent()
        && state.service(task.service()).filter(Service::isRemoving).isEmpty()
        && HostPathPins.keptPaths(state, task).stream()
            .anyMatch(path ->
                writers(state, task.service(), path)
                    // A task that has not started yet can still be rejected.
                    .filter(it -> it.status().runningSince() != null || it.state().isTerminal())
                    .max(BY_RECENCY)
                    .filter(it -> it.id().equals(task.id()))
                    .isPresent());
  }

  /** Returns the sources of a spec's writable bind mounts. */
  public static List<String> writtenPaths(ServiceSpec spec) {
    List<Mount> mounts = spec.task().container().mounts();
    return mounts.isEmpty()
        ? List.of()
        : mounts.stream()
            .filter(mount -> mount.type() == Mount.Type.BIND && !mount.readOnly())
            .map(mount -> Strings.normalizePath(mount.source()))
            .distinct()
            .toList();
  }

  /** Copies the uses of a task that has been deleted to its service. */
  static void afterDeletion(StateDraft draft, Task task) {
    if (draft.featureLevel() < FeatureLevel.HOST_PATHS || !mayHaveWritten(task)) {
      return;
    }
    List<String> paths = writtenPaths(draft.specOf(task.revision()));
    Optional<Service> service = draft.findService(task.service());
    if (paths.isEmpty() || service.isEmpty()) {
      return;
    }
    Task ended = task.shouldRun() ? task.withAbandonedInRevision(draft.revision().value()) : task;
    Optional<Node> node = draft.findNode(Objects.requireNonNull(task.node()));
    Map<String, HostPathUse> uses = new HashMap<>();
    service.get().hostPaths().forEach(use -> uses.put(use.path(), use));
    paths.forEach(path -> uses.merge(path, useOf(ended, path, node), HostPathHistory::later));
    List<HostPathUse> retained =
        uses.values().stream()
            .sorted(
                Comparator.comparing(HostPathUse::until, Comparator.reverseOrder())
                    .thenComparing(HostPathUse::path))
            .limit(HostPathUse.MAX_PER_SERVICE)
            .toList();
    if (!retained.equals(service.get().hostPaths())) {
      draft.replace(service.get(), service.get().withHostPaths(retained));
    }
  }

  private static HostPathUse later(HostPathUse stored, HostPathUse added) {
    return added.until() > stored.until() ? added : stored;
  }

  private static Stream<Task> writers(ClusterState state, Id service, String path) {
    return state
        .tasksOfService(service)
        .filter(HostPathHistory::mayHaveWritten)
        .filter(task ->
            state
                .serviceRevision(task.revision())
                .filter(revision -> writtenPaths(revision.spec()).contains(path))
                .isPresent());
  }

  /** A node that was disconnected can run and stop a task without reporting its start. */
  private static boolean mayHaveWritten(Task task) {
    boolean neverStarted =
        task.state() == TaskState.REJECTED && task.status().runningSince() == null;
    return task.node() != null && task.slotNode() == null && !task.canary() && !neverStarted;
  }

  private static long until(Task task) {
    return task.shouldRun() && task.abandonedInRevision() == 0
        ? Long.MAX_VALUE
        : task.abandonedInRevision();
  }

  private static HostPathUse useOf(Task task, String path, Optional<Node> node) {
    Id id = Objects.requireNonNull(task.node());
    return new HostPathUse(
        path,
        id,
        node.map(found -> found.meta().name()).orElseGet(id::toString),
        task.meta().version(),
        until(task),
        node.filter(found -> HostPathFindings.on(found, path).isShared()).isPresent());
  }
}

package dev.skep.api.state;

import dev.skep.api.Id;
import dev.skep.api.model.HostPathUse;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.value.Strings;
import java.util.List;
import java.util.Optional;

/**
 * Defines which tasks a bind mount pins. A service with a single replica stays on the node on which
 * it {@linkplain HostPathHistory last used} a host path with {@linkplain TaskData kept data}.
 * Several replicas use each node's files, and the output of a job does not count.
 */
public final class HostPathPins {
  private HostPathPins() {}

  /** Returns whether a spec is that of a service with at most one replica. */
  public static boolean appliesTo(ServiceSpec spec) {
    return spec.mode() instanceof ServiceSpec.Mode.Replicated(long replicas)
        && replicas <= 1
        && spec.autoscale() == null;
  }

  /**
   * Returns the host paths that pin the tasks of a spec, or will once a task has used them. The
   * service's current spec decides for the paths that it mounts too, because a new label or number
   * of replicas replaces no task.
   */
  public static List<String> keptPaths(ClusterState state, Id service, ServiceSpec spec) {
    List<String> written = HostPathHistory.writtenPaths(spec);
    if (written.isEmpty()) {
      return written;
    }
    return appliesTo(state.spec(service).orElse(spec))
        ? written.stream().filter(path -> isKept(state, service, spec, path)).toList()
        : List.of();
  }

  /** Returns the host paths that pin a task, or will once it has used them. */
  public static List<String> keptPaths(ClusterState state, Task task) {
    return state
        .serviceRevision(task.revision())
        .map(ServiceRevision::spec)
        .map(spec -> keptPaths(state, task.service(), spec))
        .orElse(List.of());
  }

  /** Returns the uses that confine the tasks of a spec to a node. */
  public static List<HostPathUse> of(ClusterState state, Id service, ServiceSpec spec) {
    return keptPaths(state, service, spec).stream()
        .flatMap(path -> HostPathHistory.lastUse(state, service, path).stream())
        .toList();
  }

  /** Returns the uses that confine a service to a node, even if it has no task. */
  public static List<HostPathUse> of(ClusterState state, Service service) {
    return of(state, service.id(), state.spec(service.id()).orElseThrow());
  }

  /** Returns a use that confines a task to a node. */
  public static Optional<HostPathUse> find(ClusterState state, Task task) {
    List<String> paths = keptPaths(state, task);
    return paths.isEmpty()
        ? Optional.empty()
        : paths.stream()
            .flatMap(path -> HostPathHistory.lastUse(state, task.service(), path).stream())
            .findFirst();
  }

  /** Returns whether a service states the durability of a path, so that no finding applies. */
  public static boolean isDeclared(ClusterState state, Id service, ServiceSpec spec, String path) {
    ServiceSpec deciding = decidingSpec(state, service, spec, path);
    return TaskData.of(deciding).mounts().stream()
        .filter(mount -> hasSource(mount, path))
        .allMatch(mount -> TaskData.isDeclared(deciding, mount.target()));
  }

  private static boolean isKept(ClusterState state, Id service, ServiceSpec spec, String path) {
    return TaskData.keptHostPaths(state, service, decidingSpec(state, service, spec, path)).stream()
        .anyMatch(mount -> hasSource(mount, path));
  }

  private static ServiceSpec decidingSpec(
      ClusterState state, Id service, ServiceSpec spec, String path) {
    return state
        .spec(service)
        .filter(current -> HostPathHistory.writtenPaths(current).contains(path))
        .orElse(spec);
  }

  private static boolean hasSource(DataMount mount, String path) {
    return mount.storage() == DataMount.Storage.HOST_PATH
        && Strings.normalizePath(mount.source()).equals(path);
  }
}

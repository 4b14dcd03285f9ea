package dev.skep.api.state;

import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Finds the paths that a task's image declares with {@code VOLUME}, but its service does not mount.
 * The engine stores their data in anonymous volumes, even below the mount point of a named volume,
 * and deletes it with the container.
 */
public final class UnmountedVolumes {
  private UnmountedVolumes() {}

  /** Returns the unmounted paths of a service's running tasks, sorted. */
  public static List<String> of(ClusterState state, Id service, ServiceSpec spec) {
    return state
        .tasksOfService(service)
        .filter(Task::shouldRun)
        .flatMap(task -> of(task, spec).stream())
        .distinct()
        .sorted()
        .toList();
  }

  static List<String> of(Task task, ServiceSpec spec) {
    Task.@Nullable ContainerStatus container = task.status().container();
    return container == null || container.imageVolumes().isEmpty()
        ? List.of()
        : container.imageVolumes().stream()
            .map(UnmountedVolumes::normalize)
            .filter(path ->
                spec.task().container().mounts().stream()
                    .noneMatch(mount -> normalize(mount.target()).equals(path)))
            .toList();
  }

  /**
   * Returns a warning about the paths. A service without a named volume gets none, because it does
   * not expect to keep any data.
   */
  public static Optional<String> findWarning(ServiceSpec spec, List<String> paths) {
    boolean keepsData =
        spec.task().container().mounts().stream()
            .anyMatch(mount ->
                mount.type() == ContainerSpec.Mount.Type.VOLUME && !mount.source().isEmpty());
    return paths.isEmpty() || !keepsData
        ? Optional.empty()
        : Optional.of(
            ("the image of service %s declares VOLUME %s, which the service does not mount, so the data"
                    + " there is lost when a task is replaced; copy the data, and mount a named volume at exactly that path")
                .formatted(spec.name(), String.join(", ", paths)));
  }

  /** Removes repeated and trailing slashes, and makes the path absolute, as the engine does. */
  private static String normalize(String path) {
    return ("/" + path).replaceAll("/+", "/").replaceFirst("(?<=.)/$", "");
  }
}

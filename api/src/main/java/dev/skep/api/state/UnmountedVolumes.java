package dev.skep.api.state;

import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the paths that a task's image declares with {@code VOLUME}, but its service does not mount.
 * The engine stores their data in anonymous volumes, even below the mount point of a named volume,
 * and deletes it with the container.
 */
public final class UnmountedVolumes {
  /** The variable with the data directory of PostgreSQL, whose images moved it in version 18. */
  private static final String PGDATA = "PGDATA=";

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
    return container == null
        ? List.of()
        : unmounted(container.imageVolumes(), spec.task().container().mounts());
  }

  private static List<String> unmounted(Collection<String> imageVolumes, List<Mount> mounts) {
    return imageVolumes.stream()
        .map(UnmountedVolumes::normalize)
        .filter(path -> mounts.stream().noneMatch(mount -> target(mount).equals(path)))
        .toList();
  }

  /** Returns whether a container writes to a named volume and has not opted out of pinning. */
  public static boolean keepsData(ContainerSpec container) {
    return container.mounts().stream().anyMatch(UnmountedVolumes::keepsData);
  }

  private static boolean keepsData(Mount mount) {
    return mount.type() == Mount.Type.VOLUME
        && !mount.source().isEmpty()
        && !mount.readOnly()
        && !"false".equalsIgnoreCase(mount.volumeLabels().get(Volume.PIN_LABEL));
  }

  /**
   * Returns why a container must not be created, and how to fix it, if data that is evidently meant
   * for a named volume would be stored in an anonymous one. Other unmounted paths are often
   * harmless, and get only a {@linkplain #findWarning warning}.
   *
   * @param imageVolumes the paths that the image declares with {@code VOLUME}
   * @param imageEnv the image's environment, as {@code NAME=value}
   */
  public static Optional<String> findMisplacedData(
      ContainerSpec container, Collection<String> imageVolumes, List<String> imageEnv) {
    List<Mount> mounts = container.mounts();
    Optional<String> dataDirectory =
        Stream.concat(imageEnv.stream(), container.env().stream())
            .filter(variable -> variable.startsWith(PGDATA))
            .reduce((_, last) -> last)
            .map(variable -> normalize(variable.substring(PGDATA.length())));
    return unmounted(imageVolumes, mounts).stream()
        .sorted()
        .flatMap(path ->
            findHiddenDirectory(mounts, path)
                .or(() -> dataDirectory.flatMap(data -> findMissedDirectory(mounts, path, data)))
                .stream())
        .findFirst();
  }

  /** Describes a named volume of which the anonymous volume at a path hides a directory. */
  private static Optional<String> findHiddenDirectory(List<Mount> mounts, String path) {
    return mountOf(mounts, path)
        .filter(UnmountedVolumes::keepsData)
        .map(mount ->
            ("the image declares VOLUME %1$s, so the data there would not be in volume %2$s at %3$s,"
                    + " and would be lost with the task; mount a named volume at exactly %1$s (if %2$s"
                    + " already has that data, with the subpath %4$s), or an anonymous volume if the data is disposable")
                .formatted(
                    path,
                    mount.source(),
                    target(mount),
                    normalize(mount.subpath() + path.substring(target(mount).length()))
                        .substring(1)));
  }

  /** Describes a named volume in or next to the anonymous volume that has the data directory. */
  private static Optional<String> findMissedDirectory(
      List<Mount> mounts, String path, String data) {
    if (!contains(path, data)
        || mountOf(mounts, data).filter(it -> contains(path, target(it))).isPresent()) {
      return Optional.empty();
    }
    return mounts.stream()
        .filter(UnmountedVolumes::keepsData)
        .filter(it -> contains(path, target(it)) || parent(path).equals(parent(target(it))))
        .findFirst()
        .map(mount ->
            ("PGDATA is %1$s, which is not in volume %2$s at %3$s, so the database would be lost with the"
                    + " task; set PGDATA=%3$s, or mount a named volume at %4$s, or an anonymous volume if the database is disposable")
                .formatted(data, mount.source(), target(mount), path));
  }

  /** Returns the innermost mount that contains a path. */
  private static Optional<Mount> mountOf(List<Mount> mounts, String path) {
    return mounts.stream()
        .filter(mount -> contains(target(mount), path))
        .max(Comparator.comparingInt(mount -> target(mount).length()));
  }

  private static boolean contains(String directory, String path) {
    return (path + "/").startsWith(directory + "/");
  }

  private static String parent(String path) {
    return path.substring(0, path.lastIndexOf('/'));
  }

  private static String target(Mount mount) {
    return normalize(mount.target());
  }

  /**
   * Returns a warning about the paths. A service without a named volume gets none, because it does
   * not expect to keep any data.
   */
  public static Optional<String> findWarning(ServiceSpec spec, List<String> paths) {
    boolean hasNamedVolume =
        spec.task().container().mounts().stream()
            .anyMatch(mount -> mount.type() == Mount.Type.VOLUME && !mount.source().isEmpty());
    return paths.isEmpty() || !hasNamedVolume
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

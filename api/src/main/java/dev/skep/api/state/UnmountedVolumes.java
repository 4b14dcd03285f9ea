package dev.skep.api.state;

import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.Durability;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.value.Strings;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Checks the paths that a task's image declares with {@code VOLUME}, but its service does not
 * mount. Their data is in {@linkplain SlotVolumes slot volumes}, even below the mount point of a
 * named volume, so the standby and the backups of that volume lack it.
 */
public final class UnmountedVolumes {
  /** The variable with the data directory of PostgreSQL, whose images moved it in version 18. */
  private static final String PGDATA = "PGDATA=";

  private UnmountedVolumes() {}

  /** Returns the unmounted paths with kept data in a service's tasks, sorted. */
  public static List<String> of(ClusterState state, Id service, ServiceSpec spec) {
    return unmounted(spec, TaskData.of(state, service, spec));
  }

  static List<String> of(Task task, ServiceSpec spec) {
    return unmounted(spec, TaskData.ofTasks(spec, Stream.of(task)));
  }

  private static List<String> unmounted(ServiceSpec spec, TaskData data) {
    return data.kept(DataMount.Storage.ANONYMOUS_VOLUME).stream()
        .map(DataMount::target)
        .filter(path -> TaskData.mentionedPaths(spec).noneMatch(path::equals))
        .toList();
  }

  /**
   * Returns why a container must not be created if its spec declares the durability of a path that
   * has no mount. The intended path would not have the declared durability.
   *
   * @param imageVolumes the paths that the image declares with {@code VOLUME}
   */
  public static Optional<String> findUnknownPath(
      ServiceSpec spec, Collection<String> imageVolumes) {
    List<String> known =
        TaskData.of(spec, imageVolumes).mounts().stream().map(DataMount::target).toList();
    return spec.task().container().data().keySet().stream()
        .filter(path -> !known.contains(path))
        .filter(path -> TaskData.mountedPaths(spec.task().container()).noneMatch(path::equals))
        .min(Comparator.naturalOrder())
        .map(path ->
            "x-skep.data names %s, which is neither a mount nor a VOLUME of the image; %s"
                .formatted(
                    path,
                    known.isEmpty()
                        ? "remove it"
                        : "remove it, or use one of " + String.join(", ", known)));
  }

  private static boolean keepsData(ServiceSpec spec, Mount mount) {
    return TaskData.describe(spec, mount)
        .filter(it ->
            it.storage() == DataMount.Storage.NAMED_VOLUME
                && it.durability() != Durability.DISPOSABLE)
        .isPresent();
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
      ServiceSpec spec, Collection<String> imageVolumes, List<String> imageEnv) {
    ContainerSpec container = spec.task().container();
    Optional<String> dataDirectory =
        Stream.concat(imageEnv.stream(), container.env().stream())
            .filter(variable -> variable.startsWith(PGDATA))
            .reduce((_, last) -> last)
            .map(variable -> Strings.normalizePath(variable.substring(PGDATA.length())));
    return unmounted(spec, TaskData.of(spec, imageVolumes)).stream()
        .flatMap(path ->
            findHiddenDirectory(spec, path)
                .or(() -> dataDirectory.flatMap(data -> findMissedDirectory(spec, path, data)))
                .stream())
        .findFirst();
  }

  /** Describes a named volume of which the anonymous volume at a path hides a directory. */
  private static Optional<String> findHiddenDirectory(ServiceSpec spec, String path) {
    return mountOf(spec.task().container().mounts(), path)
        .filter(mount -> keepsData(spec, mount))
        .map(mount ->
            ("the image declares VOLUME %1$s, so the data there would not be in volume %2$s at %3$s;"
                    + " mount a named volume at exactly %1$s (if %2$s"
                    + " already has that data, with the subpath %4$s), or declare the path as kept or disposable in x-skep.data")
                .formatted(
                    path,
                    mount.source(),
                    target(mount),
                    Strings.normalizePath(mount.subpath() + path.substring(target(mount).length()))
                        .substring(1)));
  }

  /** Describes a named volume in or next to the anonymous volume that has the data directory. */
  private static Optional<String> findMissedDirectory(ServiceSpec spec, String path, String data) {
    List<Mount> mounts = spec.task().container().mounts();
    if (!contains(path, data)
        || mountOf(mounts, data).filter(it -> contains(path, target(it))).isPresent()) {
      return Optional.empty();
    }
    return mounts.stream()
        .filter(mount -> keepsData(spec, mount))
        .filter(it -> contains(path, target(it)) || parent(path).equals(parent(target(it))))
        .findFirst()
        .map(mount ->
            ("PGDATA is %1$s, which is not in volume %2$s at %3$s, so that volume would not have the"
                    + " database; set PGDATA=%3$s, or mount a named volume at %4$s, or declare that path as kept or disposable in x-skep.data")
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
    return Strings.normalizePath(mount.target());
  }

  /**
   * Returns a warning about the paths. A service without a named volume gets none, because it does
   * not expect its data to survive its node.
   */
  public static Optional<String> findWarning(ServiceSpec spec, List<String> paths) {
    boolean hasNamedVolume =
        spec.task().container().mounts().stream()
            .anyMatch(mount -> mount.type() == Mount.Type.VOLUME && !mount.source().isEmpty());
    return paths.isEmpty() || !hasNamedVolume
        ? Optional.empty()
        : Optional.of(
            ("the image of service %s declares VOLUME %s, which the service does not mount, so the data"
                    + " there stays behind if its node is lost; mount a named volume at exactly that path, or declare the path as kept or disposable in x-skep.data")
                .formatted(spec.name(), String.join(", ", paths)));
  }
}

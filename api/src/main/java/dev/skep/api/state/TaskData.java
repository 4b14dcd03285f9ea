package dev.skep.api.state;

import dev.skep.api.Id;
import dev.skep.api.engine.VolumeOptions;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.Durability;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.DataMount.Storage;
import dev.skep.api.value.Strings;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The data of a service's tasks. This is the only place that decides whether a mount is kept,
 * shared or disposable. A declaration in the spec takes precedence, and a mount is kept unless
 * something shows that it need not be.
 *
 * @param mounts the writable mounts, followed by the volumes that only the image declares
 */
public record TaskData(List<DataMount> mounts) {
  /**
   * The service label that lists, separated by commas, the targets of the bind mounts and anonymous
   * volumes whose files the service does not need on another node.
   */
  public static final String UNPINNED_LABEL = "dev.skep.unpinned-mounts";

  /** Matches the directories whose files no program may expect after a restart, by the FHS. */
  private static final Pattern TEMPORARY_PATH = Pattern.compile("/(tmp|run|var/run)(/.*)?");

  public TaskData {
    mounts = List.copyOf(mounts);
  }

  /** Returns the data that a spec alone shows, which excludes the volumes of its image. */
  public static TaskData of(ServiceSpec spec) {
    return of(spec, List.of());
  }

  /** Returns the data of a spec's tasks, including what the service's nodes have reported. */
  public static TaskData of(ClusterState state, Id service, ServiceSpec spec) {
    return ofTasks(spec, state.tasksOfService(service)).withFindings(state, service, spec);
  }

  /**
   * Returns the data of a spec's tasks, with the image volumes that the given tasks have reported.
   * Ended tasks count only if none is running, because they may have had another image.
   */
  public static TaskData ofTasks(ServiceSpec spec, Stream<Task> tasks) {
    List<Task.ContainerStatus> containers =
        tasks.flatMap(task -> Stream.ofNullable(task.status().container())).toList();
    boolean anyRunning = containers.stream().anyMatch(it -> it.pid() > 0);
    return of(
        spec,
        containers.stream()
            .filter(it -> it.pid() > 0 || !anyRunning)
            .flatMap(it -> it.imageVolumes().stream())
            .toList());
  }

  /** Returns the kept bind mounts of a spec, according to what the nodes have found. */
  public static List<DataMount> keptHostPaths(ClusterState state, Id service, ServiceSpec spec) {
    return of(spec).withFindings(state, service, spec).kept(Storage.HOST_PATH);
  }

  private TaskData withFindings(ClusterState state, Id service, ServiceSpec spec) {
    return new TaskData(
        mounts.stream()
            .map(it ->
                it.storage() != Storage.HOST_PATH || isDeclared(spec, it.target())
                    ? it
                    : new DataMount(
                        it.target(),
                        it.storage(),
                        it.source(),
                        HostPathFindings.durabilityOf(state, service, it.source())))
            .toList());
  }

  /** Returns whether a spec states the durability of the bind mount with the given target. */
  static boolean isDeclared(ServiceSpec spec, String target) {
    return spec.task().container().data().containsKey(target)
        || isUnpinned(spec, Mount.of(Mount.Type.BIND, "", target, false));
  }

  /** Returns the data of a spec whose image declares the given paths with {@code VOLUME}. */
  public static TaskData of(ServiceSpec spec, Collection<String> imageVolumes) {
    List<Mount> declared = spec.task().container().mounts();
    List<DataMount> mounts = new ArrayList<>();
    declared.forEach(mount -> describe(spec, mount).ifPresent(mounts::add));
    imageVolumes.stream()
        .map(Strings::normalizePath)
        .distinct()
        .filter(path -> mountedPaths(spec.task().container()).noneMatch(path::equals))
        .sorted()
        .forEach(path ->
            describe(spec, Mount.of(Mount.Type.VOLUME, "", path, false)).ifPresent(mounts::add));
    return new TaskData(mounts);
  }

  /** Returns the normalized targets of a container's mounts, secrets and configs. */
  public static Stream<String> mountedPaths(ContainerSpec container) {
    return Stream.concat(
            container.mounts().stream().map(Mount::target),
            Stream.concat(container.secrets().stream(), container.configs().stream())
                .filter(file -> file.fillsVolume().isEmpty())
                .map(ContainerSpec.FileReference::target)
                .filter(target -> target.startsWith("/")))
        .map(Strings::normalizePath);
  }

  /** Returns the normalized paths that a spec mounts, or whose durability it declares. */
  static Stream<String> mentionedPaths(ServiceSpec spec) {
    ContainerSpec container = spec.task().container();
    return Stream.of(mountedPaths(container), container.data().keySet().stream(), unpinned(spec))
        .flatMap(paths -> paths);
  }

  /** Returns whether the tasks have any kept data. */
  public boolean isKept() {
    return mounts.stream().anyMatch(DataMount::isKept);
  }

  /** Returns the kept mounts with the given storage. */
  public List<DataMount> kept(Storage storage) {
    return mounts.stream().filter(it -> it.isKept() && it.storage() == storage).toList();
  }

  /** Returns the data in one of a spec's mounts, or empty if the tasks cannot store any there. */
  public static Optional<DataMount> describe(ServiceSpec spec, Mount mount) {
    @Nullable Storage storage =
        switch (mount.type()) {
          case VOLUME -> mount.source().isEmpty() ? Storage.ANONYMOUS_VOLUME : Storage.NAMED_VOLUME;
          case BIND -> Storage.HOST_PATH;
          case TMPFS, NPIPE, CLUSTER -> null;
        };
    return storage == null || mount.readOnly()
        ? Optional.empty()
        : Optional.of(
            new DataMount(
                Strings.normalizePath(mount.target()),
                storage,
                mount.source(),
                durabilityOf(spec, mount)));
  }

  /** Returns the durability of a volume or bind mount, even if the mount is read-only. */
  public static Durability durabilityOf(ServiceSpec spec, Mount mount) {
    @Nullable Durability declared =
        spec.task().container().data().isEmpty()
            ? null
            : spec.task().container().data().get(Strings.normalizePath(mount.target()));
    if (declared != null) {
      return declared;
    } else if (mount.type() == Mount.Type.BIND) {
      return isUnpinned(spec, mount) ? Durability.SHARED : HostPathFindings.guess(mount.source());
    } else if (!VolumeOptions.storesDataOnNode(mount.volumeDriver(), mount.volumeOptions())) {
      return VolumeOptions.storesDataInMemory(mount.volumeOptions())
          ? Durability.DISPOSABLE
          : Durability.SHARED;
    } else if ("false".equalsIgnoreCase(mount.volumeLabels().get(Volume.PIN_LABEL))) {
      return mount.volumeOptions().containsKey("device")
          ? Durability.SHARED
          : Durability.DISPOSABLE;
    }
    return mount.source().isEmpty() && isScratchSpace(spec, mount)
        ? Durability.DISPOSABLE
        : Durability.KEPT;
  }

  /** Each run of a job begins with new anonymous volumes, as with {@code docker compose run}. */
  private static boolean isScratchSpace(ServiceSpec spec, Mount anonymous) {
    return spec.isJob()
        || isUnpinned(spec, anonymous)
        || TEMPORARY_PATH.matcher(Strings.normalizePath(anonymous.target())).matches();
  }

  private static boolean isUnpinned(ServiceSpec spec, Mount mount) {
    return unpinned(spec).anyMatch(Strings.normalizePath(mount.target())::equals);
  }

  private static Stream<String> unpinned(ServiceSpec spec) {
    return Arrays.stream(spec.labels().getOrDefault(UNPINNED_LABEL, "").split(","))
        .map(String::strip)
        .filter(target -> !target.isEmpty())
        .map(Strings::normalizePath);
  }
}

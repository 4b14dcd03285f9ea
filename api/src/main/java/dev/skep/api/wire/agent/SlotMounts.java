package dev.skep.api.wire.agent;

import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.DataMount;
import dev.skep.api.state.TaskData;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.SlotVolumeName;
import dev.skep.api.value.Strings;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Replaces the kept anonymous volumes of a task with the volumes of its slot. */
public final class SlotMounts {
  private SlotMounts() {}

  /**
   * Returns the mounts of the slot's volumes. The engine creates those that do not exist yet.
   *
   * @param imageVolumes the paths that the task's image declares with {@code VOLUME}
   */
  public static List<Mount> of(AssignedTask task, Collection<String> imageVolumes) {
    AssignedTask.@Nullable SlotStorage storage = task.slotStorage();
    if (storage == null) {
      return List.of();
    }
    return TaskData.of(specOf(task), imageVolumes).kept(DataMount.Storage.ANONYMOUS_VOLUME).stream()
        .map(data -> mount(task, storage, data.target()))
        .toList();
  }

  private static Mount mount(AssignedTask task, AssignedTask.SlotStorage storage, String path) {
    SlotKey slot = task.slot() == 0 ? SlotKey.forNode(task.node()) : SlotKey.numbered(task.slot());
    SlotVolumeName name =
        storage.volumes().stream()
            .flatMap(volume -> SlotVolumeName.parse(volume).stream())
            .filter(volume -> volume.isFor(path))
            .findFirst()
            .orElseGet(
                () -> SlotVolumeName.of(task.serviceName(), task.service(), slot, task.id(), path));
    Mount declared =
        at(task.spec().container().mounts(), path)
            .orElseGet(() -> Mount.of(Mount.Type.VOLUME, "", path, false));
    Map<String, String> labels = new HashMap<>(declared.volumeLabels());
    labels.putAll(storage.labels());
    return declared.withSource(name.toString()).withVolumeLabels(labels);
  }

  /** Returns a task in which the given mounts replace those at the same paths. */
  public static AssignedTask apply(AssignedTask task, List<Mount> slotMounts) {
    ContainerSpec container = task.spec().container();
    List<Mount> mounts = new ArrayList<>(container.mounts());
    mounts.removeIf(mount -> at(slotMounts, Strings.normalizePath(mount.target())).isPresent());
    mounts.addAll(slotMounts);
    return slotMounts.isEmpty() ? task : task.withContainer(container.withMounts(mounts));
  }

  private static Optional<Mount> at(List<Mount> mounts, String path) {
    return mounts.stream()
        .filter(it -> Strings.normalizePath(it.target()).equals(path))
        .findFirst();
  }

  /** Returns the parts of the service's spec that determine the data of a task. */
  public static ServiceSpec specOf(AssignedTask task) {
    return new ServiceSpec(
        task.serviceName(),
        task.serviceLabels(),
        task.spec(),
        new ServiceSpec.Mode.Replicated(1),
        ServiceSpec.UpdatePolicy.defaults(),
        ServiceSpec.UpdatePolicy.defaults(),
        ServiceSpec.Endpoint.none(),
        List.of());
  }
}

package dev.skep.controllers.disruption;

import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.api.volume.VolumeBinding;
import dev.skep.api.volume.VolumeRecovery;
import java.util.Comparator;
import java.util.Objects;
import java.util.Optional;

/**
 * The binding that confines an assigned task.
 *
 * @param volume the bound or held volume. If the task has several, one that displaces it takes
 *     precedence.
 * @param displaced whether the task must stop, because the volume is being moved, is held, is bound
 *     to another node, or does not have the current data
 */
public record VolumeStatus(Volume volume, boolean displaced) {

  /** Returns the status, or empty if the task occupies no node or follows no binding. */
  public static Optional<VolumeStatus> of(Task task, ClusterState state) {
    return state.count(Kind.VOLUME) == 0 || !task.occupiesNode()
        ? Optional.empty()
        : VolumeUse.of(state, task).stream()
            .filter(VolumeUse::followsBinding)
            .flatMap(use -> state.volumeByName(use.name()).stream())
            .filter(volume -> volume.node() != null || volume.isHeld())
            .map(volume -> new VolumeStatus(volume, displaces(state, volume, task)))
            .max(Comparator.comparing(VolumeStatus::displaced));
  }

  /** A running container refers to its volume, which therefore cannot have been deleted. */
  private static boolean displaces(ClusterState state, Volume volume, Task task) {
    return volume.blocksTasks()
        || !Objects.equals(volume.node(), task.node())
        || VolumeBinding.isOutdated(volume)
        || VolumeRecovery.isRewound(state, volume)
        || (volume.hasLostBoundCopy() && task.state() != TaskState.RUNNING);
  }

  /** Returns a phrase that explains why the task is displaced and can follow the task's name. */
  public String describeDisplacement() {
    String condition =
        volume.blocksTasks()
            ? volume.activity()
            : switch (VolumeBinding.of(volume)) {
              case VolumeBinding.Missing _ -> "missing on node " + volume.hostname();
              case VolumeBinding.Outdated _ -> "outdated on node " + volume.hostname();
              default -> "on node " + volume.hostname();
            };
    return "uses volume " + volume.name() + ", which is " + condition;
  }
}

package dev.skep.controllers.slots;

import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.Kind;
import java.util.Comparator;
import java.util.Objects;
import java.util.Optional;

/**
 * The binding that confines an assigned task.
 *
 * @param volume the bound volume. If the task has several, one that displaces it takes precedence.
 * @param displaced whether the task must stop, because the volume is being moved or is bound to
 *     another node
 */
public record VolumeStatus(Volume volume, boolean displaced) {

  /** Returns the status, or empty if the task occupies no node or follows no binding. */
  static Optional<VolumeStatus> of(Task task, ClusterState state) {
    return state.count(Kind.VOLUME) == 0 || !task.occupiesNode()
        ? Optional.empty()
        : VolumeUse.bindings(state, task).stream()
            .map(volume ->
                new VolumeStatus(
                    volume, volume.move() != null || !Objects.equals(volume.node(), task.node())))
            .max(Comparator.comparing(VolumeStatus::displaced));
  }

  /** Returns a phrase that explains why the task is displaced and can follow the task's name. */
  public String describeDisplacement() {
    return "uses volume "
        + volume.name()
        + (volume.move() == null
            ? ", which is on node " + volume.hostname()
            : ", which is being moved");
  }
}

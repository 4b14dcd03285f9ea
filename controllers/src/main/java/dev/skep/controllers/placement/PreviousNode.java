package dev.skep.controllers.placement;

import dev.skep.api.Id;
import dev.skep.api.engine.VolumeOptions;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.TaskState;
import java.util.Comparator;
import java.util.Optional;

/** Finds the node on which a task's predecessor left files that the task can use. */
final class PreviousNode {
  private PreviousNode() {}

  /** Returns whether a spec has a bind mount or a named volume that is stored on the node. */
  static boolean isPreferredBy(ServiceSpec spec) {
    return spec.task().container().mounts().stream().anyMatch(PreviousNode::outlivesContainer);
  }

  /** Returns whether a mount is a bind mount or a named volume that is stored on the node. */
  static boolean outlivesContainer(Mount mount) {
    return mount.type() == Mount.Type.BIND
        || (mount.type() == Mount.Type.VOLUME
            && !mount.source().isEmpty()
            && VolumeOptions.storesDataOnNode(mount.volumeDriver(), mount.volumeOptions()));
  }

  /**
   * Returns the node of the newest assigned task in the same slot. Returns empty if there is none,
   * or if that node rejected the task, for example because a bind mount's source is missing.
   */
  static Optional<Id> of(Id service, SlotKey slot, ClusterState state) {
    return state
        .tasksInSlot(service, slot)
        .filter(other -> other.node() != null && !other.isAbandonedMove())
        .max(Comparator.comparingLong(other -> other.meta().version()))
        .filter(other -> other.state() != TaskState.REJECTED)
        .map(Task::node);
  }
}

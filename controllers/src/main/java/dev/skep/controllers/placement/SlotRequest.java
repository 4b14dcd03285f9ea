package dev.skep.controllers.placement;

import dev.skep.api.Id;
import dev.skep.api.model.HostPathUse;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.HostPathPins;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.TaskState;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A task that needs a node. It does not have to exist yet.
 *
 * @param spec the {@link SchedulingSpec} of the revision
 * @param fixed whether the task has no choice of node, because it is global or pinned
 */
record SlotRequest(
    Id service, SlotKey slot, Id revision, ServiceSpec spec, boolean fixed, boolean canary) {
  /** Returns the request for an existing task, or for a replacement with the same revision. */
  static SlotRequest of(ClusterState state, Task task) {
    return of(state, task, SchedulingSpec.of(state, task.service(), task.revision()).orElseThrow());
  }

  static SlotRequest of(ClusterState state, Task task, ServiceSpec spec) {
    return new SlotRequest(
        task.service(),
        task.slotKey(),
        task.revision(),
        spec,
        fixedNode(state, task) != null,
        task.canary());
  }

  /** Returns the request for the next task of a slot with the service's current spec. */
  static SlotRequest next(ClusterState state, Id service, SlotKey slot) {
    Id revision = state.service(service).orElseThrow().revision();
    boolean canary =
        state.tasksInSlot(service, slot).anyMatch(task -> task.canary() && task.shouldRun());
    return of(
        state,
        Task.pending(revision, service, revision, slot, TaskState.RUNNING).withCanary(canary));
  }

  /** Returns the node of a global task or of a pinned task's data, or null if there is none. */
  static @Nullable Id fixedNode(ClusterState state, Task task) {
    if (task.slotNode() != null) {
      return task.slotNode();
    }
    List<Volume> volumes = VolumeUse.bindings(state, task);
    return volumes.isEmpty()
        ? HostPathPins.find(state, task).map(HostPathUse::node).orElse(null)
        : volumes.getFirst().node();
  }

  List<VolumeUse> volumes() {
    return VolumeUse.of(service, spec, spec.mode(), slot.number());
  }
}

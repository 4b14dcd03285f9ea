package dev.skep.controllers.placement;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.volume.Failovers;
import dev.skep.api.volume.VolumeOperation.Relocation;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;

/**
 * Predicts the tasks that volumes with a standby are about to bring to other nodes. These tasks
 * have no choice of node, so the scheduler gives their room to others only as a last resort.
 */
final class ExpectedTasks {
  private ExpectedTasks() {}

  /** Calls an action with the ID of the node and the spec of each expected task. */
  static void forEach(ClusterState state, BiConsumer<Id, ServiceSpec> action) {
    // A slot can follow several volumes.
    Set<List<Object>> slots = new HashSet<>();
    for (Volume volume : state.standbyVolumes().toList()) {
      Optional<Id> next = nextNode(state, volume);
      if (next.isEmpty()) {
        continue;
      }
      for (Task task : followers(state, volume)) {
        if (slots.add(List.of(task.service(), task.slotKey()))) {
          action.accept(next.get(), state.spec(task.service()).orElseThrow());
        }
      }
    }
  }

  /** Returns the target of a move or failover, or the standby's node if the primary is unusable. */
  private static Optional<Id> nextNode(ClusterState state, Volume volume) {
    if (volume.isRelocating()) {
      return Relocation.of(volume).map(Relocation::target);
    }
    List<Volume> group = List.of(volume);
    return Failovers.isPrimaryLost(state, group)
            || Failovers.primary(state, group).filter(Node::isDrained).isPresent()
        ? Failovers.latestRound(state, volume).map(round -> round.copy().node())
        : Optional.empty();
  }

  private static List<Task> followers(ClusterState state, Volume volume) {
    return state
        .servicesMounting(volume.name())
        .flatMap(service -> state.tasksOfService(service.id()))
        .filter(task -> task.shouldRun() && !task.hasCompleted())
        .filter(task -> VolumeUse.follows(state, task, volume.name()))
        .toList();
  }
}

package dev.skep.controllers.volume;

import dev.skep.api.Id;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.volume.VolumeMoves;
import dev.skep.api.volume.VolumeOperation.Relocation;
import dev.skep.controllers.slots.StartOrder;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Orders the moves from one node, so that a dependency stops before its dependents. Otherwise they
 * would be interrupted twice. Moves that depend on each other have no order.
 */
final class MoveOrder {
  private MoveOrder() {}

  /** Returns whether a move must keep its tasks running for now. */
  static boolean awaitsDependency(ClusterState state, Id attempt) {
    return predecessorsOf(state, attempt)
        .anyMatch(it -> !follows(state, it, attempt, new HashSet<>()));
  }

  private static boolean follows(ClusterState state, Id attempt, Id other, Set<Id> visited) {
    return attempt.equals(other)
        || (visited.add(attempt)
            && predecessorsOf(state, attempt).anyMatch(it -> follows(state, it, other, visited)));
  }

  /** Returns the moves that have yet to stop a dependency of this move's tasks. */
  private static Stream<Id> predecessorsOf(ClusterState state, Id attempt) {
    List<Volume> volumes = VolumeMoves.of(state, attempt);
    Id source = Objects.requireNonNull(volumes.getFirst().node());
    return volumes.stream()
        .flatMap(volume -> VolumeUse.usersOn(state, source, volume.name()).stream())
        .filter(Task::shouldRun)
        .flatMap(task -> state.service(task.service()).stream())
        .flatMap(service -> StartOrder.predecessorsOf(state, service))
        .flatMap(service -> state.tasksOfService(service.id()))
        .filter(task -> task.shouldRun() && source.equals(task.node()))
        .flatMap(task -> VolumeUse.bindings(state, task).stream())
        .filter(volume -> !volume.blocksTasks())
        .flatMap(volume -> Relocation.of(volume).stream())
        .map(relocation -> relocation.move().attempt());
  }
}

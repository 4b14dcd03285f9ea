package dev.skep.controllers.task;

import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.controllers.slots.PlacedTask;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Keeps the last running replica of a {@code stop-first} service on a host that shuts down, while
 * the task of another slot is starting. Two tasks of one slot still never run together.
 */
final class LastReplica {
  /** How often the other slots are checked. This avoids watching them for every task. */
  static final Duration CHECK_INTERVAL = Duration.ofMillis(250);

  private LastReplica() {}

  /** Returns when a desired task must stop at the latest, or empty if it has no reason to wait. */
  static Optional<Instant> deadline(ClusterState state, PlacedTask placed) {
    Task task = placed.task();
    if (!placed.isStoppedByShutdown()
        || !isServing(placed)
        || task.canary()
        || state.spec(task.service()).filter(spec -> spec.replicas().isPresent()).isEmpty()) {
      return Optional.empty();
    }
    // If all replicas are on hosts that shut down, the one in the first slot stays.
    boolean isLast =
        otherSlots(state, task)
            .map(other -> PlacedTask.of(other, state))
            .filter(LastReplica::isServing)
            .allMatch(other ->
                other.isStoppedByShutdown()
                    && task.slotKey().compareTo(other.task().slotKey()) < 0);
    boolean hasSuccessor =
        otherSlots(state, task).anyMatch(other -> state.waitReason(other.id()).isEmpty());
    return placed.stopCause().deadline().filter(_ -> isLast && hasSuccessor);
  }

  private static Stream<Task> otherSlots(ClusterState state, Task task) {
    return state
        .tasksOfService(task.service())
        .filter(other ->
            other.shouldRun() && !other.canary() && !other.slotKey().equals(task.slotKey()));
  }

  private static boolean isServing(PlacedTask placed) {
    return placed.task().isServing() && !placed.isOnLostNode() && !placed.isDisplaced();
  }
}

package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.task.StartDeadlineController;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Checks that no task stays in the preparing state indefinitely on a ready node. */
final class StartDeadlineInvariant implements Invariant {
  /**
   * Start deadlines for the simulation. They are shorter than the production values but longer than
   * the slow simulated operations.
   */
  static final StartDeadlineController.Timeouts START_TIMEOUTS =
      new StartDeadlineController.Timeouts(
          Duration.ofSeconds(30),
          Duration.ofSeconds(30),
          Duration.ofSeconds(15),
          Duration.ofSeconds(30));

  /**
   * Maximum time a task may stay in the preparing state, in milliseconds. It allows for four times
   * the preparing deadline, a full resync and several commits.
   */
  private static final long TIMEOUT = 4 * START_TIMEOUTS.preparing().toMillis() + 90_000;

  private final EventQueue eventQueue;
  private Map<Id, Long> preparingSince = new HashMap<>();

  StartDeadlineInvariant(EventQueue eventQueue) {
    this.eventQueue = eventQueue;
  }

  @Override
  public void checkProgress(SimWorld world, long stableMillis) {
    ClusterState state = world.consensus().state();
    Map<Id, Long> stillPreparing = new HashMap<>();
    state
        .tasks()
        .filter(task -> task.shouldRun() && task.state() == TaskState.PREPARING)
        .filter(task -> isOnReadyNode(state, task))
        .forEach(task -> {
          long start = preparingSince.getOrDefault(task.id(), eventQueue.millis());
          stillPreparing.put(task.id(), start);
          if (stableMillis > TIMEOUT && eventQueue.millis() - start > TIMEOUT) {
            throw new InvariantViolation(
                "tasks do not stay in the preparing state forever", TraceFormatter.describe(task));
          }
        });
    preparingSince = stillPreparing;
  }

  private static boolean isOnReadyNode(ClusterState state, Task task) {
    return Optional.ofNullable(task.node())
        .flatMap(state::node)
        .filter(node -> node.status().state() == Node.State.READY)
        .isPresent();
  }
}

package dev.skep.controllers.slots;

import dev.skep.api.Id;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.TaskState;
import java.util.Optional;

/**
 * Identifies a slot across all services.
 *
 * @param service the service ID
 * @param key the key of the slot within the service
 */
public record SlotId(Id service, SlotKey key) {
  /** Creates the ID of a numbered slot. */
  public SlotId(Id service, int number) {
    this(service, SlotKey.numbered(number));
  }

  /** Returns the ID of a task's slot. */
  public static SlotId of(Task task) {
    return new SlotId(task.service(), task.slotKey());
  }

  /**
   * Returns the slot that needs reconciliation after a change: a task was created or deleted,
   * started running, changed its readiness, terminated, or got a new desired state or revision.
   * Intermediate startup states are ignored.
   */
  public static Optional<SlotId> affectedBy(Change change) {
    return switch (change) {
      case Change.Created(Task task) -> Optional.of(of(task));
      case Change.Deleted(Task task) -> Optional.of(of(task));
      case Change.Updated(Task before, Task after) when isSignificant(before, after) ->
          Optional.of(of(after));
      default -> Optional.empty();
    };
  }

  /**
   * Returns whether a change only reports that a task is now running, without a change to its
   * desired state or revision.
   */
  public static boolean isTaskStart(Change change) {
    return change instanceof Change.Updated(Task before, Task after)
        && after.state() == TaskState.RUNNING
        && before.desired() == after.desired()
        && before.revision().equals(after.revision());
  }

  /**
   * Returns whether a change only reports that the sole task of a slot is now running.
   * Service-level controllers can skip these changes unless the service has an operation in
   * progress. This saves work when a large cluster starts, because there is one such change per
   * task.
   *
   * @param state a state that includes the change
   */
  public static boolean isFirstStart(Change change, ClusterState state) {
    return isTaskStart(change)
        && change instanceof Change.Updated(Task _, Task after)
        && state.tasksInSlot(after.service(), after.slotKey()).limit(2).count() == 1;
  }

  /** Returns whether a task has lost or regained its readiness, or its check has timed out. */
  public static boolean changesReadiness(Task before, Task after) {
    return before.status().failsReadiness() != after.status().failsReadiness()
        || before.status().readinessTimedOut() != after.status().readinessTimedOut();
  }

  private static boolean isSignificant(Task before, Task after) {
    boolean progressed =
        before.state() != after.state() && !TaskState.RUNNING.isAfter(after.state());
    return progressed
        || changesReadiness(before, after)
        || before.desired() != after.desired()
        || !before.revision().equals(after.revision());
  }
}

package dev.skep.controllers.service;

import dev.skep.api.model.EventReason;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.slots.PlacedTask;
import dev.skep.controllers.slots.ServiceSlots;
import dev.skep.controllers.slots.Slot;
import dev.skep.controllers.slots.SlotChanges;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The current run of a job.
 *
 * @param slots the job's slots, in which tasks of earlier runs are treated as being removed
 */
record JobRun(ServiceSlots slots) {

  /**
   * Returns whether a new run is waiting for its dependencies while tasks of the previous run
   * exist. The old tasks are left alone until the dependency gate opens.
   */
  static boolean isBlocked(ServiceSlots view) {
    return !view.gate().isOpen()
        && view.slots().stream().anyMatch(slot -> !earlierRunTasks(view, slot).isEmpty());
  }

  private static List<PlacedTask> earlierRunTasks(ServiceSlots view, Slot slot) {
    return slot.retainedTasks().stream()
        .filter(placed -> !view.attempts().equivalentRevisions().contains(placed.task().revision()))
        .toList();
  }

  /** Removes the tasks of earlier runs and returns the current run. */
  static JobRun begin(ServiceSlots view, SlotChanges changes) {
    List<Slot> old = new ArrayList<>();
    List<Slot> remaining = new ArrayList<>();
    for (Slot slot : view.slots()) {
      List<PlacedTask> earlierRunTasks = earlierRunTasks(view, slot);
      if (!earlierRunTasks.isEmpty()) {
        old.add(new Slot(slot.key(), slot.label(), earlierRunTasks));
      }
      remaining.add(
          new Slot(slot.key(), slot.label(), markForRemoval(slot.tasks(), earlierRunTasks)));
    }
    changes.remove(
        old,
        EventReason.JOB_RUN_SUPERSEDED,
        "removing tasks of the previous run because the job's spec changed");
    return new JobRun(view.withSlots(remaining));
  }

  private static List<PlacedTask> markForRemoval(
      List<PlacedTask> all, List<PlacedTask> earlierRunTasks) {
    return all.stream()
        .map(placed ->
            earlierRunTasks.contains(placed)
                ? new PlacedTask(
                    placed.task().withDesired(TaskState.REMOVE),
                    placed.node(),
                    placed.volume(),
                    placed.hostPath(),
                    placed.stop())
                : placed)
        .toList();
  }

  /** Returns whether the slot has a completed task. */
  static boolean isComplete(Slot slot) {
    return slot.tasks().stream().anyMatch(placed -> placed.task().isCompletion());
  }

  List<Slot> completed() {
    return slots.slots().stream().filter(JobRun::isComplete).toList();
  }

  /** Returns the active slots, that is, those with a desired task that has not completed yet. */
  List<Slot> active() {
    return slots.slots().stream()
        .filter(slot -> !isComplete(slot) && !slot.desiredTasks().isEmpty())
        .toList();
  }

  /** Returns the slots for which the restart policy allows no further attempt. */
  List<Slot> abandoned() {
    return slots.slots().stream()
        .filter(slot -> !isComplete(slot) && slot.desiredTasks().isEmpty())
        .filter(slots::isInUse)
        .toList();
  }

  /** Returns the slots in which a task that is no longer desired might still be running. */
  List<Slot> stopping() {
    Set<Slot> busy = Set.copyOf(active());
    return slots.slots().stream()
        .filter(slot -> !busy.contains(slot) && slot.hasPossiblyRunningTask())
        .toList();
  }

  /**
   * Returns the job's wait reason, or empty if it is not blocked.
   *
   * @param blockedByStoppingTasks whether tasks that are still stopping prevent new tasks from
   *     starting
   */
  Optional<Reason> waitReason(boolean blockedByStoppingTasks) {
    List<Slot> failed = abandoned();
    if (!failed.isEmpty()) {
      return Optional.of(ReasonCode.JOB_FAILED.of(Slot.describe(failed)));
    }
    return blockedByStoppingTasks
        ? Optional.of(ReasonCode.JOB_TASKS_STOPPING.of(Slot.describe(stopping())))
        : Optional.empty();
  }
}

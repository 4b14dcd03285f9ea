package dev.skep.controllers.task;

import dev.skep.api.model.EventReason;
import dev.skep.api.model.Task;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.Plan;
import dev.skep.controllers.slots.PlacedTask;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Stops a task that cannot continue, and creates the next task of its slot. */
final class Replacement {
  private Replacement() {}

  /** Returns the plan for a slot's newest desired task. */
  static Plan plan(SlotView view, PlacedTask old) {
    Task task = old.task();
    List<Mutation> mutations = new ArrayList<>();
    // This includes an older task that an update kept running and that has also failed.
    view.tasks().stream()
        .filter(candidate -> candidate.equals(old) || candidate.needsReplacement())
        .forEach(candidate ->
            mutations.add(new Mutation.SetDesiredState(candidate.task().id(), TaskState.SHUTDOWN)));
    if (view.hasHealthyAlternative(old)) {
      mutations.add(
          view.event(
              task,
              EventReason.ATTEMPT_FAILED,
              describeCause(view, old) + "; keeping the previous task"));
    } else if (view.mayReplace(old)) {
      Duration delay = view.delayAfter(old);
      TaskState desired =
          startsImmediately(view, old, delay) ? view.spec().targetState() : TaskState.READY;
      Task next = view.createReplacement(task, desired).withDisplacement(view.isDisplacement(old));
      mutations.add(new Mutation.Put(next));
      String startNote = describeStart(view, old, desired, delay);
      mutations.add(
          view.event(next, EventReason.TASK_REPLACED, describeCause(view, old) + startNote));
    } else {
      String message =
          describeCause(view, old)
              + "; not restarting because the restart policy allows no further attempts";
      mutations.add(view.event(task, EventReason.RESTART_SKIPPED, message));
    }
    // Do not replace a task that was concurrently deleted along with its node, because the slot
    // might no longer be needed.
    return Plan.of(List.of(Precondition.unchanged(task)), mutations);
  }

  /**
   * Returns whether the replacement can start immediately. The slot can also contain an even older
   * task on a node that has reconnected.
   */
  private static boolean startsImmediately(SlotView view, PlacedTask old, Duration delay) {
    boolean slotIsFree =
        view.tasks().stream()
            .noneMatch(candidate ->
                candidate.equals(old) ? candidate.mayBeRunning() : occupiesSlot(view, candidate));
    return slotIsFree
        && view.fence().holders().isEmpty()
        && view.next().gate().isOpen()
        && view.awaitedDependencies().isEmpty()
        && (!delayApplies(view, old) || delay.isZero());
  }

  /**
   * Returns whether a task occupies the slot. During a start-first update, the old task is expected
   * to keep running and does not count.
   */
  static boolean occupiesSlot(SlotView view, PlacedTask placed) {
    boolean expected =
        view.startsFirst() && placed.task().shouldRun() && !placed.needsReplacement();
    return placed.mayBeRunning() && !expected;
  }

  /**
   * Returns whether the restart delay applies, which is only the case if the old task terminated on
   * its own and has the same task template as its replacement.
   */
  static boolean delayApplies(SlotView view, PlacedTask old) {
    return old.task().state().isTerminal()
        && !old.isOnLostNode()
        && !old.isOnDrainedNode()
        && view.matchesNextSpec(old.task());
  }

  private static String describeCause(SlotView view, PlacedTask old) {
    String name = view.nameOf(old.task());
    Optional<String> host = old.node().map(node -> node.meta().name());
    if (old.isStoppedByShutdown()) {
      return "task "
          + name
          + " was stopped by the shutdown of "
          + host.map("node "::concat).orElse("its node");
    }
    if (old.task().status().cause() == Task.StatusCause.INTERRUPTED) {
      return "task " + name + " was " + old.task().status().message();
    }
    if (old.task().state().isTerminal()) {
      String error = old.task().status().error();
      return "task "
          + name
          + " terminated in state "
          + old.task().state().wireName()
          + (error.isEmpty() ? "" : ": " + error);
    }
    if (old.isDisplaced()) {
      return "task " + name + " " + old.volume().orElseThrow().describeDisplacement();
    }
    if (!old.isOnLostNode() && !old.isOnDrainedNode()) {
      return "task "
          + name
          + " lost its lease during a restart of skepd on node "
          + host.orElseThrow();
    }
    return host.isEmpty()
        ? "task " + name + " was on a node that left the cluster"
        : "task "
            + name
            + " was on node "
            + host.get()
            + (old.isOnLostNode() ? ", which is down" : ", which is drained");
  }

  private static String describeStart(
      SlotView view, PlacedTask old, TaskState desired, Duration delay) {
    if (desired != TaskState.READY) {
      return "; the replacement starts immediately";
    }
    if (!view.next().gate().isOpen()) {
      return "; the replacement is " + view.next().gate().message();
    }
    if (!view.fence().holders().isEmpty()) {
      return "; the replacement starts when the previous task is reported stopped or its lease"
          + " expires";
    }
    if (!delayApplies(view, old) && !view.awaitedDependencies().isEmpty()) {
      return "; the replacement is " + view.awaitedDependencies().getFirst().reason().message();
    }
    return delayApplies(view, old)
        ? "; the replacement starts in " + formatDuration(delay)
        : "; the replacement starts when the previous task has stopped";
  }

  private static String formatDuration(Duration duration) {
    return duration.toMillis() % 1000 == 0
        ? duration.toSeconds() + " s"
        : duration.toMillis() + " ms";
  }
}

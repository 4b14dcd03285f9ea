package dev.skep.cli.progress;

import dev.skep.api.model.ReasonCode;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.api.wire.rest.TaskView;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The progress of moving one task off a drained node.
 *
 * @param task the task's display name, such as {@code web.1}
 * @param state how far the task has moved
 * @param detail what the task is waiting for, or where its replacement runs
 */
record DrainProgress(String task, State state, String detail) {
  private static final Set<String> TERMINAL_STATES =
      Set.of("complete", "shutdown", "failed", "rejected", "remove", "orphaned");

  /** The waits of a replacement that end without intervention. */
  private static final Set<ReasonCode> BRIEF_WAITS =
      Set.of(
          ReasonCode.QUOTA_IN_USE,
          ReasonCode.PREDECESSOR_STOPPING,
          ReasonCode.VOLUME_IN_USE,
          ReasonCode.VOLUME_MOVING);

  /** The stages of a task's move. */
  enum State {
    /** The task is waiting for the moves of other replicas. */
    QUEUED,
    /**
     * The task is finishing, stopping or waiting for its budget, or its replacement is starting.
     */
    MOVING,
    /** The task keeps running because its replacement cannot be scheduled. */
    BLOCKED,
    /** The task has left the node, but its replacement cannot be scheduled or has failed. */
    STRANDED,
    /** The task has left the node before it finished its one-time work. */
    INTERRUPTED,
    /** The task has left the node, and its replacement is running if it has one. */
    DONE
  }

  /** Returns whether the task no longer delays the drain. */
  boolean isFinished() {
    return state == State.DONE || state == State.STRANDED || state == State.INTERRUPTED;
  }

  /** Returns the line to show to the user. */
  String line() {
    return task + ": " + detail;
  }

  /**
   * Computes the progress of a task.
   *
   * @param original the task as it was last seen on the drained node
   * @param tasks the current tasks of its service
   * @param nodeIsDown whether the node is down, in which case it cannot report that a task stopped
   * @param wasFinishing whether the task was given time to finish
   */
  static DrainProgress of(
      TaskView original, List<TaskView> tasks, boolean nodeIsDown, boolean wasFinishing) {
    Optional<TaskView> old =
        tasks.stream().filter(task -> task.id().equals(original.id()) && isActive(task)).findAny();
    List<TaskView> successors =
        tasks.stream()
            .filter(task -> task.name().equals(original.name()))
            .filter(task -> task.createdAt().isAfter(original.createdAt()))
            .sorted(Comparator.comparing(TaskView::createdAt).reversed())
            .toList();
    Optional<TaskView> next = successors.stream().filter(DrainProgress::isDesired).findFirst();
    // A release that was rolled back can have left a failed task after the original.
    Optional<String> failure =
        successors.stream()
            .filter(task -> task.upToDate() || !original.upToDate())
            .map(TaskView::error)
            .filter(error -> !error.isEmpty())
            .findFirst();
    if (tasks.stream()
        .anyMatch(task -> task.id().equals(original.id()) && task.state().equals("complete"))) {
      return new DrainProgress(original.name(), State.DONE, "completed");
    }
    if (old.filter(task -> isFinishing(task) || awaitsBudget(task)).isPresent()) {
      return new DrainProgress(original.name(), State.MOVING, old.get().waitingOn());
    }
    if (old.filter(DrainProgress::isDesired).isPresent()) {
      return whileRunning(original.name(), next, failure);
    }
    if (old.isPresent() && !nodeIsDown) {
      return new DrainProgress(original.name(), State.MOVING, "stopping");
    }
    if (wasFinishing && next.filter(DrainProgress::isUnschedulable).isEmpty()) {
      String retry = next.isEmpty() ? "not retried" : "retried";
      return new DrainProgress(
          original.name(), State.INTERRUPTED, "did not finish, and is " + retry);
    }
    String outcome = wasFinishing ? "did not finish" : old.isPresent() ? "node is down" : "stopped";
    return afterStop(original.name(), outcome, next, failure);
  }

  /** Returns the progress of a floating address whose clients the node has received. */
  static DrainProgress ofAddress(NodeView.Address address) {
    State state =
        switch (address.state()) {
          case NodeView.Address.MOVING -> State.MOVING;
          case NodeView.Address.BLOCKED -> State.BLOCKED;
          case NodeView.Address.STRANDED -> State.STRANDED;
          default -> State.DONE;
        };
    return new DrainProgress("floating address " + address.name(), state, address.message());
  }

  private static DrainProgress whileRunning(
      String name, Optional<TaskView> next, Optional<String> failure) {
    if (next.isEmpty()) {
      return new DrainProgress(name, State.QUEUED, "waiting to be moved");
    }
    return new DrainProgress(
        name,
        isUnschedulable(next.get()) ? State.BLOCKED : State.MOVING,
        "still running; " + describe(next.get(), failure));
  }

  private static DrainProgress afterStop(
      String name, String outcome, Optional<TaskView> next, Optional<String> failure) {
    if (next.isEmpty()) {
      return new DrainProgress(name, State.DONE, outcome);
    }
    TaskView replacement = next.get();
    if (hasStarted(replacement)) {
      return new DrainProgress(name, State.DONE, "moved to " + replacement.node());
    }
    return new DrainProgress(
        name,
        isUnschedulable(replacement) || failure.isPresent() ? State.STRANDED : State.MOVING,
        outcome + "; " + describe(replacement, failure));
  }

  private static String describe(TaskView replacement, Optional<String> failure) {
    String where = replacement.node().isEmpty() ? "" : " on " + replacement.node();
    String reason =
        hasStarted(replacement)
            ? ""
            : Optional.of(replacement.waitingOn())
                .filter(text -> !text.isEmpty())
                .or(() -> failure.map(error -> "an earlier attempt failed: " + error))
                .map(text -> ": " + text.replace('\n', ' '))
                .orElse("");
    return "its replacement is " + replacement.state() + where + reason;
  }

  /** Returns whether a task has not terminated. */
  static boolean isActive(TaskView task) {
    return !TERMINAL_STATES.contains(task.state());
  }

  /** Returns whether a task on a drained node performs one-time work that it can still finish. */
  static boolean isFinishing(TaskView task) {
    return task.waitReason() != null && task.waitReason().is(ReasonCode.EVICTION_DEFERRED);
  }

  private static boolean awaitsBudget(TaskView task) {
    return isDesired(task)
        && task.waitReason() != null
        && task.waitReason().has(ReasonCode.BUDGET_EXHAUSTED);
  }

  private static boolean isDesired(TaskView task) {
    return !task.desired().equals("shutdown") && !task.desired().equals("remove");
  }

  private static boolean hasStarted(TaskView task) {
    return task.state().equals("running") || task.state().equals("complete");
  }

  private static boolean isUnschedulable(TaskView task) {
    boolean proceeds =
        task.waitReason() != null && BRIEF_WAITS.stream().anyMatch(task.waitReason()::is);
    return task.node().isEmpty() && !task.waitingOn().isEmpty() && !proceeds;
  }
}

package dev.skep.controllers.health;

import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.TaskState;
import java.util.List;
import java.util.Optional;

/**
 * The progress of one slot toward its service's spec.
 *
 * @param tasks the slot's up-to-date tasks, newest first; there is at least one
 * @param latest the slot's newest task. After an abandoned update, it can be outdated
 */
record SlotProgress(ClusterState state, List<Task> tasks, Task latest) {
  /** Returns the newest up-to-date task. */
  Task newest() {
    return tasks.getFirst();
  }

  /** Returns whether an up-to-date task runs on a node that is not down, or has completed. */
  boolean isConverged() {
    return tasks.stream().anyMatch(this::isRunning)
        || (hasEnded() && newest().state() == TaskState.COMPLETE);
  }

  private boolean isRunning(Task task) {
    return task.desired() == TaskState.RUNNING
        && task.isServing()
        && nodeOf(task).filter(node -> !node.isDown() && !node.isAwaited()).isPresent();
  }

  /** Returns whether the last attempt has failed and has no replacement, or stays unready. */
  boolean hasFailed() {
    return (hasEnded() && newest().state() != TaskState.COMPLETE)
        || (newest().shouldRun() && newest().status().readinessTimedOut() && !isConverged());
  }

  private boolean hasEnded() {
    return latest.id().equals(newest().id()) && tasks.stream().noneMatch(Task::shouldRun);
  }

  /**
   * Returns whether the Docker Engine rejected the most recently terminated task. While a retry is
   * in progress, that task is the only source of this information.
   */
  boolean isRejected() {
    return tasks.stream().noneMatch(task -> task.state() == TaskState.RUNNING)
        && lastExit().filter(task -> task.status().misconfigured()).isPresent();
  }

  /** Returns whether the newest task has no node, for a known reason. */
  boolean isUnplaced() {
    return isWaiting() && newest().node() == null && !isRejected();
  }

  /** Returns whether the slot is running, blocked or finished. */
  boolean isIdle() {
    return newest().state() == TaskState.RUNNING || isWaiting() || isRejected() || hasEnded();
  }

  /**
   * A move, backup, restore or stopping task does not block the slot, because it ends without an
   * operator.
   */
  private boolean isWaiting() {
    return newest().state() != TaskState.RUNNING
        && state
            .waitReason(newest().id())
            .filter(reason -> !reason.is(ReasonCode.Category.VOLUME_BUSY))
            .filter(reason -> !reason.is(ReasonCode.QUOTA_IN_USE))
            .filter(reason -> !reason.is(ReasonCode.PREDECESSOR_STOPPING))
            .isPresent();
  }

  /** Returns the last task that terminated without being shut down. */
  Optional<Task> lastExit() {
    return tasks.stream().filter(SlotProgress::hasExited).findFirst();
  }

  /** Returns whether a task terminated without being shut down. */
  static boolean hasExited(Task task) {
    return switch (task.state()) {
      case COMPLETE, FAILED, REJECTED -> true;
      default -> false;
    };
  }

  /** Returns the hostname of the newest task's node, or an empty string if it has none. */
  String nodeName() {
    return nodeOf(newest()).map(node -> node.meta().name()).orElse("");
  }

  /** Returns why the slot is not running, or an empty string if no reason is known. */
  String problem() {
    return tasks.stream()
        // Errors of a task that was shut down do not apply to its replacement.
        .filter(task -> task.state() != TaskState.SHUTDOWN)
        .map(this::problemOf)
        .filter(text -> !text.isEmpty())
        .findFirst()
        .orElse("");
  }

  private String problemOf(Task task) {
    Task.Status status = task.status();
    return status.error().isEmpty()
        ? state.waitReason(task.id()).or(status::waitReason).map(Reason::message).orElse("")
        : status.error();
  }

  private Optional<Node> nodeOf(Task task) {
    return Optional.ofNullable(task.node()).flatMap(state::node);
  }
}

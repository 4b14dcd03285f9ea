package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Reason;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.EventHistory;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.placement.EvictionReason;
import dev.skep.controllers.slots.RestartRule;
import java.util.List;
import java.util.Optional;

/**
 * Checks that task history, events, wait reasons and restart attempts do not grow without limit.
 */
final class GrowthLimitInvariant implements Invariant {
  /**
   * Number of extra terminated tasks per slot that may await deletion while the store is degraded.
   */
  private static final int SLACK = 6;

  private static final int EVENT_CHECK_INTERVAL = 200;

  private int commits;

  @Override
  public void check(Commit commit) {
    for (Change change : commit.committed().changes()) {
      switch (change) {
        case Change.Created(Task task) -> {
          ClusterState plannedState =
              commit.planned().map(PlannedTransaction::baseState).orElse(commit.before());
          checkHistory(commit.after(), task);
          if (!isDisplacement(plannedState, task)) {
            checkCountsAsAttempt(plannedState, task);
            checkAttempts(commit.after(), task, lastShutdownVersion(plannedState, task));
          }
        }
        case Change.WaitReasonChanged(Kind kind, Id object, _) ->
            checkWaitReason(commit.after(), kind, object);
        case Change.Deleted(Resource deleted) ->
            checkWaitReason(commit.after(), deleted.kind(), deleted.id());
        default -> {}
      }
    }
    if (++commits % EVENT_CHECK_INTERVAL == 0) {
      checkEvents(commit.after());
    }
  }

  private static void checkEvents(ClusterState state) {
    long events = state.events().count();
    if (events > ClusterState.MAX_EVENTS) {
      throw new InvariantViolation("the number of events is limited", events + " events");
    }
    long entries = state.history().recent().count();
    if (entries > EventHistory.MAX_ENTRIES) {
      throw new InvariantViolation("the number of events is limited", entries + " history entries");
    }
  }

  /**
   * Returns whether a task replaces one whose volume moved or whose host or engine stopped, which
   * needs no restart attempt.
   */
  private static boolean isDisplacement(ClusterState state, Task task) {
    return state
        .tasksInSlot(task.service(), task.slotKey())
        .filter(Task::shouldRun)
        .anyMatch(other -> isInterrupted(state, other) || TaskOracle.isDisplaced(state, other));
  }

  /** Returns whether a task's agent reported an interruption, or its host is or goes down. */
  private static boolean isInterrupted(ClusterState state, Task task) {
    return task.state().isTerminal()
        ? task.status().cause() == Task.StatusCause.INTERRUPTED
        : task.node() != null
            && state
                .node(task.node())
                .filter(node -> !node.isDown() && !node.isShuttingDown())
                .isEmpty();
  }

  /**
   * Checks that the replacement of a task that failed on its own uses up an attempt. The other
   * checks rely on the task's record of that.
   */
  private static void checkCountsAsAttempt(ClusterState state, Task task) {
    List<Task> replaced =
        state.tasksInSlot(task.service(), task.slotKey()).filter(Task::shouldRun).toList();
    if (task.displacement()
        && !replaced.isEmpty()
        && replaced.stream().allMatch(other -> other.state() == TaskState.FAILED)) {
      throw new InvariantViolation(
          "only an interruption needs no restart attempt", TraceFormatter.describe(task));
    }
  }

  private static void checkHistory(ClusterState state, Task task) {
    RestartPolicy policy = state.serviceRevision(task.revision()).orElseThrow().spec().restart();
    long retained =
        state
            .tasksInSlot(task.service(), task.slotKey())
            .filter(other -> other.state().isTerminal())
            .count();
    if (retained > limit(state, policy) + SLACK) {
      throw new InvariantViolation(
          "task history is limited",
          retained + " terminated tasks in the slot of " + TraceFormatter.describe(task));
    }
  }

  private static void checkAttempts(ClusterState state, Task task, long lastShutdownVersion) {
    RestartPolicy policy = state.serviceRevision(task.revision()).orElseThrow().spec().restart();
    long attempts =
        state
            .tasksInSlot(task.service(), task.slotKey())
            .filter(other -> other.revision().equals(task.revision()))
            .filter(other -> other.desired() != TaskState.REMOVE)
            // A rebalance, a shutdown or a volume operation does not use up an attempt.
            .filter(other -> other.moveTarget() == null && !other.displacement())
            .filter(other -> other.meta().version() > lastShutdownVersion)
            .count();
    boolean limited = policy.maxAttempts() > 0 && policy.window().isZero();
    // An evicted task counts as an attempt only after it has stopped, and its node may get another
    // task in the meantime.
    long evicted =
        task.slotNode() == null
            ? 0
            : state
                .tasksInSlot(task.service(), task.slotKey())
                .filter(other -> EvictionReason.wasEvicted(other, state))
                .count();
    if (limited && attempts > policy.maxAttempts() + 1 + evicted) {
      throw new InvariantViolation(
          "restart attempts are limited",
          attempts + " tasks, including " + TraceFormatter.describe(task));
    }
  }

  /**
   * Returns the version of the slot's last per-node task that was shut down by a controller, or 0
   * if there is none. The attempt count restarts from that point. This uses the state that the plan
   * was based on, because the task's exit may not have been reported until later.
   */
  private static long lastShutdownVersion(ClusterState state, Task task) {
    return state
        .tasksInSlot(task.service(), task.slotKey())
        .filter(other -> other.slotNode() != null && !other.shouldRun())
        .filter(other -> !RestartRule.terminatedOnItsOwn(other))
        .mapToLong(other -> other.meta().version())
        .max()
        .orElse(0);
  }

  /** Returns the maximum number of tasks retained in a slot, including the running one. */
  static long limit(ClusterState state, RestartPolicy policy) {
    int history = state.cluster().map(Cluster::spec).orElseThrow().taskHistoryLimit();
    return policy.maxAttempts() > 0 ? policy.maxAttempts() + 1 : history;
  }

  /** Checks that no wait reason is stored for an object that does not exist. */
  private static void checkWaitReason(ClusterState state, Kind kind, Id object) {
    Optional<Reason> reason = state.waitReason(object);
    if (reason.isPresent() && state.resource(kind, object).isEmpty()) {
      throw new InvariantViolation(
          "wait reasons refer to existing objects",
          kind.displayName() + " " + object + ": " + reason.get());
    }
  }
}

package dev.skep.controllers.slots;

import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.value.TaskState;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** Decides whether a restart policy allows another replacement in a slot. */
public final class RestartRule {
  private RestartRule() {}

  /**
   * Returns whether the newest task of a slot can be replaced.
   *
   * @param history the slot's tasks with an equivalent task template, oldest first and ending with
   *     the task to replace. Tasks of an earlier spec are excluded, so a spec change resets the
   *     count. For a global service, the count also resets after a task was shut down on the node
   */
  public static boolean allows(RestartPolicy policy, List<Task> history) {
    if (history.isEmpty()) {
      return policy.condition() != RestartPolicy.Condition.NONE;
    }
    Task terminated = history.getLast();
    return matchesCondition(policy.condition(), terminated.state())
        && hasAttemptsLeft(policy, history);
  }

  /** Returns whether a task terminated on its own instead of being shut down. */
  public static boolean terminatedOnItsOwn(Task task) {
    return switch (task.state()) {
      case COMPLETE, FAILED, REJECTED -> true;
      default -> false;
    };
  }

  /**
   * Returns whether the restart policy determines if a node's slot gets another task after this
   * one. That is not the case after a shutdown, unless it ended one-time work or an attempt that
   * missed its start deadline.
   */
  public static boolean endsAttemptOnNode(Task task) {
    return terminatedOnItsOwn(task)
        || task.eviction() == Task.EvictionCause.DRAIN_TIMEOUT_EXCEEDED
        || task.eviction() == Task.EvictionCause.START_DEADLINE_EXCEEDED
        || task.eviction() == Task.EvictionCause.NODE_LOST;
  }

  private static boolean matchesCondition(RestartPolicy.Condition condition, TaskState state) {
    return switch (condition) {
      case NONE -> false;
      case ON_FAILURE -> state != TaskState.COMPLETE;
      case ANY -> true;
    };
  }

  /**
   * Returns whether restart attempts remain. Every task in the history except the first counts as a
   * restart, unless it is a {@linkplain Task#displacement displacement} or a rebalance caused it.
   */
  private static boolean hasAttemptsLeft(RestartPolicy policy, List<Task> history) {
    if (policy.maxAttempts() == 0) {
      return true;
    }
    List<Task> restarts =
        history.subList(firstAttempt(history) + 1, history.size()).stream()
            .filter(task -> task.moveTarget() == null && !task.displacement())
            .toList();
    return countInWindow(policy.window(), history.getLast(), restarts) < policy.maxAttempts();
  }

  /**
   * Returns the index of the task from which restarts are counted. As in Swarm, a task created
   * because its node became eligible again does not count as a restart.
   */
  private static int firstAttempt(List<Task> history) {
    for (int i = history.size() - 1; i > 0; i--) {
      if (history.get(i).slotNode() != null && !endsAttemptOnNode(history.get(i - 1))) {
        return i;
      }
    }
    return 0;
  }

  private static long countInWindow(Duration window, Task terminated, List<Task> restarts) {
    if (window.isZero()) {
      return restarts.size();
    }
    Instant from = terminated.status().at().minus(window);
    return restarts.stream().filter(task -> !task.meta().createdAt().isBefore(from)).count();
  }
}

package dev.skep.controllers.placement;

import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Task;
import dev.skep.api.model.Task.EvictionCause;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.TaskState;
import java.time.Duration;
import java.util.Optional;

/**
 * The reason why a task was evicted from its node. The cause is stored on the task. The detail is
 * the task's wait reason until the task has stopped, and its message is the task's error afterward.
 *
 * @param cause the cause, on which controllers base their decisions
 * @param detail the reason that users see
 */
public record EvictionReason(EvictionCause cause, Reason detail) {
  /**
   * The eviction reason for a task whose node no longer satisfies its constraints or reservations.
   * The message matches Swarm's.
   */
  public static final EvictionReason CONSTRAINTS_NOT_MET =
      new EvictionReason(
          EvictionCause.CONSTRAINTS_NOT_MET, ReasonCode.CONSTRAINTS_NO_LONGER_MET.of());

  /**
   * The eviction reason for a task on a drained node. Its detail is not stored, because the task
   * ends in the {@code shutdown} state without an error, as in Swarm.
   */
  public static final EvictionReason NODE_DRAINED =
      new EvictionReason(EvictionCause.NODE_DRAINED, ReasonCode.ASSIGNED_NODE_DRAINED.of());

  /** The eviction reason for a task on a node that is drained because its host shuts down. */
  public static final EvictionReason NODE_SHUTTING_DOWN =
      new EvictionReason(EvictionCause.NODE_DRAINED, ReasonCode.ASSIGNED_NODE_SHUTTING_DOWN.of());

  /**
   * Returns the eviction reason for a task that {@linkplain RuleViolations#shouldLeave should
   * leave}.
   *
   * @param violation the rule that the task violates, or empty if it moves to a follower
   */
  public static EvictionReason ruleViolated(Optional<Reason> violation) {
    return new EvictionReason(
        EvictionCause.CONSTRAINTS_NOT_MET,
        ReasonCode.PLACEMENT_RULE_VIOLATED.of().causedBy(violation.stream().toList()));
  }

  /** Returns whether the task stops only if it is replaced, regardless of its restart policy. */
  public boolean needsReplacement() {
    return detail.is(ReasonCode.PLACEMENT_RULE_VIOLATED);
  }

  /** Returns the eviction reason for a task that exceeded its start deadline in the given state. */
  public static EvictionReason deadlineExceeded(TaskState state, Duration time, String host) {
    return new EvictionReason(
        EvictionCause.START_DEADLINE_EXCEEDED,
        ReasonCode.START_DEADLINE_EXCEEDED.of(state.wireName(), formatDuration(time), host));
  }

  private static String formatDuration(Duration time) {
    return time.toSeconds() < 120 ? time.toSeconds() + " s" : time.toMinutes() + " min";
  }

  /** Returns the human-readable message. */
  public String message() {
    return detail.message();
  }

  /** Returns whether a task was evicted, unless its node was drained or a rebalance stopped it. */
  public static boolean wasEvicted(Task task, ClusterState state) {
    EvictionCause cause = task.eviction();
    return (cause == EvictionCause.CONSTRAINTS_NOT_MET
            || cause == EvictionCause.START_DEADLINE_EXCEEDED)
        && task.node() != null
        && (task.state() == TaskState.REJECTED || state.waitReason(task.id()).isPresent());
  }

  /**
   * Returns whether a task was evicted for exceeding its start deadline, in which case the next
   * attempt should avoid the same node.
   */
  public static boolean exceededDeadline(Task task, ClusterState state) {
    return task.eviction() == EvictionCause.START_DEADLINE_EXCEEDED && wasEvicted(task, state);
  }
}

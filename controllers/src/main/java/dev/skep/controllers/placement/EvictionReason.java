package dev.skep.controllers.placement;

import dev.skep.api.model.Task;
import dev.skep.api.model.Task.EvictionCause;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.TaskState;
import java.time.Duration;
import java.util.Optional;

/**
 * The reason why a task was evicted from its node. The cause is stored on the task. The message is
 * stored as the task's wait reason until the task has stopped, and as its error afterward.
 *
 * @param cause the cause, on which controllers base their decisions
 * @param message the human-readable message
 */
public record EvictionReason(EvictionCause cause, String message) {
  /**
   * The eviction reason for a task whose node no longer satisfies its constraints or reservations.
   * The message matches Swarm's.
   */
  public static final EvictionReason CONSTRAINTS_NOT_MET =
      new EvictionReason(
          EvictionCause.CONSTRAINTS_NOT_MET, "assigned node no longer meets constraints");

  /**
   * The eviction reason for a task on a drained node. Its message is not stored, because the task
   * ends in the {@code shutdown} state without an error, as in Swarm.
   */
  public static final EvictionReason NODE_DRAINED =
      new EvictionReason(EvictionCause.NODE_DRAINED, "assigned node is drained");

  /** Returns the eviction reason for a task that exceeded its start deadline in the given state. */
  public static EvictionReason deadlineExceeded(TaskState state, Duration time, String host) {
    return new EvictionReason(
        EvictionCause.START_DEADLINE_EXCEEDED,
        "start deadline exceeded: "
            + state.wireName()
            + " for "
            + formatDuration(time)
            + " on node "
            + host);
  }

  private static String formatDuration(Duration time) {
    return time.toSeconds() < 120 ? time.toSeconds() + " s" : time.toMinutes() + " min";
  }

  /**
   * Returns the reason why a task was evicted, or empty if it was not evicted, its node was
   * drained, or a rebalance stopped it.
   */
  public static Optional<EvictionReason> of(Task task, ClusterState state) {
    EvictionCause cause = task.eviction();
    if (cause == null
        || (cause != EvictionCause.CONSTRAINTS_NOT_MET
            && cause != EvictionCause.START_DEADLINE_EXCEEDED)
        || task.node() == null) {
      return Optional.empty();
    }
    Optional<String> message =
        task.state() == TaskState.REJECTED
            ? Optional.of(task.status().error())
            : state.waitReason(task.id());
    return message.map(text -> new EvictionReason(cause, text));
  }

  /**
   * Returns whether the task exceeded its start deadline, in which case the next attempt should
   * avoid the same node.
   */
  public boolean isDeadlineExceeded() {
    return cause == EvictionCause.START_DEADLINE_EXCEEDED;
  }
}

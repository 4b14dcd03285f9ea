package dev.skep.agent.task;

import dev.skep.api.value.TaskState;

/** The agent's target outcome for a task, derived from its desired state and assignment. */
public enum TaskGoal {
  /**
   * Create the container but do not start it yet, for example because a replacement task must wait
   * for its predecessor.
   */
  PREPARE,
  /** Run the container until it exits or the goal changes. */
  RUN,
  /** Stop the container but keep it for the task history. */
  STOP,
  /** Remove the container and all other resources, because the task is no longer assigned. */
  DISCARD;

  /** Returns the goal that corresponds to a task's desired state. */
  public static TaskGoal of(TaskState desired) {
    if (desired.isAfter(TaskState.COMPLETE)) {
      return STOP;
    }
    return desired.isAfter(TaskState.READY) ? RUN : PREPARE;
  }
}

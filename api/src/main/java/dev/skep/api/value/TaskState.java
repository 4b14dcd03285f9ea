package dev.skep.api.value;

import java.util.Locale;

/**
 * The states of a task, with the same names and order as in Swarm. A task's observed and desired
 * states only ever advance. The desired state is one of {@link #READY}, {@link #RUNNING}, {@link
 * #COMPLETE}, {@link #SHUTDOWN}, and {@link #REMOVE}.
 */
public enum TaskState {
  NEW,
  PENDING,
  ASSIGNED,
  ACCEPTED,
  PREPARING,
  READY,
  STARTING,
  RUNNING,
  COMPLETE,
  SHUTDOWN,
  FAILED,
  REJECTED,
  REMOVE,
  ORPHANED;

  /**
   * Returns whether a task in this state will never run again, which is true for all states after
   * {@link #RUNNING}.
   */
  public boolean isTerminal() {
    return isAfter(RUNNING);
  }

  /** Returns whether this state comes after the other state. */
  public boolean isAfter(TaskState other) {
    return compareTo(other) > 0;
  }

  /** Returns the lowercase name used in APIs and CLI output. */
  public String wireName() {
    return name().toLowerCase(Locale.ROOT);
  }
}

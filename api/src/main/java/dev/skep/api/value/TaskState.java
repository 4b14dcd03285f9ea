package dev.skep.api.value;

import java.util.Locale;

/**
 * The states of a task, with the same names and numbers as in Swarm. A task's observed and desired
 * states only ever advance. The desired state is one of {@link #READY}, {@link #RUNNING}, {@link
 * #COMPLETE}, {@link #SHUTDOWN}, and {@link #REMOVE}.
 */
public enum TaskState {
  NEW(0),
  PENDING(64),
  ASSIGNED(192),
  ACCEPTED(256),
  PREPARING(320),
  READY(384),
  STARTING(448),
  RUNNING(512),
  COMPLETE(576),
  SHUTDOWN(640),
  FAILED(704),
  REJECTED(768),
  REMOVE(800),
  ORPHANED(832);

  private final int number;

  TaskState(int number) {
    this.number = number;
  }

  /**
   * Returns Swarm's numeric value for this state. The gaps between values allow for future states.
   */
  public int number() {
    return number;
  }

  /**
   * Returns whether a task in this state will never run again, which is true for all states after
   * {@link #RUNNING}.
   */
  public boolean isTerminal() {
    return number > RUNNING.number;
  }

  /** Returns whether this state comes after the other state. */
  public boolean isAfter(TaskState other) {
    return number > other.number;
  }

  /** Returns the lowercase name used in APIs and CLI output. */
  public String wireName() {
    return name().toLowerCase(Locale.ROOT);
  }
}

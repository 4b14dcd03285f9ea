package dev.skep.agent.task;

/**
 * The results of a task's hooks and readiness check.
 *
 * @param readinessMessage the status message of a task that is not ready
 */
public record LifecycleStatus(
    Hooks postStart, Hooks preStop, Readiness readiness, String readinessMessage) {
  /** The status of a task that has neither hooks nor a readiness check. */
  public static final LifecycleStatus NONE =
      new LifecycleStatus(Hooks.NONE, Hooks.NONE, Readiness.READY, "");

  /**
   * The progress of the hooks of one kind.
   *
   * @param message the current hook or the result, or empty if no hook has started. It is stored in
   *     the Raft log, so it contains neither commands nor their output.
   */
  public record Hooks(Phase phase, String message) {
    /** There are no hooks to run. */
    public static final Hooks NONE = new Hooks(Phase.SUCCEEDED, "");

    /** The first hook has not started. */
    public static final Hooks PENDING = new Hooks(Phase.UNFINISHED, "");

    /** Returns whether a hook has started. */
    public boolean hasStarted() {
      return !message.isEmpty();
    }
  }

  /** The outcome of the hooks of one kind. */
  public enum Phase {
    UNFINISHED,
    SUCCEEDED,
    FAILED
  }

  /** The result of a readiness check. */
  public enum Readiness {
    READY,
    NOT_READY,
    /** The task has been unready for the check's start period. */
    TIMED_OUT,
    /** Only the managers have the result of the previous agent process. */
    UNKNOWN
  }
}

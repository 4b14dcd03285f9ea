package dev.skep.agent.task;

import dev.skep.api.model.Task;
import dev.skep.api.model.Task.StatusCause;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * All inputs that determine the next action for a task.
 *
 * @param goal the outcome that the agent works toward
 * @param lastStatus the last reported status, initially {@code assigned}
 * @param observed the observed state of the container
 * @param failure the error that prevents the task from continuing, or null if there is none
 * @param waitingFor the dependencies that must arrive before the container can be created, or an
 *     empty string if there are none
 * @param signaledAt when the stop signal was sent, or null if it has not been sent; the process may
 *     have exited since
 * @param stopGracePeriod the time between the stop signal and the kill
 * @param resuming whether the task was interrupted and should run again without a manager; see
 *     {@link TaskStateMachine}
 * @param adopted whether the container has never started and may be incomplete, because it was
 *     created by an earlier agent process or by a call whose response was lost
 * @param neverStarted whether it is certain that no agent process has started the container, which
 *     a cached status cannot prove because the cache is written with a delay
 * @param healthCheckMessage why a container that is slow to start is not healthy yet, or an empty
 *     string
 * @param filesRemoved whether the task's files are known to have been removed
 * @param holdReason why the container must not be started yet, or an empty string if it may start
 * @param fenceReason the user-facing reason why the task must stop even though it should be
 *     running, or an empty string if it may continue
 * @param killImmediately whether a fenced task must be killed without a grace period
 * @param interruption what stopped the container from outside, such as {@code a reboot of its
 *     host}, or an empty string if nothing did
 * @param oneTime whether the task performs one-time work, for which an interruption is a failure
 * @param pausedSince when the container was first seen paused, or null if it is not paused
 * @param oomKills the number of kills for lack of memory to report
 * @param lifecycle the results of the hooks and the readiness check
 */
public record TaskContext(
    TaskGoal goal,
    Task.Status lastStatus,
    ObservedContainer observed,
    @Nullable Failure failure,
    String waitingFor,
    @Nullable Instant signaledAt,
    Duration stopGracePeriod,
    boolean resuming,
    boolean adopted,
    boolean neverStarted,
    String healthCheckMessage,
    boolean filesRemoved,
    String holdReason,
    String fenceReason,
    boolean killImmediately,
    String interruption,
    boolean oneTime,
    @Nullable Instant pausedSince,
    int oomKills,
    LifecycleStatus lifecycle) {

  /**
   * Returns whether the managers have requested a stop that has not begun, and that no fence makes
   * urgent.
   */
  public boolean allowsPreStop() {
    return goal == TaskGoal.STOP
        && signaledAt == null
        && fenceReason.isEmpty()
        && failure == null
        && !lastStatus.state().isTerminal();
  }

  /**
   * An error that prevents a task from continuing.
   *
   * @param error the user-facing error message
   * @param note additional context, such as the error of a failed pull, or an empty string if there
   *     is none
   * @param cause the classification of the error, or null if it has none
   */
  public record Failure(String error, String note, @Nullable StatusCause cause) {
    /** Creates a failure that may be transient. */
    public Failure(String error, String note) {
      this(error, note, null);
    }
  }
}

package dev.skep.controllers.task;

import dev.skep.api.Id;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.util.Backoff;
import dev.skep.api.value.TaskState;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * Computes the restart back-off for tasks that keep failing. The first restart uses the restart
 * policy's delay, and each further restart waits twice as long. Each task records the number of
 * failures that preceded it, so the back-off does not depend on the task history.
 */
final class RestartBackoff {
  /**
   * Maximum back-off, which limits how long a task waits after the cause of its failures has been
   * fixed. A longer delay in the restart policy takes precedence.
   */
  static final Duration MAX_BACKOFF = Duration.ofSeconds(30);

  /** Time for which a task must have run for its failure to start a new series. */
  static final Duration STABLE_RUN = Duration.ofMinutes(1);

  /** The delay that is doubled if the restart policy has a shorter one, or none. */
  private static final Duration MIN_BASE = Duration.ofMillis(250);

  private RestartBackoff() {}

  /**
   * Returns the number of consecutive failures in a slot up to and including a task, or 0 if the
   * task did not fail.
   *
   * @param nextRevision the revision of the slot's next task; a new revision starts a new series
   */
  static int consecutiveFailures(Task task, Id nextRevision) {
    if (task.state() != TaskState.FAILED && task.state() != TaskState.REJECTED) {
      return 0;
    }
    Instant since = task.status().runningSince();
    boolean wasStable = since != null && !task.status().at().isBefore(since.plus(STABLE_RUN));
    return wasStable || !task.revision().equals(nextRevision) ? 1 : task.precedingFailures() + 1;
  }

  /**
   * Returns the delay before a task starts after the given number of consecutive failures. If the
   * policy limits the attempts within a window, those attempts have no back-off. Otherwise they
   * might not fit in the window, and the slot would restart forever.
   */
  static Duration delay(RestartPolicy policy, int failures) {
    int withoutBackoff = policy.window().isZero() ? 1 : Math.max(1, policy.maxAttempts());
    if (failures <= withoutBackoff || policy.delay().compareTo(MAX_BACKOFF) >= 0) {
      return policy.delay();
    }
    Duration base = Collections.max(List.of(policy.delay(), MIN_BASE));
    return new Backoff(base, MAX_BACKOFF).delayAfter(failures - withoutBackoff + 1);
  }

  /**
   * Returns the wait reason of a slot's next attempt, or empty if it only waits for the restart
   * delay after a single failure.
   *
   * @param last the last task that terminated
   * @param failures the number of consecutive failures, including that of {@code last}
   * @param next the time of the next attempt
   */
  static Optional<Reason> waitReason(Task last, int failures, Instant next) {
    Instant until = next.truncatedTo(ChronoUnit.SECONDS);
    String error = last.status().error();
    if (last.status().misconfigured()) {
      return Optional.of(ReasonCode.CONFIGURATION_REJECTED.of(until, error));
    }
    return failures < 2
        ? Optional.empty()
        : Optional.of(ReasonCode.RESTART_BACKOFF.of(until, failures, error));
  }
}

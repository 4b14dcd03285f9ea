package dev.skep.controllers.health;

import static dev.skep.api.wire.rest.HealthView.degraded;
import static dev.skep.api.wire.rest.HealthView.healthy;

import dev.skep.api.model.HealthReason;
import dev.skep.api.model.JobHistory;
import dev.skep.api.model.JobHistory.Run;
import dev.skep.api.model.JobHistory.State;
import dev.skep.api.model.Service;
import dev.skep.api.wire.rest.HealthView;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;

/**
 * Computes the condition of a triggered job. It is never progressing, because runs are independent
 * of deployments.
 */
final class TriggeredJobHealth {
  private TriggeredJobHealth() {}

  /** Returns the condition of a job whose current run, if any, is not blocked. */
  static HealthView of(Service service) {
    JobHistory history = service.jobHistoryOrEmpty();
    return history
        .lastFinished()
        .flatMap(run -> failure(service.meta().name(), run))
        .or(() -> history.find(State.RUNNING).map(TriggeredJobHealth::running))
        .orElseGet(() -> idle(history, service.meta().createdAt()));
  }

  private static Optional<HealthView> failure(String job, Run run) {
    String command =
        run.startedAt() == null
            ? "skep job history " + job
            : "skep job logs " + job + " --run " + run.number();
    String message = "run " + run.number() + ": " + run.message() + "; see '" + command + "'";
    Instant since = Objects.requireNonNull(run.finishedAt());
    return switch (run.state()) {
      case FAILED ->
          Optional.of(
              degraded(HealthReason.JOB_RUN_FAILED, message, since)
                  .withRemedy(command, "see why the run failed"));
      case TIMED_OUT ->
          Optional.of(
              degraded(HealthReason.JOB_RUN_TIMED_OUT, message, since)
                  .withRemedy(command, "see why the run failed"));
      case QUEUED, RUNNING, SUCCEEDED -> Optional.empty();
    };
  }

  private static HealthView running(Run run) {
    String message = "run " + run.number() + " is in progress";
    return healthy(HealthReason.RUNNING, message, Objects.requireNonNull(run.startedAt()));
  }

  private static HealthView idle(JobHistory history, Instant created) {
    Optional<Run> last = history.lastFinished();
    return healthy(
        history.suspended() ? HealthReason.SUSPENDED : HealthReason.IDLE,
        last.map(run -> "run " + run.number() + " succeeded").orElse("the job has not run yet"),
        last.map(Run::finishedAt).orElse(created));
  }
}

package dev.skep.controllers.health;

import dev.skep.api.model.JobHistory;
import dev.skep.api.model.Node;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.BackupTargets;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.rest.HealthView;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;

/** Computes the condition of a backup. It reports a wrong name before the next run fails. */
final class BackupHealth {
  private BackupHealth() {}

  static HealthView of(ClusterState state, ScheduledBackup backup) {
    Instant updated = backup.meta().updatedAt();
    return BackupTargets.findMissingSecret(state, backup.spec())
        .map(message -> HealthView.degraded("SecretNotFound", message, updated))
        .or(() -> backup.activeRestores().findFirst().map(restore -> restoring(state, restore)))
        .or(() ->
            findFailure(backup.history(), "BackupFailed", "run ")
                .map(failed -> withRetry(failed, backup.history(), backup.meta().name())))
        .or(() ->
            findFailure(backup.verification().history(), "VerificationFailed", "verification ")
                .map(failed ->
                    withRetry(
                        failed,
                        backup.verification().history(),
                        "--verify " + backup.meta().name())))
        .or(() ->
            findUnavailableVolume(state, backup)
                .map(message -> HealthView.degraded("VolumeUnavailable", message, updated)))
        .orElseGet(() -> healthy(backup, updated));
  }

  private static Optional<HealthView> findFailure(JobHistory history, String reason, String noun) {
    return history
        .lastFinished()
        .filter(run -> run.state() != JobHistory.State.SUCCEEDED)
        .map(run ->
            HealthView.degraded(
                reason,
                noun + run.number() + ": " + run.message(),
                Objects.requireNonNull(run.finishedAt())));
  }

  /** Adds the remedy for a failure that otherwise lasts until the next due time. */
  private static HealthView withRetry(HealthView failed, JobHistory history, String arguments) {
    boolean retrying =
        history.find(JobHistory.State.RUNNING).isPresent()
            || history.find(JobHistory.State.QUEUED).isPresent();
    String remedy = "; to try again, run 'skep backup run " + arguments + "'";
    return retrying
        ? failed
        : HealthView.degraded(failed.reason(), failed.message() + remedy, failed.since());
  }

  private static Optional<String> findUnavailableVolume(
      ClusterState state, ScheduledBackup backup) {
    return BackupTargets.of(state, backup.spec()).stream()
        .flatMap(target ->
            BackupTargets.findProblem(state, target)
                .map(problem -> target + ": " + problem)
                .stream())
        .findFirst();
  }

  private static HealthView restoring(ClusterState state, VolumeRestore restore) {
    String message = "restoring volume " + restore.volume();
    return state.node(restore.node()).filter(Node::isDown).isPresent()
        ? HealthView.degraded(
            "VolumeUnavailable",
            "%s on a node that is down; if the node is lost, run 'skep volume restore --cancel %s'"
                .formatted(message, restore.volume()),
            restore.startedAt())
        : HealthView.progressing("Restoring", message, restore.startedAt());
  }

  private static HealthView healthy(ScheduledBackup backup, Instant since) {
    JobHistory history = backup.history();
    return backup
        .running()
        .map(run -> HealthView.healthy("Running", "run " + run.number() + " is in progress", since))
        .or(() ->
            backup
                .verification()
                .running()
                .map(run ->
                    HealthView.healthy(
                        "Verifying", "verification " + run.number() + " is in progress", since)))
        .or(() ->
            history
                .find(JobHistory.State.QUEUED)
                .map(run ->
                    HealthView.healthy(
                        "Queued",
                        "run " + run.number() + " starts when no other backup uses the repository",
                        since)))
        .orElseGet(() ->
            HealthView.healthy(
                backup.spec().suspend() ? "Suspended" : "Idle",
                history
                    .lastFinished()
                    .map(run -> "run " + run.number() + " succeeded")
                    .orElse(
                        "the backup has not run yet; test it with 'skep backup run --wait %s'"
                            .formatted(backup.meta().name())),
                since));
  }
}

package dev.skep.controllers.health;

import dev.skep.api.model.HealthReason;
import dev.skep.api.model.JobHistory;
import dev.skep.api.model.Node;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.volume.BackupTargets;
import dev.skep.api.volume.LastBackup;
import dev.skep.api.volume.VolumeRecovery;
import dev.skep.api.wire.rest.HealthView;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** Computes the condition of a backup. It reports a wrong name before the next run fails. */
final class BackupHealth {
  private BackupHealth() {}

  static HealthView of(ClusterState state, ScheduledBackup backup) {
    Instant updated = backup.meta().updatedAt();
    String retry = "skep backup run " + backup.meta().name();
    String verify = "skep backup run --verify " + backup.meta().name();
    return BackupTargets.findMissingSecret(state, backup.spec())
        .map(message -> HealthView.degraded(HealthReason.SECRET_NOT_FOUND, message, updated))
        .or(() -> backup.activeRestores().findFirst().map(restore -> restoring(state, restore)))
        .or(() -> findExpiry(state, backup))
        .or(() -> findLostVolume(state, backup))
        .or(() -> findUnconfirmedRestore(backup, retry))
        .or(() -> findFailure(backup.history(), HealthReason.BACKUP_FAILED, "run", retry))
        .or(() ->
            findFailure(
                backup.verification().history(),
                HealthReason.VERIFICATION_FAILED,
                "verification",
                verify))
        .or(() -> findUnavailableVolume(state, backup))
        .orElseGet(() -> healthy(backup, updated));
  }

  /**
   * Reports a failure, which lasts until the next attempt succeeds. The command that starts one
   * comes first, because the advice in the recorded cause may no longer apply.
   */
  private static Optional<HealthView> findFailure(
      JobHistory history, HealthReason reason, String noun, String retry) {
    boolean retrying =
        history.find(JobHistory.State.RUNNING).isPresent()
            || history.find(JobHistory.State.QUEUED).isPresent();
    String remedy = retrying ? "" : " (retry with '" + retry + "')";
    return history
        .lastFinished()
        .filter(run -> run.state() != JobHistory.State.SUCCEEDED)
        .map(run ->
            HealthView.degraded(
                reason,
                "%s %d failed%s: %s".formatted(noun, run.number(), remedy, run.message()),
                Objects.requireNonNull(run.finishedAt())));
  }

  private static Optional<HealthView> findUnconfirmedRestore(ScheduledBackup backup, String run) {
    return backup.history().suspended() && backup.spec().job().schedule().isPresent()
        ? Optional.of(
            HealthView.degraded(
                HealthReason.RESTORE_UNCONFIRMED,
                "the schedule is suspended since the cluster was restored; if this cluster replaces the original one, resume it with '%s', and otherwise delete the backup"
                    .formatted(run),
                backup.history().handledUntil()))
        : Optional.empty();
  }

  /** Earlier failures no longer count if there is nothing to save, because no run can follow. */
  private static Optional<HealthView> findExpiry(ClusterState state, ScheduledBackup backup) {
    return BackupTargets.haveExpired(state, backup.spec())
        ? Optional.of(
            HealthView.healthy(
                HealthReason.IDLE,
                "there is nothing to save, because the volumes were deleted with an expiring stack",
                backup.meta().updatedAt()))
        : Optional.empty();
  }

  /**
   * Reports a lost volume that has a snapshot, with the same advice as for its services. No run can
   * succeed until then.
   */
  private static Optional<HealthView> findLostVolume(ClusterState state, ScheduledBackup backup) {
    return BackupTargets.of(state, backup.spec()).stream()
        .flatMap(target -> state.volumeByName(target).stream())
        .filter(Volume::hasLostBoundCopy)
        .filter(volume -> LastBackup.of(state, volume.name()).isPresent())
        .map(volume ->
            HealthView.degraded(
                    HealthReason.VOLUME_UNAVAILABLE,
                    "volume %s %s on node %s; %s"
                        .formatted(
                            volume.name(),
                            VolumeRecovery.describeLoss(state, volume),
                            volume.hostname(),
                            VolumeRecovery.options(state, volume.name()).message()),
                    volume.meta().updatedAt())
                .withRemedies(VolumeRecovery.options(state, volume.name()).remedies())
                .withDefaultRemedy(Kind.VOLUME, volume.name()))
        .findFirst();
  }

  private static Optional<HealthView> findUnavailableVolume(
      ClusterState state, ScheduledBackup backup) {
    return BackupTargets.of(state, backup.spec()).stream()
        .flatMap(target ->
            BackupTargets.findProblem(state, target)
                .map(problem -> unavailable(state, backup, target, problem))
                .stream())
        .findFirst();
  }

  private static HealthView unavailable(
      ClusterState state, ScheduledBackup backup, String target, String problem) {
    Optional<Volume> lost = state.volumeByName(target).filter(Volume::isMissingOrOutdated);
    return HealthView.degraded(
        HealthReason.VOLUME_UNAVAILABLE,
        lost.filter(Volume::hasLostBoundCopy)
            .map(it ->
                "volume %s %s on node %s"
                    .formatted(target, VolumeRecovery.describeLoss(state, it), it.hostname()))
            .orElse(target + ": " + problem),
        downSince(
            BackupTargets.locate(state, target).stream(),
            lost.map(Volume::meta).orElse(backup.meta()).updatedAt()));
  }

  /** Returns when the first of some nodes went down, or the fallback if none is down. */
  private static Instant downSince(Stream<Node> nodes, Instant fallback) {
    return nodes
        .filter(Node::isDown)
        .flatMap(node -> Stream.ofNullable(node.status().downSince()))
        .min(Instant::compareTo)
        .orElse(fallback);
  }

  private static HealthView restoring(ClusterState state, VolumeRestore restore) {
    String message = "restoring volume " + restore.volume();
    return state.node(restore.node()).filter(Node::isDown).isPresent()
        ? HealthView.degraded(
            HealthReason.VOLUME_UNAVAILABLE,
            "%s on a node that is down; if the node is lost, run 'skep volume restore --cancel %s'"
                .formatted(message, restore.volume()),
            downSince(state.node(restore.node()).stream(), restore.startedAt()))
        : HealthView.progressing(HealthReason.RESTORING, message, restore.startedAt());
  }

  private static HealthView healthy(ScheduledBackup backup, Instant since) {
    JobHistory history = backup.history();
    return backup
        .running()
        .map(run ->
            HealthView.healthy(
                HealthReason.RUNNING,
                "run "
                    + run.number()
                    + " is in progress"
                    + (run.message().isEmpty() ? "" : "; " + run.message()),
                since))
        .or(() ->
            backup
                .verification()
                .running()
                .map(run ->
                    HealthView.healthy(
                        HealthReason.VERIFYING,
                        "verification " + run.number() + " is in progress",
                        since)))
        .or(() ->
            history
                .find(JobHistory.State.QUEUED)
                .map(run ->
                    HealthView.healthy(
                        HealthReason.QUEUED,
                        "run " + run.number() + " starts when no other backup uses the repository",
                        since)))
        .orElseGet(() ->
            HealthView.healthy(
                backup.spec().suspend() ? HealthReason.SUSPENDED : HealthReason.IDLE,
                history
                    .lastFinished()
                    .map(run -> "run " + run.number() + " succeeded")
                    .orElse(
                        "the backup has not run yet; test it with 'skep backup run %s'"
                            .formatted(backup.meta().name())),
                since));
  }
}

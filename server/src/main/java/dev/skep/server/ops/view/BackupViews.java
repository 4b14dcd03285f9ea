package dev.skep.server.ops.view;

import dev.skep.admission.volume.BackupAdmission;
import dev.skep.admission.volume.VolumeLookup;
import dev.skep.api.model.BackupSpec;
import dev.skep.api.model.JobHistory;
import dev.skep.api.model.SavedSnapshot;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Verification;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.volume.BackupCoverage;
import dev.skep.api.wire.compose.ManifestSpecs;
import dev.skep.api.wire.rest.BackupView;
import dev.skep.api.wire.rest.JobView;
import dev.skep.api.wire.rest.ReasonView;
import dev.skep.controllers.health.ClusterHealth;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Builds the API views of scheduled backups. */
public final class BackupViews {
  private BackupViews() {}

  /** Returns all backups, sorted by name. */
  public static List<BackupView> all(ClusterHealth health) {
    return ObjectViews.all(
        health.state(), Kind.BACKUP, ScheduledBackup.class, backup -> of(health, backup));
  }

  /** Returns the backup with a name or ID, or rejects the request. */
  public static BackupView of(ClusterHealth health, String ref) {
    return of(health, BackupAdmission.find(health.state(), ref));
  }

  private static BackupView of(ClusterHealth health, ScheduledBackup backup) {
    return new BackupView(
        backup.id().toString(),
        backup.meta().name(),
        backup.meta().labels(),
        ManifestSpecs.of(backup),
        health.of(backup),
        JobViews.nextRun(backup.spec().job(), backup.history()),
        backup.lastSuccess(),
        runs(backup.history()),
        backup.results().stream()
            // Saving a snapshot has no outcome until it is marked as complete.
            .filter(result -> result.complete() || !result.error().isEmpty())
            .map(result -> of(health.state(), result))
            .toList(),
        backup.restores().reversed().stream().map(restore -> of(health.state(), restore)).toList(),
        of(backup.spec(), backup.verification()),
        warnings(health.state(), backup),
        backup.meta().createdAt());
  }

  /**
   * No setting saves pushed images, so their warning appears here and not in the cluster status.
   */
  private static List<String> warnings(ClusterState state, ScheduledBackup backup) {
    List<String> warnings = new ArrayList<>(BackupCoverage.warnings(state, backup));
    if (!backup.spec().recipients().isEmpty()) {
      Map<String, String> images = new HashMap<>();
      BackupCoverage.servicesOf(state)
          .values()
          .forEach(spec -> images.put(spec.name(), spec.task().container().image()));
      BackupView.omittedImages(images).ifPresent(warnings::add);
    }
    return warnings;
  }

  private static List<JobView.RunView> runs(JobHistory history) {
    return history.runs().reversed().stream()
        .map(run -> JobViews.of(run, run.message(), List.of()))
        .toList();
  }

  private static BackupView.Verification of(BackupSpec spec, Verification verification) {
    return new BackupView.Verification(
        JobViews.nextRun(spec.verifyJob(), verification.history()),
        verification.lastSuccess(),
        runs(verification.history()),
        verification.results().stream()
            .map(it -> new BackupView.VerificationResult(it.target(), it.snapshot(), it.error()))
            .toList());
  }

  private static BackupView.Result of(ClusterState state, ScheduledBackup.Result result) {
    Optional<SavedSnapshot> snapshot =
        Optional.ofNullable(result.snapshot()).filter(_ -> result.complete());
    return new BackupView.Result(
        result.target(),
        snapshot.map(it -> VolumeLookup.hostname(state, it.node())).orElse(""),
        snapshot.map(SavedSnapshot::id).orElse(""),
        result.pruned(),
        result.error());
  }

  private static BackupView.Restore of(ClusterState state, VolumeRestore restore) {
    return new BackupView.Restore(
        restore.id().toString(),
        restore.volume(),
        restore.source(),
        restore.snapshot(),
        VolumeLookup.hostname(state, restore.node()),
        restore.phase().wireName(),
        restore.startedAt(),
        restore.outcome(),
        restore.failure() == null ? null : ReasonView.of(restore.failure()));
  }
}

package dev.skep.server.ops.view;

import dev.skep.admission.volume.BackupAdmission;
import dev.skep.admission.volume.VolumeLookup;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.compose.ManifestSpecs;
import dev.skep.api.wire.rest.BackupView;
import dev.skep.api.wire.rest.ReasonView;
import dev.skep.controllers.health.ClusterHealth;
import java.util.List;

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
        backup.history().runs().reversed().stream()
            .map(run -> JobViews.of(run, run.message(), List.of()))
            .toList(),
        backup.results().stream().map(result -> of(health.state(), result)).toList(),
        backup.restores().reversed().stream().map(restore -> of(health.state(), restore)).toList(),
        backup.meta().createdAt());
  }

  private static BackupView.Result of(ClusterState state, ScheduledBackup.Result result) {
    return new BackupView.Result(
        result.target(),
        result.node() == null ? "" : VolumeLookup.hostname(state, result.node()),
        result.snapshot(),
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

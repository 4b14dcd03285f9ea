package dev.skep.admission.applyset;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.admission.diff.FieldDiff;
import dev.skep.admission.volume.BackupAdmission;
import dev.skep.api.Id;
import dev.skep.api.intent.DesiredBackup;
import dev.skep.api.model.BackupSpec;
import dev.skep.api.model.BudgetOverride;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.value.Kind;
import dev.skep.api.volume.BackupCoverage;
import dev.skep.api.volume.IncompleteCopies;
import dev.skep.api.volume.IncompleteCopies.FailedDownload;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The rules for creating, updating and deleting backups. */
final class BackupRules {
  private BackupRules() {}

  /** Creates or updates a backup, and returns it. Its status is preserved. */
  static ScheduledBackup apply(ClusterState state, TransactionBuilder tx, DesiredBackup desired) {
    if (ObjectLookup.findByName(state, Kind.BACKUP, desired.name()).orElse(null)
        instanceof ScheduledBackup before) {
      if (!before.spec().repository().equals(desired.spec().repository())) {
        requireNoRestore(before, "change the repository of");
      }
      ScheduledBackup after =
          before.withSpec(desired.spec()).withMeta(withLabels(before, desired.labels()));
      if (!before.spec().repository().url().equals(desired.spec().repository().url())) {
        // Neither repository would have all snapshots of the run.
        after =
            BackupAdmission.failRun(tx, after, "its repository was changed")
                .withLastSnapshots(List.of())
                .withRetentionDeferredSince(null);
      }
      tx.updateIfChanged(before, after);
      return after;
    }
    ScheduledBackup created =
        ScheduledBackup.of(
            tx.newMetadata(Kind.BACKUP, desired.name(), desired.labels()), desired.spec());
    tx.create(created, FieldDiff.created(created));
    return created;
  }

  /** Deletes a backup. Its snapshots remain in the repository. */
  static void delete(ClusterState state, TransactionBuilder tx, ScheduledBackup backup) {
    requireNoRestore(backup, "delete");
    for (FailedDownload download : IncompleteCopies.failedDownloads(state, backup)) {
      String name = download.copy().name();
      Node node = download.copy().node();
      String problem =
          "node %s still has volume %s, the download of a failed restore of backup %s"
              .formatted(node.meta().name(), name, backup.meta().name());
      String command = "'skep volume rm --force %s'".formatted(name);
      if (!node.isDown()) {
        throw Rejection.failedPrecondition(
            problem,
            "Wait until skep has deleted the volume. If it remains, %s shows why."
                .formatted(command));
      }
      tx.warn(
          new AdmissionWarning(
              ChangeRisk.VOLUME_USAGE, problem + "; when the node is back, run " + command, false));
    }
    tx.delete(backup);
  }

  /** Rejects a transaction that raises the number of backups above the limit. */
  static void checkCount(ClusterState state, TransactionBuilder tx) {
    long created =
        tx.written(ScheduledBackup.class).filter(it -> state.backup(it.id()).isEmpty()).count();
    long deleted =
        tx.mutations().stream()
            .filter(it -> it instanceof Mutation.Delete delete && delete.kind() == Kind.BACKUP)
            .count();
    if (created > 0 && state.count(Kind.BACKUP) + created - deleted > ScheduledBackup.MAX_BACKUPS) {
      throw Rejection.failedPrecondition(
          "a cluster can have at most %d backups; combine or remove some"
              .formatted(ScheduledBackup.MAX_BACKUPS));
    }
  }

  /** Names the volumes that the backups will not save after a transaction. */
  static void warnAboutOmissions(ClusterState state, TransactionBuilder tx) {
    Map<String, BackupSpec> backups = new TreeMap<>();
    Stream.concat(state.backups(), tx.written(ScheduledBackup.class))
        .forEach(backup -> backups.put(backup.meta().name(), backup.spec()));
    if (backups.isEmpty()) {
      return;
    }
    List<BackupSpec> all = List.copyOf(backups.values());
    Map<Id, ServiceSpec> before = BackupCoverage.servicesOf(state);
    Map<Id, ServiceSpec> after = tx.servicesAfter(state);
    backups.forEach((name, spec) -> {
      // An apply of other objects reports only the omissions that it adds.
      List<String> known =
          tx.written(Kind.BACKUP, name).isPresent()
              ? List.of()
              : BackupCoverage.omissions(state, spec, all, before);
      BackupCoverage.omissions(state, spec, all, after).stream()
          .filter(omission -> !known.contains(omission))
          .forEach(omission ->
              tx.warn(
                  new AdmissionWarning(
                      ChangeRisk.BACKUP_INCOMPLETE, "backup " + name + ": " + omission, false)));
    });
  }

  private static void requireNoRestore(ScheduledBackup backup, String action) {
    Optional<String> volume = backup.activeRestores().map(VolumeRestore::volume).findFirst();
    if (volume.isPresent()) {
      throw Rejection.failedPrecondition(
          "cannot %s backup %s while it restores volume %s"
              .formatted(action, backup.meta().name(), volume.get()),
          "Wait for the restore, or run 'skep volume restore --cancel %s'."
              .formatted(volume.get()));
    }
  }

  /** The override of a run is not a part of the manifest, so an apply keeps it. */
  private static Metadata withLabels(ScheduledBackup backup, Map<String, String> labels) {
    Metadata meta = backup.meta().withLabels(labels);
    return backup.runIgnoringBudgets().map(run -> BudgetOverride.grant(meta, run)).orElse(meta);
  }
}

package dev.skep.server.ops.volumes;

import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Strings;
import dev.skep.api.volume.BackupTargets;
import dev.skep.api.wire.rest.BackupSnapshotView;
import java.util.List;
import java.util.Optional;

/** Checks a request to remove snapshots from a repository. */
public final class SnapshotRemoval {
  private SnapshotRemoval() {}

  /**
   * Returns the snapshots with the given short or full IDs.
   *
   * @param snapshots the repository's snapshots
   * @throws RejectedException if one does not exist or is in use, or if the repository is busy.
   *     Unless the request is forced, also if one belongs to another cluster, or if an instance of
   *     a volume would lose its last complete snapshot.
   */
  public static List<BackupSnapshotView> select(
      ClusterState state,
      ScheduledBackup backup,
      List<String> ids,
      boolean force,
      List<BackupSnapshotView> snapshots) {
    if (ids.isEmpty()) {
      throw Rejection.invalid("specify the ID of at least one snapshot");
    }
    List<BackupSnapshotView> removed =
        ids.stream().map(id -> find(backup, id, snapshots)).distinct().toList();
    state
        .backups()
        .filter(it -> it.spec().repository().url().equals(backup.spec().repository().url()))
        .forEach(it -> checkUnused(state, it, removed));
    List<BackupSnapshotView> kept = snapshots.stream().filter(it -> !removed.contains(it)).toList();
    Optional<String> risk =
        removed.stream().flatMap(it -> findRisk(state, it, kept).stream()).findFirst();
    if (!force && risk.isPresent()) {
      throw new RejectedException(new Rejection.ForceRequired(risk.get()));
    }
    return removed;
  }

  private static BackupSnapshotView find(
      ScheduledBackup backup, String id, List<BackupSnapshotView> snapshots) {
    String name = backup.meta().name();
    return snapshots.stream()
        .filter(it -> id.startsWith(it.id()))
        .findFirst()
        .orElseThrow(() ->
            Rejection.failedPrecondition(
                "backup %s has no snapshot %s".formatted(name, Strings.oneLine(id)),
                "To list the snapshots, run 'skep backup snapshots %s'.".formatted(name)));
  }

  private static void checkUnused(
      ClusterState state, ScheduledBackup backup, List<BackupSnapshotView> removed) {
    String name = backup.meta().name();
    if (!backup.operations().isEmpty()) {
      throw Rejection.failedPrecondition(
          "backup " + name + " is using the repository",
          "Wait until 'skep describe backup %s' shows no run, verification, or restore in progress."
              .formatted(name));
    }
    // Verifications and the advice for a lost volume rely on the latest snapshots.
    BackupTargets.lastSnapshots(state, backup).stream()
        .filter(last -> removed.stream().anyMatch(it -> it.id().equals(last.id())))
        .findFirst()
        .ifPresent(last -> {
          throw Rejection.failedPrecondition(
              "snapshot %s is the latest one of %s, which backup %s still saves"
                  .formatted(last.id(), last.target(), name),
              "To save a newer one, run 'skep backup run %s'.".formatted(name));
        });
  }

  private static Optional<String> findRisk(
      ClusterState state, BackupSnapshotView snapshot, List<BackupSnapshotView> kept) {
    if (!snapshot.cluster().equals(state.cluster().orElseThrow().id().toString())) {
      return Optional.of(
          "snapshot %s was saved by another cluster, which may still need it"
              .formatted(snapshot.id()));
    }
    return snapshot.complete()
            && kept.stream().noneMatch(it -> it.complete() && it.hasSameSource(snapshot))
        ? Optional.of(
            "no complete snapshot of the instance of %s that snapshot %s contains would remain, so its data could no longer be restored"
                .formatted(snapshot.target(), snapshot.id()))
        : Optional.empty();
  }
}

package dev.skep.server.ops.volumes;

import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.volume.VolumeReference;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Strings;
import dev.skep.api.volume.BackupTargets;
import dev.skep.api.volume.VolumeRecovery;
import dev.skep.api.wire.rest.BackupSnapshotView;
import dev.skep.api.wire.rest.VolumeRestoreRequest;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Chooses the snapshot of a restore, and rejects one that the user probably does not want. */
public final class SnapshotSelection {
  private static final String LATEST = "latest";

  private final ClusterState state;
  private final String cluster;
  private final String backup;
  private final String volume;
  private final String source;
  private final List<BackupSnapshotView> newestFirst;

  private SnapshotSelection(
      ClusterState state,
      String backup,
      String volume,
      String source,
      List<BackupSnapshotView> snapshots) {
    this.state = state;
    this.backup = backup;
    this.volume = volume;
    this.source = source;
    cluster = state.cluster().orElseThrow().id().toString();
    newestFirst = snapshots.reversed();
  }

  /**
   * Returns the snapshot with the requested short or full ID. Without an ID, returns the backup's
   * latest complete snapshot of the source, preferably one of this cluster.
   *
   * @param backup the name of the backup
   * @param volume the name of the volume that receives the data
   * @param snapshots the repository's snapshots, oldest first
   * @throws RejectedException if there is no such snapshot, if the default is ambiguous, or if the
   *     snapshot is incomplete or foreign and the request is not forced
   */
  public static BackupSnapshotView select(
      ClusterState state,
      String backup,
      String volume,
      VolumeRestoreRequest request,
      List<BackupSnapshotView> snapshots) {
    String source = request.source().isEmpty() ? volume : request.source();
    SnapshotSelection selection = new SnapshotSelection(state, backup, volume, source, snapshots);
    BackupSnapshotView snapshot =
        switch (request.snapshot()) {
          case "" -> selection.unambiguous(selection.latest());
          case LATEST -> selection.latest();
          default -> selection.byId(request.snapshot());
        };
    if (!request.force()) {
      selection
          .findRisk(snapshot)
          .ifPresent(risk -> {
            throw new RejectedException(new Rejection.ForceRequired(risk));
          });
    }
    return snapshot;
  }

  private Stream<BackupSnapshotView> candidates() {
    return newestFirst.stream()
        .filter(it -> it.complete() && it.target().equals(source) && it.backup().equals(backup));
  }

  private BackupSnapshotView latest() {
    return candidates()
        .filter(it -> it.cluster().equals(cluster))
        .findFirst()
        .or(() -> candidates().findFirst())
        .orElseThrow(() ->
            notFound(
                "complete snapshot",
                VolumeReference.suggestion(
                    source, newestFirst.stream().map(BackupSnapshotView::target).toList())));
  }

  private BackupSnapshotView byId(String id) {
    String name = "snapshot " + Strings.oneLine(id);
    BackupSnapshotView found =
        newestFirst.stream()
            .filter(it -> id.startsWith(it.id()))
            .findFirst()
            .orElseThrow(
                () -> notFound(name, "; skep restores only the snapshots that it has saved"));
    if (!found.target().equals(source)) {
      throw notFound(name, "; that snapshot contains " + found.target());
    }
    return found;
  }

  private RejectedException notFound(String snapshot, String detail) {
    return Rejection.failedPrecondition(
        "backup %s has no %s of volume %s%s".formatted(backup, snapshot, source, detail),
        "Run 'skep backup snapshots %s', and choose one with --snapshot.".formatted(backup));
  }

  /**
   * Rejects the latest snapshot if it may be of an empty volume that has replaced the wanted one,
   * or if another cluster has continued the data.
   */
  private BackupSnapshotView unambiguous(BackupSnapshotView latest) {
    @Nullable BackupSnapshotView other =
        candidates()
            .filter(it -> !it.hasSameSource(latest))
            .findFirst()
            .filter(it -> !latest.restored() || it.time().isAfter(latest.time()))
            .orElse(null);
    if (other == null || (latest.cluster().equals(cluster) && isLost())) {
      return latest;
    }
    throw Rejection.failedPrecondition(
        "volume %s was replaced, so its latest snapshot may not have the data that you want: %s is of its latest instance, and %s is of %s"
            .formatted(
                source,
                describe(latest),
                describe(other),
                other.cluster().equals(latest.cluster()) ? "the previous one" : "another cluster"),
        "Repeat the command with '--snapshot %s' or '--snapshot %s'. To list all snapshots, run 'skep backup snapshots %s'."
            .formatted(other.id(), latest.id(), backup));
  }

  /**
   * Returns whether the source's data is unavailable. {@link VolumeRecovery} then advises a restore
   * of this cluster's latest snapshot, which must work even if the lost instance has none yet.
   */
  private boolean isLost() {
    boolean expected =
        state.volumeByName(source).map(Volume::node).isPresent()
            || !BackupTargets.locate(state, source).isEmpty();
    return (expected && !hasData(source))
        || state
            .tasks()
            .flatMap(task -> state.waitReason(task.id()).stream())
            .anyMatch(reason ->
                reason.is(ReasonCode.VOLUME_LEFT_BEHIND)
                    && reason.argument("volume").equals(source));
  }

  private boolean hasData(String name) {
    return state.volumeByName(name).filter(Volume::hasLostBoundCopy).isEmpty()
        && BackupTargets.locate(state, name).stream().anyMatch(node -> !node.isDown());
  }

  private Optional<String> findRisk(BackupSnapshotView snapshot) {
    if (!snapshot.complete()) {
      return Optional.of(
          "%s is incomplete, so files may be missing or inconsistent; to find a complete one, run 'skep backup snapshots %s'"
              .formatted(describe(snapshot), backup));
    }
    return !snapshot.cluster().equals(cluster) && hasData(volume)
        ? Optional.of(
            "%s was saved by another cluster, and would replace this cluster's data in volume %s; to inspect it first, restore it under a new name with --from"
                .formatted(describe(snapshot), volume))
        : Optional.empty();
  }

  private static String describe(BackupSnapshotView snapshot) {
    return "snapshot %s (%s)"
        .formatted(snapshot.id(), snapshot.time().truncatedTo(ChronoUnit.SECONDS));
  }
}

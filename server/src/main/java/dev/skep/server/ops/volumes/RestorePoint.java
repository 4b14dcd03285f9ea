package dev.skep.server.ops.volumes;

import dev.skep.admission.decision.Rejection;
import dev.skep.admission.volume.VolumeRestoreAdmission;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.DataMount;
import dev.skep.api.state.TaskData;
import dev.skep.api.volume.RestoreGroups;
import dev.skep.api.wire.rest.BackupSnapshotView;
import dev.skep.api.wire.rest.VolumeRestoreRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The snapshots from one run of a backup that a restore uses.
 *
 * @param snapshot the snapshot for the requested volume
 * @param companions the snapshots for its {@linkplain RestoreGroups#companions companions}
 * @param warnings why the data of a service may still be from several times
 */
record RestorePoint(
    BackupSnapshotView snapshot, List<BackupSnapshotView> companions, List<String> warnings) {
  /** Returns the other volumes that a request restores, if the backup has snapshots of them. */
  private static List<String> candidates(
      ClusterState state, String volume, VolumeRestoreRequest request) {
    return restoresGroup(volume, request) ? RestoreGroups.companions(state, volume) : List.of();
  }

  private static boolean restoresGroup(String volume, VolumeRestoreRequest request) {
    return !request.alone() && (request.source().isEmpty() || request.source().equals(volume));
  }

  /** Names the kept data of a volume's services that no restore can include. */
  private static Stream<String> otherData(ClusterState state, String volume) {
    return state
        .servicesMounting(volume)
        .flatMap(service ->
            TaskData.of(state, service.id(), state.spec(service.id()).orElseThrow())
                .mounts()
                .stream()
                .filter(it -> it.isKept() && it.storage() != DataMount.Storage.NAMED_VOLUME)
                .map(it -> it.target() + " of service " + service.meta().name()))
        .sorted();
  }

  /**
   * Selects the snapshots. The request's snapshot can be that of any volume of the group.
   *
   * @param snapshots the repository's snapshots, oldest first
   * @throws dev.skep.admission.decision.RejectedException if {@link SnapshotSelection} rejects one
   *     of them, or if the run has not saved a volume that other runs have
   */
  static RestorePoint select(
      ClusterState state,
      ScheduledBackup backup,
      String volume,
      VolumeRestoreRequest request,
      List<BackupSnapshotView> snapshots) {
    String name = backup.meta().name();
    List<String> warnings = new ArrayList<>();
    List<String> group = new ArrayList<>(List.of(volume));
    for (String other : candidates(state, volume, request)) {
      if (!backup.spec().covers(other) || complete(snapshots, name, other).findAny().isEmpty()) {
        warnings.add(keepsData(other, "backup " + name + " has not saved it"));
      } else if (!VolumeRestoreAdmission.isReplaceable(state, other)) {
        warnings.add(keepsData(other, "it has driver options"));
      } else {
        group.add(other);
      }
    }
    if (restoresGroup(volume, request)) {
      otherData(state, volume)
          .forEach(path ->
              warnings.add(path + " keeps its current data, because it is not in a named volume"));
    }
    String first =
        snapshots.stream()
            .filter(it -> request.snapshot().startsWith(it.id()) && group.contains(it.target()))
            .map(BackupSnapshotView::target)
            .findFirst()
            .filter(_ -> group.size() > 1)
            .orElse(volume);
    BackupSnapshotView anchor =
        SnapshotSelection.select(
            state,
            name,
            first,
            group.size() > 1 ? inPlace(request, request.snapshot()) : request,
            snapshots);
    List<BackupSnapshotView> selected = new ArrayList<>();
    for (String member : group) {
      selected.add(
          member.equals(first)
              ? anchor
              : companion(state, name, member, request, anchor, group, snapshots));
    }
    selected.stream()
        .filter(it -> !it.time().equals(anchor.time()))
        .map(it ->
            "volumes %s and %s were saved one after the other, at %s and %s; check that their data matches"
                .formatted(anchor.target(), it.target(), anchor.time(), it.time()))
        .forEach(warnings::add);
    return new RestorePoint(
        selected.getFirst(), selected.stream().skip(1).toList(), List.copyOf(warnings));
  }

  private static String keepsData(String volume, String cause) {
    return "volume %s of the same service keeps its current data, because %s"
        .formatted(volume, cause);
  }

  private static VolumeRestoreRequest inPlace(VolumeRestoreRequest request, String snapshot) {
    return new VolumeRestoreRequest("", snapshot, "", "", request.force());
  }

  private static BackupSnapshotView companion(
      ClusterState state,
      String backup,
      String volume,
      VolumeRestoreRequest request,
      BackupSnapshotView anchor,
      List<String> group,
      List<BackupSnapshotView> snapshots) {
    if (request.snapshot().isEmpty()) {
      // This rejects the default if the volume was replaced, as it does for the requested one.
      SnapshotSelection.select(state, backup, volume, inPlace(request, ""), snapshots);
    }
    BackupSnapshotView match =
        findMatch(snapshots, anchor, volume)
            .orElseThrow(() ->
                Rejection.failedPrecondition(
                    "the run that saved snapshot %s of volume %s has no complete snapshot of volume %s, so their service would start with data from two times"
                        .formatted(anchor.id(), anchor.target(), volume),
                    findLatestCommon(snapshots, anchor, group)
                            .map(it ->
                                "To restore all volumes as of %s, add '--snapshot %s'. "
                                    .formatted(it.time(), it.id()))
                            .orElse("")
                        + "To restore only volume %s, add --alone.".formatted(group.getFirst())));
    return SnapshotSelection.select(state, backup, volume, inPlace(request, match.id()), snapshots);
  }

  private static Optional<BackupSnapshotView> findLatestCommon(
      List<BackupSnapshotView> snapshots, BackupSnapshotView anchor, List<String> group) {
    return complete(snapshots.reversed(), anchor.backup(), anchor.target())
        .filter(it -> it.cluster().equals(anchor.cluster()))
        .filter(it -> group.stream().allMatch(name -> findMatch(snapshots, it, name).isPresent()))
        .findFirst();
  }

  /**
   * Returns a volume's snapshot from the run that saved another one. Snapshots that record no run
   * match if each is the closest to the other.
   */
  private static Optional<BackupSnapshotView> findMatch(
      List<BackupSnapshotView> snapshots, BackupSnapshotView anchor, String volume) {
    Stream<BackupSnapshotView> saved = complete(snapshots, anchor.backup(), volume);
    return anchor.run().isEmpty()
        ? closest(saved, anchor)
            .filter(found ->
                closest(snapshots.stream().filter(it -> it.target().equals(anchor.target())), found)
                    .equals(Optional.of(anchor)))
        : closest(saved.filter(it -> it.run().equals(anchor.run())), anchor);
  }

  private static Optional<BackupSnapshotView> closest(
      Stream<BackupSnapshotView> snapshots, BackupSnapshotView to) {
    return snapshots
        .filter(it -> it.cluster().equals(to.cluster()) && it.backup().equals(to.backup()))
        .min(Comparator.comparing(it -> Duration.between(it.time(), to.time()).abs()));
  }

  private static Stream<BackupSnapshotView> complete(
      List<BackupSnapshotView> snapshots, String backup, String volume) {
    return snapshots.stream()
        .filter(it -> it.complete() && it.backup().equals(backup) && it.target().equals(volume));
  }
}

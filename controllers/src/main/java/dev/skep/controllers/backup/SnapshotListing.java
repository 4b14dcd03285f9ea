package dev.skep.controllers.backup;

import dev.skep.api.wire.rest.BackupSnapshotView;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The content of a repository.
 *
 * @param snapshots the snapshots of volumes and of the cluster state, oldest first
 * @param markers the completion markers. A repeated step can add a second marker for a snapshot.
 */
public record SnapshotListing(List<BackupSnapshotView> snapshots, List<Marker> markers) {
  /**
   * A snapshot that records that another one is complete.
   *
   * @param backup the name of the backup that created it
   * @param cluster the ID of the cluster that created it
   * @param snapshots the IDs of the marked snapshot and of its copies, if they still exist
   */
  public record Marker(String id, String backup, String cluster, Set<String> snapshots) {}

  /** Returns the IDs of the markers that only the given snapshots need, and then the given IDs. */
  public List<String> withMarkers(List<String> ids) {
    Set<String> removed = Set.copyOf(ids);
    return Stream.concat(
            markers.stream()
                .filter(it -> !it.snapshots().isEmpty() && removed.containsAll(it.snapshots()))
                .map(Marker::id),
            ids.stream())
        .toList();
  }
}

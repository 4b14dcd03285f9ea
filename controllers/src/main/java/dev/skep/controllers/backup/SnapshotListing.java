package dev.skep.controllers.backup;

import dev.skep.api.wire.rest.BackupSnapshotView;
import java.util.List;
import java.util.Map;

/**
 * The content of a repository.
 *
 * @param snapshots the snapshots of volumes and of the cluster state, oldest first
 * @param markers the IDs of the completion markers, by the ID of the snapshot that they mark. A
 *     repeated step can add a second marker.
 */
public record SnapshotListing(
    List<BackupSnapshotView> snapshots, Map<String, List<String>> markers) {}

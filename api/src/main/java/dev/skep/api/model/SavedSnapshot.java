package dev.skep.api.model;

import dev.skep.api.Id;
import dev.skep.api.Withers;
import java.time.Instant;

/**
 * A snapshot that a run of a backup has saved.
 *
 * @param target a volume name or {@link ScheduledBackup#CLUSTER_TARGET}
 * @param id restic's short ID
 * @param node the node that ran restic
 * @param takenAt the time after which changes may be absent from the snapshot
 * @param onVolumeDisk whether the repository is on the volume's own file system, so that the
 *     snapshot is lost with the volume's node
 */
@Withers
public record SavedSnapshot(
    String target, String id, Id node, Instant takenAt, boolean onVolumeDisk)
    implements SavedSnapshotBuilder.With {}

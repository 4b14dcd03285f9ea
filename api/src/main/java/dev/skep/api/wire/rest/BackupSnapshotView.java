package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.time.Instant;

/**
 * A snapshot in the repository of a backup.
 *
 * @param id restic's short ID
 * @param time the time after which changes may be absent from the snapshot
 * @param target the name of the volume, or {@code (cluster)} for the cluster state
 * @param backup the name of the backup that created it
 * @param cluster the ID of the cluster that created it
 * @param instance identifies the volume's data, which changes when the volume is replaced; empty if
 *     it is unknown
 * @param restored whether that instance began as the restore of an earlier snapshot
 * @param complete whether the run recorded in the repository that the snapshot has all files
 * @param consistent false if restic read the files while a container could change them
 * @param run the ID of the run that saved it, or empty if it is unknown
 */
public record BackupSnapshotView(
    String id,
    Instant time,
    String target,
    String backup,
    String cluster,
    String instance,
    boolean restored,
    boolean complete,
    boolean consistent,
    String run) {
  public BackupSnapshotView {
    run = Immutable.string(run);
  }

  /** Creates a snapshot whose run is unknown. */
  public BackupSnapshotView(
      String id,
      Instant time,
      String target,
      String backup,
      String cluster,
      String instance,
      boolean restored,
      boolean complete,
      boolean consistent) {
    this(id, time, target, backup, cluster, instance, restored, complete, consistent, "");
  }

  /** Returns whether both snapshots contain the same instance of the same target. */
  public boolean hasSameSource(BackupSnapshotView other) {
    return target.equals(other.target)
        && cluster.equals(other.cluster)
        && instance.equals(other.instance);
  }
}

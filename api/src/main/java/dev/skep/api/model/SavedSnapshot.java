package dev.skep.api.model;

import dev.skep.api.Id;
import dev.skep.api.SinceLevel;
import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.Strings;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot that a run of a backup has saved.
 *
 * @param target a volume name or {@link ScheduledBackup#CLUSTER_TARGET}
 * @param id restic's short ID
 * @param node the node that ran restic
 * @param takenAt the time after which changes may be absent from the snapshot
 * @param onVolumeDisk whether the repository is on the volume's own file system, so that the
 *     snapshot is lost with the volume's node
 * @param consistent whether the snapshot has the files as they were at one moment
 * @param captureError why restic had to read the volume in place, or empty if no capture failed
 * @param mark the mark that the volume received after it was saved, or null
 */
@Withers
public record SavedSnapshot(
    String target,
    String id,
    Id node,
    Instant takenAt,
    boolean onVolumeDisk,
    boolean consistent,
    String captureError,
    @SinceLevel(2) @Nullable VolumeMark mark)
    implements SavedSnapshotBuilder.With {
  private static final int MAX_ERROR_LENGTH = 400;

  public SavedSnapshot {
    captureError = Strings.storedLine(Immutable.string(captureError), MAX_ERROR_LENGTH);
  }

  /** Creates a snapshot without a mark. */
  public SavedSnapshot(
      String target,
      String id,
      Id node,
      Instant takenAt,
      boolean onVolumeDisk,
      boolean consistent,
      String captureError) {
    this(target, id, node, takenAt, onVolumeDisk, consistent, captureError, null);
  }

  /** Creates a consistent snapshot. */
  public SavedSnapshot(String target, String id, Id node, Instant takenAt, boolean onVolumeDisk) {
    this(target, id, node, takenAt, onVolumeDisk, true, "");
  }
}

package dev.skep.api.volume;

import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.ClusterState;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * A phase of an operation on a volume. A volume has at most one move, failover, or restore, and a
 * backup can run at the same time. A switchover is a move to the node of the standby copy. {@link
 * VolumeAction} lists what each phase excludes.
 */
public enum VolumeOperation {
  /** A backup run has no result for the volume yet, and may be reading it. */
  BACKUP_PENDING,
  /** A backup run keeps the tasks stopped, or the hold of an ended operation is still stored. */
  BACKUP_HOLDING,
  /** A move copies the data while the tasks run. */
  MOVE_COPYING,
  /** A move stops the tasks, and copies the last changes. */
  MOVE_STOPPING,
  /** A move binds its verified copy. */
  MOVE_SWITCHING,
  /** A failover waits until the tasks on the primary can no longer write. */
  FAILOVER_FENCING,
  /** A failover promotes a round, which can be undone. */
  FAILOVER_PROMOTING,
  /** A failover marks the promoted copy as complete, and binds it. */
  FAILOVER_SWITCHING,
  /** A restore writes its staging volume while the tasks run. */
  RESTORE_DOWNLOADING,
  /** A restore stops the tasks. */
  RESTORE_STOPPING,
  /** A restore exchanges the data with its staging volume. */
  RESTORE_SWITCHING;

  /** Returns the phases that are in progress for the volume with the given name, in order. */
  public static List<VolumeOperation> of(ClusterState state, String volume) {
    return Arrays.stream(values()).filter(it -> it.isInProgress(state, volume)).toList();
  }

  /** Returns the restore of a volume that is in progress, in any phase. */
  public static Optional<VolumeRestore> findRestore(ClusterState state, String volume) {
    return state
        .backups()
        .flatMap(ScheduledBackup::activeRestores)
        .filter(restore -> restore.volume().equals(volume))
        .findAny();
  }

  /** Returns the phase that must precede this one, or empty if an operation can begin with it. */
  public Optional<VolumeOperation> predecessor() {
    return Optional.ofNullable(
        switch (this) {
          case BACKUP_PENDING,
              BACKUP_HOLDING,
              MOVE_COPYING,
              FAILOVER_FENCING,
              RESTORE_DOWNLOADING ->
              null;
          case MOVE_STOPPING -> MOVE_COPYING;
          case MOVE_SWITCHING -> MOVE_STOPPING;
          case FAILOVER_PROMOTING -> FAILOVER_FENCING;
          case FAILOVER_SWITCHING -> FAILOVER_PROMOTING;
          case RESTORE_STOPPING -> RESTORE_DOWNLOADING;
          case RESTORE_SWITCHING -> RESTORE_STOPPING;
        });
  }

  /** Returns whether this is a phase of a backup. */
  public boolean isBackup() {
    return this == BACKUP_PENDING || this == BACKUP_HOLDING;
  }

  /** Returns whether this is a phase of a restore. */
  public boolean isRestore() {
    return this == RESTORE_DOWNLOADING || this == RESTORE_STOPPING || this == RESTORE_SWITCHING;
  }

  boolean isInProgress(ClusterState state, String name) {
    Optional<Volume> volume = state.volumeByName(name);
    return switch (this) {
      case BACKUP_PENDING ->
          state.backups().anyMatch(backup -> BackupTargets.pending(state, backup).contains(name));
      case BACKUP_HOLDING ->
          volume
              .map(Volume::hold)
              .filter(hold ->
                  findRestore(state, name).filter(it -> it.id().equals(hold.operation())).isEmpty())
              .isPresent();
      case RESTORE_DOWNLOADING -> isRestoring(state, name, VolumeRestore.Phase.DOWNLOADING);
      case RESTORE_STOPPING -> isRestoring(state, name, VolumeRestore.Phase.STOPPING);
      case RESTORE_SWITCHING -> isRestoring(state, name, VolumeRestore.Phase.SWITCHING);
      case MOVE_COPYING,
          MOVE_STOPPING,
          MOVE_SWITCHING,
          FAILOVER_FENCING,
          FAILOVER_PROMOTING,
          FAILOVER_SWITCHING ->
          volume.map(Volume::move).filter(move -> of(move) == this).isPresent();
    };
  }

  private static boolean isRestoring(ClusterState state, String name, VolumeRestore.Phase phase) {
    return findRestore(state, name).filter(restore -> restore.phase() == phase).isPresent();
  }

  private static VolumeOperation of(Volume.Move move) {
    return switch (move.phase()) {
      case COPYING -> MOVE_COPYING;
      case STOPPING ->
          move.failover() == null
              ? MOVE_STOPPING
              : move.failover().fenced() ? FAILOVER_PROMOTING : FAILOVER_FENCING;
      case SWITCHING -> move.failover() == null ? MOVE_SWITCHING : FAILOVER_SWITCHING;
    };
  }
}

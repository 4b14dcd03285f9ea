package dev.skep.api.volume;

import static dev.skep.api.volume.VolumeOperation.Phase.BACKUP_HOLDING;
import static dev.skep.api.volume.VolumeOperation.Phase.BACKUP_PENDING;
import static dev.skep.api.volume.VolumeOperation.Phase.FAILOVER_SWITCHING;
import static dev.skep.api.volume.VolumeOperation.Phase.MOVE_COPYING;
import static dev.skep.api.volume.VolumeOperation.Phase.MOVE_STOPPING;
import static dev.skep.api.volume.VolumeOperation.Phase.RESTORE_DOWNLOADING;
import static dev.skep.api.volume.VolumeOperation.Phase.RESTORE_SWITCHING;

import dev.skep.api.state.ClusterState;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;

/**
 * The table of conflicts: each action on a volume, and the operations that exclude it. A user's
 * request is rejected during a conflict, and the leader waits for its end.
 */
public enum VolumeAction {
  /** Sends a round to the standby. */
  SEND_ROUND,
  /** Starts a move or a switchover. A backup delays only {@link #STOP_FOR_MOVE}. */
  START_MOVE,
  /** Stops the tasks for the final pass of a move. */
  STOP_FOR_MOVE,
  /** Starts a failover, which replaces a move that is still copying. */
  START_FAILOVER,
  /** Starts a restore. A backup delays only {@link #STOP_FOR_RESTORE}. */
  START_RESTORE,
  /** Stops the tasks for the exchange of a restore. */
  STOP_FOR_RESTORE,
  /** Changes the binding without an operation, by choosing, releasing, or deleting a copy. */
  CHANGE_BINDING;

  /** Returns the phases that exclude this action. */
  public Set<VolumeOperation.Phase> conflicts() {
    return switch (this) {
      case SEND_ROUND, START_MOVE, START_RESTORE -> EnumSet.range(MOVE_COPYING, RESTORE_SWITCHING);
      case STOP_FOR_MOVE -> EnumSet.of(BACKUP_PENDING, BACKUP_HOLDING);
      case START_FAILOVER -> EnumSet.range(MOVE_STOPPING, RESTORE_SWITCHING);
      case STOP_FOR_RESTORE -> EnumSet.range(BACKUP_PENDING, FAILOVER_SWITCHING);
      case CHANGE_BINDING -> EnumSet.complementOf(EnumSet.of(BACKUP_PENDING, RESTORE_DOWNLOADING));
    };
  }

  /** Returns an operation that excludes this action on the volume with the given name. */
  public Optional<VolumeOperation> findConflict(ClusterState state, String volume) {
    return VolumeOperation.of(state, volume, conflicts()).stream().findFirst();
  }

  /** Returns whether an operation excludes this action on the volume with the given name. */
  public boolean isBlocked(ClusterState state, String volume) {
    return findConflict(state, volume).isPresent();
  }
}

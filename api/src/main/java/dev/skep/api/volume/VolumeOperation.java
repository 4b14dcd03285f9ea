package dev.skep.api.volume;

import dev.skep.api.Id;
import dev.skep.api.model.Failover;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.ClusterState;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * An operation that is in progress for a volume. A volume has at most one move, failover, or
 * restore, and a backup can run at the same time. {@link VolumeAction} lists what each {@link
 * Phase} excludes.
 */
public sealed interface VolumeOperation {
  /** The phases of all operations. An operation can end in any phase. */
  enum Phase {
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

    /** Returns the phase that must precede this one, or empty if an operation can begin with it. */
    public Optional<Phase> predecessor() {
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
  }

  /** Returns the current phase. */
  Phase phase();

  /** A backup run that has no result for the volume yet, or that holds it. */
  record BackingUp(Phase phase) implements VolumeOperation {}

  /** An operation that binds the volume to another node. */
  sealed interface Relocation extends VolumeOperation {
    /** Returns the move or failover of a volume, or empty if it has neither. */
    static Optional<Relocation> of(Volume volume) {
      return Optional.ofNullable(volume.move())
          .map(it -> it.failover() == null ? new Moving(it) : new FailingOver(it, it.failover()));
    }

    /** Returns the stored record. */
    Volume.Move move();

    /** Returns the node that receives the binding. */
    default Id target() {
      return move().target();
    }

    /** Returns the ID that the volumes of one operation share. */
    default Id attempt() {
      return move().attempt();
    }

    /** Returns whether the copy may have been marked as complete, which cannot be undone. */
    default boolean isSwitching() {
      return move().phase() == Volume.Move.Phase.SWITCHING;
    }
  }

  /** A move that copies the data. A switchover is a move to the node of the standby copy. */
  record Moving(Volume.Move move) implements Relocation {
    /** Returns the move of a volume, or empty if it has none or is failing over. */
    public static Optional<Moving> of(Volume volume) {
      return Optional.ofNullable(volume.move())
          .filter(it -> it.failover() == null)
          .map(Moving::new);
    }

    @Override
    public Phase phase() {
      return switch (move.phase()) {
        case COPYING -> Phase.MOVE_COPYING;
        case STOPPING -> Phase.MOVE_STOPPING;
        case SWITCHING -> Phase.MOVE_SWITCHING;
      };
    }
  }

  /**
   * A failover to the standby copy.
   *
   * @param move the stored record, which names the standby's node, the attempt, and the copy
   */
  record FailingOver(Volume.Move move, Failover failover) implements Relocation {
    /** Returns the failover of a volume, or empty if it has none. */
    public static Optional<FailingOver> of(Volume volume) {
      return Optional.ofNullable(volume.move())
          .flatMap(move -> volume.failover().map(failover -> new FailingOver(move, failover)));
    }

    @Override
    public Phase phase() {
      if (isSwitching()) {
        return Phase.FAILOVER_SWITCHING;
      }
      return failover.fenced() ? Phase.FAILOVER_PROMOTING : Phase.FAILOVER_FENCING;
    }

    /** Returns whether the operator accepted a copy that has changed since its last round. */
    public boolean acceptsAnyRound() {
      return failover.anyRound();
    }
  }

  /** A restore of a snapshot that has not ended. */
  record Restoring(VolumeRestore restore) implements VolumeOperation {
    @Override
    public Phase phase() {
      return switch (restore.phase()) {
        case DOWNLOADING -> Phase.RESTORE_DOWNLOADING;
        case STOPPING -> Phase.RESTORE_STOPPING;
        case SWITCHING -> Phase.RESTORE_SWITCHING;
        case SUCCEEDED, FAILED ->
            throw new IllegalStateException("restore " + restore.id() + " has ended");
      };
    }
  }

  /**
   * Returns the operations of the volume with the given name that are in one of the given phases,
   * in the order of {@link Phase}.
   */
  static List<VolumeOperation> of(ClusterState state, String name, Set<Phase> phases) {
    Optional<Volume> volume = state.volumeByName(name);
    Optional<VolumeRestore> restore = findRestore(state, name);
    List<VolumeOperation> all = new ArrayList<>();
    // Most callers can skip the search for the targets of all backups.
    if (phases.contains(Phase.BACKUP_PENDING)
        && state.backups().anyMatch(it -> BackupTargets.pending(state, it).contains(name))) {
      all.add(new BackingUp(Phase.BACKUP_PENDING));
    }
    volume
        .map(Volume::hold)
        .filter(hold -> restore.filter(it -> it.id().equals(hold.operation())).isEmpty())
        .ifPresent(_ -> all.add(new BackingUp(Phase.BACKUP_HOLDING)));
    volume.flatMap(Relocation::of).ifPresent(all::add);
    restore.map(Restoring::new).ifPresent(all::add);
    return all.stream().filter(it -> phases.contains(it.phase())).toList();
  }

  /** Returns the restore of a volume that is in progress, in any phase. */
  static Optional<VolumeRestore> findRestore(ClusterState state, String volume) {
    return state
        .backups()
        .flatMap(ScheduledBackup::activeRestores)
        .filter(restore -> restore.volume().equals(volume))
        .findAny();
  }
}

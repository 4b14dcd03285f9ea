package dev.skep.api.volume;

import dev.skep.api.Id;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A copy of a volume's data, on a node or in a backup repository. {@link VolumeHistory} lists the
 * copies, and {@link VolumeRecovery#command} returns the command that continues from one.
 */
public sealed interface VolumeCopy {
  /**
   * The relation of a copy to the volume. Copies that have the same time are listed in this order.
   */
  enum Role {
    /** It was bound in a generation that the cluster state has lost. */
    NEWER,
    /** It is bound, and has the current data. */
    PRIMARY,
    /** It is bound or would be bound next, but is known to lack later writes. */
    OUTDATED,
    /** It receives or holds the rounds of the standby. It has no time until a round is complete. */
    STANDBY,
    /** It is the latest complete snapshot of a backup. */
    SNAPSHOT,
    /** A failover left it on the former primary, or it was a retained round. It may be renamed. */
    DIVERGED,
    /** It is a standby round of data that a release or restore gave up, and awaits its own name. */
    RETAINED,
    /** It is the staging volume of a restore, which has the data that the restore replaced. */
    PRE_RESTORE,
    /** A release or a restore on another node gave it up. */
    RELEASED,
    /** A move left it on its source. */
    PREVIOUS,
    /** It has the volume's name, but no stamp that relates it to the bound copy. */
    UNKNOWN,
    /** It has taken the place of the bound copy, which was deleted. */
    RECREATED,
    /** A move or restore is writing it, or has failed. */
    INCOMPLETE,
    /** It is bound, but was deleted. */
    MISSING
  }

  /** Returns the copy's relation to the volume. */
  Role role();

  /** Returns the name of the volume that has the data, or the short ID of a snapshot. */
  String name();

  /** Returns the copy's position in the history of the volume's writes. */
  HistoryPosition position();

  /**
   * Returns the time after which the copy lacks writes, or null if it is current or that is
   * unknown.
   */
  @Nullable Instant time();

  /** Returns whether the copy may have data of the volume in a usable state. */
  default boolean hasData() {
    return switch (role()) {
      case MISSING, RECREATED, INCOMPLETE -> false;
      case STANDBY -> time() != null;
      default -> true;
    };
  }

  /**
   * A volume on a node's engine.
   *
   * @param node the ID of the node, which may be down or may have left the cluster
   */
  record Local(
      Role role,
      String name,
      Id node,
      String hostname,
      HistoryPosition position,
      @Nullable Instant time)
      implements VolumeCopy {}

  /** The latest snapshot of one backup. */
  record Snapshot(LastBackup last, HistoryPosition position) implements VolumeCopy {
    @Override
    public Role role() {
      return Role.SNAPSHOT;
    }

    @Override
    public String name() {
      return last.snapshot().id();
    }

    @Override
    public Instant time() {
      return last.snapshot().takenAt();
    }
  }
}

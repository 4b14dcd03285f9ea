package dev.skep.api.volume;

import dev.skep.api.model.SavedSnapshot;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.state.ClusterState;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The latest complete snapshot of a volume that this cluster has a record of. The repository can
 * have others, for example from a backup that was deleted and created again.
 *
 * @param backup the backup that saved the snapshot
 */
public record LastBackup(ScheduledBackup backup, SavedSnapshot snapshot) {
  /** Returns the latest complete snapshot that any backup has saved of a volume. */
  public static Optional<LastBackup> of(ClusterState state, String volume) {
    return all(state, volume).findFirst();
  }

  /** Returns the latest complete snapshot that is not on the volume's own disk. */
  public static Optional<LastBackup> offNode(ClusterState state, String volume) {
    return all(state, volume).filter(it -> !it.snapshot.onVolumeDisk()).findFirst();
  }

  /** Returns the latest complete snapshot of each backup, newest first. */
  static Stream<LastBackup> all(ClusterState state, String volume) {
    return state
        .backups()
        .flatMap(
            backup -> backup.lastSnapshot(volume).map(it -> new LastBackup(backup, it)).stream())
        .sorted(
            Comparator.comparing((LastBackup it) -> it.snapshot.takenAt())
                .thenComparing(it -> it.backup.id())
                .reversed());
  }

  /** Returns the command that restores the snapshot, without quotes. */
  public String restoreCommand(ClusterState state) {
    return VolumeRecovery.restore(state, this).remedies().getFirst().command();
  }

  /** Returns whether a restore selects the backup without {@code --backup}. */
  boolean isDefault(ClusterState state) {
    return state
        .backups()
        .filter(it -> it.spec().covers(snapshot.target()))
        .toList()
        .equals(List.of(backup));
  }
}

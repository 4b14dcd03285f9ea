package dev.skep.api.volume;

import dev.skep.api.model.SavedSnapshot;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeMark;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;

/** The rules for the {@linkplain VolumeMark counters} that reveal a disk that went back in time. */
public final class VolumePositions {
  private VolumePositions() {}

  /** Returns whether the leader marks a volume when it copies it. */
  public static boolean appliesTo(ClusterState state, Volume volume) {
    return state.featureLevel() >= FeatureLevel.VOLUME_HISTORY
        && volume.expectedStamp().isPresent();
  }

  /** Returns the lowest counter that the bound copy can have, given its rounds and snapshots. */
  public static long expected(ClusterState state, Volume volume) {
    return state
        .backups()
        .flatMap(backup -> backup.lastSnapshot(volume.name()).map(SavedSnapshot::mark).stream())
        .filter(mark -> mark.generation() == volume.generation())
        .mapToLong(VolumeMark::position)
        .reduce(volume.position(), Math::max);
  }
}

package dev.skep.api.state;

import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeRestore;

/** The conditions under which a {@link VolumeRestore} enters its next phase. */
public final class RestorePhases {
  private RestorePhases() {}

  /** Returns whether nothing else uses the volume in a way that conflicts with the next phase. */
  public static boolean canAdvance(ClusterState state, VolumeRestore restore) {
    String name = restore.volume();
    return switch (restore.phase()) {
      case DOWNLOADING ->
          state.volumeByName(name).filter(Volume::blocksTasks).isEmpty()
              && state
                  .backups()
                  .noneMatch(backup -> BackupTargets.pending(state, backup).contains(name));
      case STOPPING ->
          state
              .nodes()
              .filter(node -> !node.isDown())
              .flatMap(node -> VolumeUse.usersOn(state, node.id(), name).stream())
              .noneMatch(task -> VolumeUse.follows(state, task, name));
      case SWITCHING, SUCCEEDED, FAILED -> false;
    };
  }
}

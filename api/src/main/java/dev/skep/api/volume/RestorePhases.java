package dev.skep.api.volume;

import dev.skep.api.model.Node;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import java.util.Optional;

/** The conditions under which a {@link VolumeRestore} enters its next phase. */
public final class RestorePhases {
  private RestorePhases() {}

  /** Returns whether nothing else uses the volume in a way that conflicts with the next phase. */
  public static boolean canAdvance(ClusterState state, VolumeRestore restore) {
    String name = restore.volume();
    return findLostNode(state, restore).isEmpty()
        && switch (restore.phase()) {
          case DOWNLOADING -> !VolumeAction.STOP_FOR_RESTORE.isBlocked(state, name);
          case STOPPING ->
              state
                  .nodes()
                  .filter(node -> !node.isDown())
                  .flatMap(node -> VolumeUse.usersOn(state, node.id(), name).stream())
                  .noneMatch(task -> VolumeUse.follows(state, task, name));
          case SWITCHING, SUCCEEDED, FAILED -> false;
        };
  }

  /**
   * Returns the hostname of the volume's node if it went down or left the cluster after the restore
   * had started. Its tasks might keep writing, and the user has not confirmed that risk.
   */
  public static Optional<String> findLostNode(ClusterState state, VolumeRestore restore) {
    return state
        .volumeByName(restore.volume())
        .filter(_ -> restore.isCancelable() && !restore.abandonsNode())
        .filter(volume -> volume.node() != null && !restore.node().equals(volume.node()))
        .filter(
            volume -> BackupTargets.locate(state, volume.name()).stream().allMatch(Node::isDown))
        .map(Volume::hostname);
  }
}

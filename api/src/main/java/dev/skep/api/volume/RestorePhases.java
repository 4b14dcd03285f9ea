package dev.skep.api.volume;

import dev.skep.api.model.Node;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import java.util.Optional;
import java.util.stream.Stream;

/** The conditions under which a {@link VolumeRestore} enters its next phase. */
public final class RestorePhases {
  private RestorePhases() {}

  /** Returns whether nothing else uses the volume in a way that conflicts with the next phase. */
  public static boolean canAdvance(ClusterState state, VolumeRestore restore) {
    String name = restore.volume();
    return findLostNode(state, restore).isEmpty()
        && switch (restore.phase()) {
          case DOWNLOADING ->
              !isDownloaded(state, restore)
                  && Stream.concat(
                          Stream.of(restore), RestoreGroups.activeOthers(state, restore).stream())
                      .filter(it -> it.phase() == VolumeRestore.Phase.DOWNLOADING)
                      .noneMatch(it -> VolumeAction.STOP_FOR_RESTORE.isBlocked(state, it.volume()));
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
   * Returns whether a restore waits for the downloads of its {@linkplain RestoreGroups group}. A
   * new leader repeats all of them.
   */
  public static boolean isDownloaded(ClusterState state, VolumeRestore restore) {
    return restore.phase() == VolumeRestore.Phase.DOWNLOADING
        && restore.downloadTerm() != 0
        && restore.downloadTerm() == state.term();
  }

  /** Returns whether the data may be exchanged, because no restore of the group can be canceled. */
  public static boolean canExchange(ClusterState state, VolumeRestore restore) {
    return RestoreGroups.activeOthers(state, restore).stream()
        .noneMatch(VolumeRestore::isCancelable);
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

package dev.skep.controllers.volume;

import dev.skep.api.model.Node;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.OwnedVolumes;
import dev.skep.api.state.OwnedVolumes.Copy;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.StoredVolume;
import java.util.List;
import java.util.Optional;

/** Decides which volumes of ended stacks are deleted, and when. */
public final class CleanupPlanner {
  private CleanupPlanner() {}

  /**
   * Returns the copies that can be deleted now. A copy waits for its node, for its tasks to stop,
   * and for the end of a move or backup.
   */
  public static List<Copy> deletable(ClusterState state) {
    return OwnedVolumes.awaitingDeletion(state).stream()
        .filter(copy -> copy.node().status().state() == Node.State.READY)
        .filter(copy -> VolumeUse.usersOn(state, copy.node().id(), copy.name()).isEmpty())
        .filter(copy -> state.volumeByName(copy.name()).filter(Volume::isBusy).isEmpty())
        .filter(copy ->
            state
                .backups()
                .noneMatch(it -> !it.operations().isEmpty() && it.spec().covers(copy.name())))
        .toList();
  }

  /**
   * Returns whether to delete the volume that a node's engine has shown. The node's report is not
   * enough, because another volume can have taken the name since.
   *
   * @param confirmed a state that a quorum has confirmed after the observation
   */
  public static boolean mayDelete(ClusterState confirmed, Copy copy, StoredVolume observed) {
    return Volume.ownerIn(observed.labels()).equals(Optional.of(copy.owner()))
        && deletable(confirmed).stream()
            .anyMatch(it ->
                it.owner().equals(copy.owner())
                    && it.node().id().equals(copy.node().id())
                    && it.name().equals(observed.name()));
  }
}

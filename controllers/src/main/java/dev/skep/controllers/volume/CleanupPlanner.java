package dev.skep.controllers.volume;

import dev.skep.api.model.Node;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.StoredVolume;
import dev.skep.api.volume.DivergedCopies;
import dev.skep.api.volume.IncompleteCopies;
import dev.skep.api.volume.IncompleteCopies.FailedDownload;
import dev.skep.api.volume.IncompleteCopies.IncompleteCopy;
import dev.skep.api.volume.OwnedVolumes;
import dev.skep.api.volume.OwnedVolumes.Copy;
import dev.skep.api.volume.VolumeBinding;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Decides when the volumes of ended stacks, abandoned incomplete copies, and the downloads of
 * failed restores are deleted.
 */
public final class CleanupPlanner {
  private CleanupPlanner() {}

  /**
   * Returns the copies that can be deleted now. A copy waits for its node, for its tasks to stop,
   * and for the end of a move or backup. A diverged copy is renamed instead, which ends its
   * ownership.
   */
  public static List<Copy> deletable(ClusterState state) {
    return OwnedVolumes.awaitingDeletion(state).stream()
        .filter(copy -> copy.node().status().state() == Node.State.READY)
        .filter(copy -> VolumeUse.usersOn(state, copy.node().id(), copy.name()).isEmpty())
        .filter(copy -> !IncompleteCopies.isOwnedByOperation(state, copy.node().id(), copy.name()))
        .filter(copy -> !DivergedCopies.awaitsRename(state, copy.node(), copy.name()))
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

  /** Returns the failed downloads on the nodes that are ready. */
  public static List<FailedDownload> failedDownloads(ClusterState state) {
    return state
        .backups()
        .flatMap(backup -> IncompleteCopies.failedDownloads(state, backup).stream())
        .filter(it -> it.copy().node().status().state() == Node.State.READY)
        .toList();
  }

  /**
   * An incomplete copy that no operation owns.
   *
   * @param original the binding of the volume from which it was copied, which is on another node
   */
  public record Abandoned(IncompleteCopy copy, Volume original) {}

  /**
   * An abandoned copy and its original, as their engines have shown them.
   *
   * @param copy the volume on the copy's node
   * @param original the volume on the bound node, or empty if it does not exist
   * @param stamp the stamp of that volume, or null
   */
  public record Inspection(
      StoredVolume copy, Optional<StoredVolume> original, @Nullable VolumeStamp stamp) {}

  /**
   * Returns the abandoned copies whose originals are safe according to the state. Without the
   * original, even an incomplete copy is all that is left of the data.
   */
  public static List<Abandoned> abandoned(ClusterState state) {
    return IncompleteCopies.all(state).stream()
        .filter(copy -> copy.node().status().state() == Node.State.READY)
        .filter(copy -> !IncompleteCopies.isOwned(state, copy))
        .flatMap(copy ->
            state.volumeByName(copy.name()).stream()
                .filter(volume -> copy.isCopyOf(volume) && isSafeElsewhere(state, volume, copy))
                .map(volume -> new Abandoned(copy, volume)))
        .toList();
  }

  private static boolean isSafeElsewhere(ClusterState state, Volume volume, IncompleteCopy copy) {
    return VolumeBinding.of(volume) instanceof VolumeBinding.Intact
        && Optional.ofNullable(volume.node())
            .filter(node -> !node.equals(copy.node().id()))
            .flatMap(state::node)
            .filter(node -> node.status().state() == Node.State.READY)
            .isPresent();
  }

  /**
   * Returns whether to delete an abandoned copy. The reports are not enough, because the copy can
   * have been completed or replaced since, and the original can have been deleted.
   *
   * @param confirmed a state that a quorum has confirmed after the inspection
   */
  public static boolean mayDelete(ClusterState confirmed, Abandoned abandoned, Inspection seen) {
    IncompleteCopy copy = abandoned.copy();
    return seen.copy().incomplete()
        && seen.copy().copy().equals(copy.id())
        && hasOriginal(abandoned.original(), seen)
        && abandoned(confirmed).stream()
            .anyMatch(it ->
                it.copy().id().equals(copy.id())
                    && it.copy().node().id().equals(copy.node().id())
                    && it.original().stamp().equals(abandoned.original().stamp()));
  }

  private static boolean hasOriginal(Volume volume, Inspection seen) {
    return seen.original().filter(it -> !it.incomplete()).isPresent()
        && volume.matches(seen.stamp());
  }
}

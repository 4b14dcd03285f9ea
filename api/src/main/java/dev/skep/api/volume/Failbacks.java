package dev.skep.api.volume;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.TaskState;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The rules for a <em>failback</em>, which undoes a failover whose services have not started. No
 * task starts while a volume has a {@link Volume#former} primary, so that copy still has all
 * writes. The record ends when a task on the promoted copy has its container.
 */
public final class Failbacks {
  private Failbacks() {}

  /**
   * Returns the copy to which a volume can return after its failover, or null if there is none. If
   * the volume fails over again before a task has started, that is still the first primary.
   */
  public static Volume.@Nullable FormerPrimary formerPrimary(ClusterState state, Volume volume) {
    if (volume.former() != null) {
      return volume.former();
    }
    return state.featureLevel() >= FeatureLevel.VOLUME_HISTORY
            && VolumeBinding.of(volume) == VolumeBinding.INTACT
        ? new Volume.FormerPrimary(volume.generation(), volume.position())
        : null;
  }

  /** Returns the stamp that the former primary of a volume has. */
  public static VolumeStamp stampOf(Volume volume) {
    return new VolumeStamp(
        volume.id(), Objects.requireNonNull(volume.former()).generation(), "", true);
  }

  /** Returns whether a task has a container that mounts the promoted copy. */
  public static boolean isTakenOver(ClusterState state, Volume volume) {
    return users(state, volume).anyMatch(task -> task.state().isAfter(TaskState.PREPARING));
  }

  /** A task that does not follow the binding starts without waiting. */
  private static boolean mayBeWritten(ClusterState state, Volume volume) {
    return isTakenOver(state, volume)
        || users(state, volume).anyMatch(task -> !VolumeUse.follows(state, task, volume.name()));
  }

  private static Stream<Task> users(ClusterState state, Volume volume) {
    return Stream.ofNullable(volume.node())
        .flatMap(node -> VolumeUse.usersOn(state, node, volume.name()).stream());
  }

  /** Returns the node that is ready and has the former primaries of all volumes of a group. */
  public static Optional<Node> findNode(ClusterState state, List<Volume> group) {
    return group.stream()
            .anyMatch(it -> it.former() == null || it.newer() != null || mayBeWritten(state, it))
        ? Optional.empty()
        : state.nodesById().stream()
            .filter(node -> node.status().state() == Node.State.READY)
            .filter(node -> group.stream().allMatch(it -> hasFormerPrimary(node, it)))
            .findFirst();
  }

  /** Returns whether a failback of a group can be committed now. */
  public static boolean isDue(ClusterState state, List<Volume> group, Id node) {
    return findNode(state, group).filter(it -> it.id().equals(node)).isPresent()
        && group.stream().noneMatch(it -> VolumeAction.CHANGE_BINDING.isBlocked(state, it.name()));
  }

  private static boolean hasFormerPrimary(Node node, Volume volume) {
    @Nullable VolumeStamp found = node.description().volumeStamp(volume.name());
    return found != null
        && found.isSameInstance(stampOf(volume))
        && DivergedCopies.heldBy(volume, node).isPresent();
  }

  /**
   * Returns a volume that is bound to its former primary again. The promoted copy becomes the
   * standby, as after a switchover. It lacks the last writes, and so do its rounds, so none is
   * kept.
   *
   * @param unique an ID that no copy of the volume has been created with
   */
  public static Volume failedBack(Volume volume, Node node, Id unique, Instant now) {
    return volume
        .boundTo(node)
        .withPosition(Objects.requireNonNull(volume.former()).position())
        .withStandby(
            Standbys.reversed(volume, node.id(), unique, now).withLatest(null).withInherited(null));
  }
}

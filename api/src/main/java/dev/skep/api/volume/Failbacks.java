package dev.skep.api.volume;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.TaskState;
import dev.skep.api.volume.VolumeOperation.FailingOver;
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

  /** The result of the leader's checks on the nodes of a group before its failback. */
  public enum Finding {
    /** A former primary has gone back in time, which rules out the failback. */
    PRIMARY_REWOUND,
    /** The promoted copies have only writes of the former primaries. */
    COPIES_UNCHANGED,
    /** Something other than a task has written to a promoted copy, or that cannot be ruled out. */
    COPIES_DIVERGED
  }

  /**
   * Returns the copy to which a volume can return after its failover, or null if there is none. If
   * the volume fails over again before a task has started, that is still the first primary. A
   * changed copy can have writes that no primary has, so its failover is never undone.
   */
  public static Volume.@Nullable FormerPrimary formerPrimary(ClusterState state, Volume volume) {
    if (FailingOver.of(volume).filter(FailingOver::acceptsAnyRound).isPresent()) {
      return null;
    } else if (volume.former() != null) {
      return volume.former();
    }
    return state.featureLevel() >= FeatureLevel.VOLUME_HISTORY
            && VolumeBinding.of(volume) instanceof VolumeBinding.Intact
        ? new Volume.FormerPrimary(volume.generation(), VolumePositions.expected(state, volume))
        : null;
  }

  /** Returns the stamp that the former primary of a volume has. */
  public static VolumeStamp stampOf(Volume volume) {
    return new VolumeStamp(
        volume.id(), Objects.requireNonNull(volume.former()).generation(), "", true);
  }

  /**
   * Returns whether the promoted copy is about to be written, or can be written without a task that
   * waits. A user can also work on the files of services that are scaled to 0.
   */
  public static boolean isTakenOver(ClusterState state, Volume volume) {
    String name = volume.name();
    List<Service> services = state.servicesMounting(name).toList();
    return services.stream().allMatch(it -> specOf(state, it).mode().equals(new Mode.Replicated(0)))
        || services.stream()
            .flatMap(it ->
                VolumeUse.of(it.id(), specOf(state, it), specOf(state, it).mode(), 1).stream())
            .anyMatch(use -> use.name().equals(name) && use.writable() && !use.followsBinding())
        || Stream.ofNullable(volume.node())
            .flatMap(node -> VolumeUse.usersOn(state, node, name).stream())
            .anyMatch(task -> task.state().isAfter(TaskState.PREPARING));
  }

  private static ServiceSpec specOf(ClusterState state, Service service) {
    return state.spec(service.id()).orElseThrow();
  }

  /**
   * Returns the volumes that return together with one, or an empty list if it cannot return. A
   * volume that has been added to the services since prevents that, unless it has no data yet.
   */
  public static List<Volume> group(ClusterState state, Volume volume) {
    if (volume.former() == null) {
      return List.of();
    }
    List<Volume> group =
        Standbys.members(state, volume).stream().filter(it -> !it.awaitsFirstMount()).toList();
    return group.stream().allMatch(it -> canReturn(state, it)) ? group : List.of();
  }

  private static boolean canReturn(ClusterState state, Volume volume) {
    return volume.former() != null
        && !VolumeBinding.isOutdated(volume)
        && !isTakenOver(state, volume);
  }

  /** Returns the node that is ready and has the former primaries of all volumes of a group. */
  public static Optional<Node> findNode(ClusterState state, List<Volume> group) {
    return group.isEmpty() || !group.stream().allMatch(it -> canReturn(state, it))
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
   * Returns a volume that is bound to its former primary again. The promoted copy and its rounds
   * have only the primary's writes before the failover's round, so they get that time. If that copy
   * is unchanged, it becomes the standby, as after a switchover. Otherwise, it and its latest round
   * are kept as diverged copies.
   *
   * @param unique an ID that no copy of the volume has been created with
   */
  public static Volume failedBack(
      ClusterState state, Volume volume, Node node, Id unique, boolean unchanged) {
    Volume bound =
        volume.boundTo(node).withPosition(Objects.requireNonNull(volume.former()).position());
    Instant capturedAt = DivergedCopies.heldBy(volume, node).orElseThrow().capturedAt();
    Standby standby =
        unchanged ? Standbys.reversed(volume, node.id(), unique, capturedAt) : Standbys.of(bound);
    Standby.@Nullable Round latest = standby.latest();
    Volume dated =
        bound.withStandby(
            standby.withLatest(latest == null ? null : latest.withCapturedAt(capturedAt)));
    return unchanged
        ? dated
        : DivergedCopies.record(state, volume, dated.withRetiredStandby(), capturedAt, capturedAt);
  }

  /**
   * Returns whether a node can report that the promoted copies of a group are unchanged. It
   * compares their files with their stamps.
   */
  public static boolean canCheckCopies(ClusterState state, List<Volume> group) {
    return group.stream().allMatch(it -> VolumeBinding.of(it) instanceof VolumeBinding.Intact)
        && Failovers.primary(state, group)
            .filter(node -> node.status().state() == Node.State.READY)
            .isPresent();
  }
}

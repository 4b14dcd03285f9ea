package dev.skep.api.volume;

import dev.skep.api.Id;
import dev.skep.api.model.Failover;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.TaskState;
import dev.skep.api.volume.VolumeOperation.FailingOver;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds the parts of a failover, and returns the volumes as its steps store them. {@link
 * FailoverAssessment} decides whether it may happen. A <em>group</em> is a non-empty list of bound
 * volumes that fail over together, as {@link Standbys#members} or {@link VolumeMoves#of} return it.
 */
public final class Failovers {
  private Failovers() {}

  /** Returns the node to which a group is bound, or empty if it has left the cluster. */
  public static Optional<Node> primary(ClusterState state, List<Volume> group) {
    return Optional.ofNullable(group.getFirst().node()).flatMap(state::node);
  }

  /** Returns whether the primary is down, has left the cluster, or has lost one of the volumes. */
  public static boolean isPrimaryLost(ClusterState state, List<Volume> group) {
    return primary(state, group).filter(node -> !node.isDown()).isEmpty()
        || group.stream().anyMatch(Volume::hasLostBoundCopy);
  }

  /**
   * Returns the latest round of a volume, unless its node has left the cluster. If that host has
   * joined again and still has the copy, the round names its new node.
   */
  public static Optional<Standby.Round> latestRound(ClusterState state, Volume volume) {
    return Optional.ofNullable(volume.standby())
        .map(Standby::latest)
        .map(round -> round.withCopy(locate(state, volume, round.copy())))
        .filter(round -> state.node(round.copy().node()).isPresent());
  }

  private static Standby.Copy locate(ClusterState state, Volume volume, Standby.Copy copy) {
    return state.nodesById().stream()
        .filter(node -> !node.isDown() && !node.id().equals(volume.node()))
        .filter(node -> Standbys.isOn(state, copy, node.id()))
        .filter(node ->
            node.description().volumes() != null
                && copy.id().equals(node.description().volumes().incomplete().get(volume.name())))
        .findFirst()
        .map(node -> new Standby.Copy(node.id(), copy.hostname(), copy.id()))
        .orElse(copy);
  }

  /** Returns the round of a group that has a complete copy. */
  public static Standby.Round round(ClusterState state, List<Volume> group) {
    return latestRound(state, group.getFirst()).orElseThrow();
  }

  /** Returns the node that has the round of a group that has a complete copy. */
  public static Node standby(ClusterState state, List<Volume> group) {
    return state.node(round(state, group).copy().node()).orElseThrow();
  }

  /** Returns the services that mount a volume of a group, sorted by name. */
  public static List<Service> services(ClusterState state, List<Volume> group) {
    return group.stream()
        .flatMap(volume -> state.servicesMounting(volume.name()))
        .distinct()
        .sorted(Comparator.comparing(service -> service.meta().name()))
        .toList();
  }

  /**
   * Returns whether a service has a desired task that follows the binding of one of the volumes.
   */
  public static boolean hasFollower(ClusterState state, Service service, List<Volume> group) {
    return state
        .tasksOfService(service.id())
        .filter(Task::shouldRun)
        .anyMatch(task -> group.stream().anyMatch(it -> VolumeUse.follows(state, task, it.name())));
  }

  /**
   * Returns the tasks of any service or job that may write to a group on its primary, sorted by ID.
   * An orphaned task counts, because its node never confirmed that it stopped. A primary that is up
   * can have tasks that are not pinned. They do not count, because a failover does not replace
   * them.
   */
  public static List<Task> writers(ClusterState state, List<Volume> group) {
    Set<String> names = group.stream().map(Volume::name).collect(Collectors.toSet());
    boolean up = primary(state, group).filter(node -> !node.isDown()).isPresent();
    return state
        .tasksOnNode(Objects.requireNonNull(group.getFirst().node()))
        .filter(task -> !task.state().isTerminal() || task.state() == TaskState.ORPHANED)
        .filter(task ->
            VolumeUse.of(state, task).stream()
                .anyMatch(use -> names.contains(use.name()) && (up ? use.pins() : use.writable())))
        .sorted(Comparator.comparing(Task::id))
        .toList();
  }

  /**
   * Returns a warning if the tasks of a service would prevent the automatic failover of a volume. A
   * job has none, because it does so only during a run.
   */
  public static Optional<String> warnAboutWriter(Id service, ServiceSpec spec, String volume) {
    return spec.task().isolation().lease() == null
            && !spec.isJob()
            && VolumeUse.mountsOf(service, spec, volume).anyMatch(mount -> !mount.readOnly())
        ? Optional.of(
            ("volume %s cannot fail over automatically while service %s runs, which writes to it and"
                    + " is not a singleton; set 'x-skep.singleton' for it, or make its mount read-only")
                .formatted(volume, spec.name()))
        : Optional.empty();
  }

  /**
   * Returns a volume whose failover has started, which stops its tasks. Its group must have a
   * complete copy.
   *
   * @param accepted the risks that a user has accepted
   */
  public static Volume started(
      ClusterState state,
      Volume volume,
      Id attempt,
      boolean automatic,
      List<FailoverAssessment.Risk> accepted) {
    Standby.Round round = latestRound(state, volume).orElseThrow();
    boolean forced =
        accepted.stream().anyMatch(FailoverAssessment.UnfencedWriter.class::isInstance);
    boolean anyRound = accepted.stream().anyMatch(FailoverAssessment.ChangedCopy.class::isInstance);
    Failover failover =
        new Failover(round.capture(), round.capturedAt(), automatic, forced, false, anyRound);
    return volume
        .withMove(
            new Volume.Move(round.copy().node(), attempt)
                .withPhase(Volume.Move.Phase.STOPPING)
                .withCopy(round.copy().id())
                .withFailover(failover))
        .withMoveFailure(null)
        .withNetworks(
            services(state, List.of(volume)).stream()
                .flatMap(service -> state.spec(service.id()).stream())
                .flatMap(spec -> spec.addressedNetworks().stream())
                .distinct()
                .sorted()
                .toList());
  }

  /** Returns the detail of the event that reports the start of a group's failover. */
  public static Reason describeStart(ClusterState state, List<Volume> group) {
    return ReasonCode.VOLUME_FAILOVER_STARTED.of(
        group.getFirst().hostname(),
        standby(state, group).meta().name(),
        seconds(round(state, group).capturedAt()));
  }

  /**
   * Returns a volume whose failover has ended without a new binding. A copy that was about to be
   * marked as complete is no longer its standby copy, because a deposed leader can still mark it in
   * the middle of a later round.
   */
  public static Volume aborted(Volume volume, Reason failure) {
    return FailingOver.of(volume)
        .filter(FailingOver::isSwitching)
        .map(it -> withoutStandbyCopy(volume, it))
        .orElse(volume)
        .withMove(null)
        .withNetworks(List.of())
        .withMoveFailure(failure);
  }

  /** Returns a volume whose standby has neither a round nor the copy that its failover promotes. */
  public static Volume withoutStandbyCopy(Volume volume, FailingOver operation) {
    @Nullable Standby standby = volume.standby();
    if (standby == null) {
      return volume;
    }
    String promoted = operation.move().copy();
    return volume.withStandby(
        standby
            .withLatest(null)
            .withTarget(
                standby.target() == null || standby.target().id().equals(promoted)
                    ? null
                    : standby.target()));
  }

  /** Returns a time as messages show it. It is rounded down, so a copy is never older than that. */
  public static Instant seconds(Instant time) {
    return time.truncatedTo(ChronoUnit.SECONDS);
  }
}

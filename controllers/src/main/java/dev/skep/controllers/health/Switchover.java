package dev.skep.controllers.health;

import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.volume.Standbys;
import dev.skep.api.volume.Switchovers;
import dev.skep.api.volume.VolumeMoves;
import dev.skep.api.volume.VolumeOperation;
import dev.skep.controllers.placement.MoveTargets;
import dev.skep.controllers.placement.PlacementCheck;
import dev.skep.controllers.placement.VolumeCopies;
import dev.skep.controllers.slots.Majorities;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A possible switchover of the volumes that move together.
 *
 * @param volumes the volumes, sorted by name
 * @param target the standby's node, or null if there is none
 * @param obstacle why the switchover cannot start now, or null if it can
 * @param drainObstacle why a drain does not start it, which includes the obstacle
 */
public record Switchover(
    List<Volume> volumes,
    @Nullable Node target,
    @Nullable Reason obstacle,
    @Nullable Reason drainObstacle) {
  public Switchover {
    volumes = List.copyOf(volumes);
  }

  /** Returns the switchovers of all volumes that are bound to a node and have a standby. */
  public static List<Switchover> from(ClusterState state, Node source) {
    return Standbys.groups(state).stream()
        .filter(group -> group.primary().equals(source.id()))
        .map(group -> of(state, source, group))
        .toList();
  }

  /** Returns the switchover of a volume, or empty if it has no standby or no node. */
  public static Optional<Switchover> of(ClusterState state, Volume volume) {
    return Standbys.groupOf(state, volume.name())
        .flatMap(group -> state.node(group.primary()).map(source -> of(state, source, group)));
  }

  /** Returns the switchover that a drain of a task's node starts or continues, if there is one. */
  public static Optional<Switchover> of(ClusterState state, Task task) {
    return VolumeUse.bindings(state, task).stream()
        .filter(volume -> Objects.equals(volume.node(), task.node()))
        .findFirst()
        .flatMap(volume -> of(state, volume));
  }

  /** Prefers the node that has the latest round, because less data has to be sent there. */
  private static Switchover of(ClusterState state, Node source, Standbys.Group group) {
    List<Switchover> candidates =
        group.volumes().stream()
            .flatMap(Switchovers::copies)
            .map(Standby.Copy::node)
            .distinct()
            .flatMap(node -> state.node(node).stream())
            .map(node -> to(state, source, group, node))
            .toList();
    Reason noNode =
        ReasonCode.SWITCHOVER_WITHOUT_NODE.of().causedBy(group.problem().stream().toList());
    return candidates.stream()
        .filter(candidate -> candidate.obstacle == null)
        .findFirst()
        .or(() -> candidates.stream().findFirst())
        .orElseGet(() -> new Switchover(group.volumes(), null, noNode, noNode));
  }

  private static Switchover to(ClusterState state, Node source, Standbys.Group group, Node target) {
    Optional<Reason> obstacle = findObstacle(state, source, group, target);
    Optional<Reason> drainObstacle =
        obstacle
            .or(() -> findDelay(state, group, target).filter(_ -> source.isShuttingDown()))
            .or(() ->
                Majorities.findAfterMove(
                        state, MoveTargets.of(state, group.names()), source, target)
                    .map(it ->
                        ReasonCode.SWITCHOVER_FORMS_MAJORITY.of(target.meta().name(), it.name())));
    return new Switchover(
        group.volumes(), target, obstacle.orElse(null), drainObstacle.orElse(null));
  }

  /** Returns why a switchover would take longer than a reboot, or would not start the services. */
  private static Optional<Reason> findDelay(ClusterState state, Standbys.Group group, Node target) {
    for (Volume volume : group.volumes()) {
      Standby standby = Standbys.of(volume);
      if (standby.current().filter(round -> round.copy().node().equals(target.id())).isEmpty()) {
        return Optional.of(
            ReasonCode.SWITCHOVER_AWAITS_FIRST_COPY.of(volume.name(), target.meta().name()));
      } else if (standby.failure().isPresent()) {
        return standby.failure();
      }
    }
    // After a recovery of the cluster, such a node can have a later copy.
    return state.nodesById().stream()
        .filter(Node::isAwaited)
        .findFirst()
        .map(it ->
            ReasonCode.VOLUME_OPERATION_NODE_UNAVAILABLE
                .of(it.meta().name())
                .causedBy(ReasonCode.NODE_DISCONNECTED.of("")))
        .or(() -> Standbys.findStartProblem(state, group.volumes()));
  }

  /** Returns whether a switchover from a node that shuts down is in progress, or about to begin. */
  public static boolean isAwaitedBy(ClusterState state, Node source) {
    return state
            .standbyVolumes()
            .anyMatch(it -> source.id().equals(it.node()) && Switchovers.isInProgress(it))
        || from(state, source).stream()
            .anyMatch(
                it -> it.followsDrain() && it.volumes.stream().noneMatch(Volume::isRelocating));
  }

  /** Returns whether a drain of the node moves these volumes without any further request. */
  public boolean followsDrain() {
    return drainObstacle == null && volumes.stream().noneMatch(Switchovers::hasFailed);
  }

  private static Optional<Reason> findObstacle(
      ClusterState state, Node source, Standbys.Group group, Node target) {
    return findUnavailable(target)
        .or(() -> VolumeMoves.findMissingData(state, group.volumes(), target))
        .or(() ->
            Standbys.findStartProblem(state, group.volumes())
                .filter(it ->
                    it.is(ReasonCode.BIND_SOURCE_MISSING)
                        && it.argument("node").equals(target.meta().name())))
        .or(() ->
            group.volumes().stream()
                .flatMap(volume -> findObstacle(state, source, volume, target).stream())
                .findFirst())
        .or(() -> MoveTargets.of(state, group.names()).findConflict(target))
        .or(() ->
            group.services().stream()
                .filter(service ->
                    state
                        .tasksOfService(service.id())
                        .anyMatch(task -> needsNode(state, task, group)))
                .flatMap(service ->
                    new PlacementCheck(state, service.id())
                            .whyUnsuitable(target)
                            .map(
                                ReasonCode.VOLUME_TARGET_UNSUITABLE.of(
                                        service.meta().name(), target.meta().name())
                                    ::causedBy)
                            .stream())
                .findFirst());
  }

  private static boolean needsNode(ClusterState state, Task task, Standbys.Group group) {
    return task.shouldRun()
        && !task.hasCompleted()
        && group.names().stream().anyMatch(name -> VolumeUse.follows(state, task, name));
  }

  private static Optional<Reason> findUnavailable(Node node) {
    Optional<ReasonCode> cause =
        switch (node.availability()) {
          case DRAIN -> Optional.of(ReasonCode.NODE_DRAINED);
          case PAUSE -> Optional.of(ReasonCode.NODE_PAUSED);
          case ACTIVE ->
              node.status().state() == Node.State.READY
                  ? Optional.empty()
                  : Optional.of(
                      node.isDown() ? ReasonCode.NODE_DOWN : ReasonCode.NODE_DISCONNECTED);
        };
    return cause.map(code ->
        ReasonCode.VOLUME_OPERATION_NODE_UNAVAILABLE.of(node.meta().name()).causedBy(code.of("")));
  }

  private static Optional<Reason> findObstacle(
      ClusterState state, Node source, Volume volume, Node target) {
    String name = volume.name();
    if (source.description().lacksLocalVolume(name)) {
      return Optional.of(ReasonCode.VOLUME_NOT_ON_NODE.of(name, volume.hostname()));
    } else if (volume.isMissingOrOutdated()) {
      return Optional.of(ReasonCode.VOLUME_NOT_BOUND_INSTANCE.of(name, volume.hostname()));
    } else if (VolumeOperation.findRestore(state, name).isPresent()) {
      return Optional.of(ReasonCode.SWITCHOVER_DURING_RESTORE.of(name));
    } else if (VolumeCopies.hasNonLocalVolume(target, name)
        || (target.description().hasLocalVolume(name)
            && !Switchovers.hasReusableCopy(volume, target))) {
      // A round that fails because of another volume with this name records a problem.
      Standby standby = Standbys.of(volume);
      boolean copying =
          standby.latest() == null
              && standby.failure().isEmpty()
              && !VolumeCopies.hasNonLocalVolume(target, name);
      return Optional.of(
          (copying ? ReasonCode.SWITCHOVER_AWAITS_FIRST_COPY : ReasonCode.VOLUME_EXISTS_ON_TARGET)
              .of(name, target.meta().name()));
    }
    return VolumeUse.usersOn(state, source.id(), name).stream()
        .filter(task -> task.shouldRun() && !VolumeUse.follows(state, task, name))
        .flatMap(task -> state.spec(task.service()).stream())
        .map(ServiceSpec::name)
        .min(Comparator.naturalOrder())
        .map(service -> ReasonCode.VOLUME_USED_BY_UNPINNED_TASK.of(service, volume.hostname()));
  }
}

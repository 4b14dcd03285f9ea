package dev.skep.controllers.placement;

import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.volume.FailoverAssessment;
import dev.skep.api.volume.Failovers;
import dev.skep.api.volume.VolumeMoves;
import dev.skep.api.volume.VolumeOperation.FailingOver;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Checks whether the node of a standby copy can take over the tasks of its volumes. */
public final class FailoverTargets {
  private FailoverTargets() {}

  /** Returns the assessment of a group's failover, which includes the scheduler's rules. */
  public static FailoverAssessment assess(ClusterState state, List<Volume> group) {
    return new FailoverAssessment(
        state,
        group,
        group.stream().allMatch(it -> VolumeCopies.successor(state, it).isPresent()),
        standby -> findObstacle(state, group, standby));
  }

  /**
   * Returns why a service could not run on the standby's node after a failover, or empty if all
   * can. A service that has no desired task counts only if it asks for the standby.
   *
   * @param group volumes that have a complete copy
   */
  public static Optional<Reason> findObstacle(ClusterState state, List<Volume> group) {
    return findObstacle(state, group, Failovers.standby(state, group));
  }

  private static Optional<Reason> findObstacle(
      ClusterState state, List<Volume> group, Node standby) {
    List<Service> services =
        Failovers.services(state, group).stream()
            .filter(service ->
                specOf(state, service).standby() != null
                    || Failovers.hasFollower(state, service, group))
            .toList();
    List<Task> others = arriving(state, group, standby);
    List<ServiceSpec> arriving = new ArrayList<>();
    others.forEach(task -> state.spec(task.service()).ifPresent(arriving::add));
    for (Service service : services) {
      Optional<Reason> cause =
          new PlacementCheck(state, service.id()).whyUnsuitable(standby, arriving);
      if (cause.isPresent()) {
        return cause.map(
            ReasonCode.VOLUME_TARGET_UNSUITABLE.of(service.meta().name(), standby.meta().name())
                ::causedBy);
      } else if (!specOf(state, service).isJob()) {
        arriving.add(specOf(state, service));
      }
    }
    MoveTargets rules = MoveTargets.of(state, group.stream().map(Volume::name).toList());
    if (rules.hasRelatedServices()) {
      // A task that has to make way cannot go to the primary, even if that has not failed yet.
      rules.model().exclude(group.getFirst().node());
      others.forEach(task -> rules.model().move(task.service(), task.slotKey(), standby));
    }
    return rules
        .findConflict(standby)
        .or(() -> VolumeMoves.findMissingVolume(state, group, standby));
  }

  /** Returns the tasks that other volumes are about to bring to a node. */
  private static List<Task> arriving(ClusterState state, List<Volume> group, Node node) {
    return state
        .volumes()
        .filter(other -> !group.contains(other) && arrivesBefore(other, group.getFirst(), node))
        .flatMap(volume ->
            state
                .servicesMounting(volume.name())
                .flatMap(service -> state.tasksOfService(service.id()))
                .filter(task ->
                    task.shouldRun()
                        && !task.state().isTerminal()
                        && !node.id().equals(task.node()))
                .filter(task -> VolumeUse.follows(state, task, volume.name())))
        .distinct()
        .toList();
  }

  /**
   * Failovers can start at the same time. If they do not all fit, the order of their IDs decides.
   */
  private static boolean arrivesBefore(Volume other, Volume own, Node node) {
    if (!other.isRelocating()) {
      return node.id().equals(other.node());
    }
    boolean comesLater =
        FailingOver.of(own)
            .flatMap(first ->
                FailingOver.of(other)
                    .filter(
                        it -> !it.isSwitching() && it.attempt().compareTo(first.attempt()) >= 0))
            .isPresent();
    return other.isRelocatingTo(node.id()) && !comesLater;
  }

  private static ServiceSpec specOf(ClusterState state, Service service) {
    return state.spec(service.id()).orElseThrow();
  }
}

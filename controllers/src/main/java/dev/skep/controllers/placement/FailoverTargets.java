package dev.skep.controllers.placement;

import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.volume.Failovers;
import java.util.List;
import java.util.Optional;

/** Checks whether the node of a standby copy can take over the tasks of its volumes. */
public final class FailoverTargets {
  private FailoverTargets() {}

  /**
   * Returns why a service could not run on the standby's node after a failover, or empty if all
   * can. A service that has no desired task counts only if it asks for the standby.
   *
   * @param group volumes that have a complete copy
   */
  public static Optional<Reason> findObstacle(ClusterState state, List<Volume> group) {
    Node standby = Failovers.standby(state, group);
    return Failovers.services(state, group).stream()
        .filter(service ->
            state.spec(service.id()).orElseThrow().standby() != null
                || hasFollower(state, service, group))
        .flatMap(service ->
            new PlacementCheck(state, service.id())
                    .whyUnsuitable(standby)
                    .map(cause ->
                        ReasonCode.VOLUME_TARGET_UNSUITABLE
                            .of(service.meta().name(), standby.meta().name())
                            .causedBy(cause))
                    .stream())
        .findFirst();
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
}

package dev.skep.server.ops.volumes;

import dev.skep.admission.decision.Rejection;
import dev.skep.admission.volume.VolumeLookup;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.volume.BackupTargets;
import dev.skep.controllers.placement.Constraint;
import dev.skep.controllers.placement.PlacementCheck;
import java.util.List;

/** Predicts how a change to a volume affects the tasks that follow its binding. */
public final class VolumeImpact {
  private VolumeImpact() {}

  /**
   * Rejects a move after which a service could not run.
   *
   * @throws dev.skep.admission.decision.RejectedException if the scheduler would reject the target
   */
  public static void requireEligible(ClusterState state, String name, Node target) {
    for (Task task : VolumeLookup.followers(state, name).toList()) {
      if (target.id().equals(task.node())) {
        continue;
      }
      new PlacementCheck(state, task.service())
          .whyUnsuitable(target)
          .ifPresent(cause -> {
            throw Rejection.failedPrecondition(
                "service %s uses volume %s, but cannot run on node %s, which %s"
                    .formatted(
                        VolumeLookup.serviceOf(state, task), name, target.meta().name(), cause),
                "Choose another node, or change the service first. Constraints that exclude the"
                    + " current node need --force, and take effect with the move.");
          });
    }
    if (state.volumeByName(name).filter(it -> target.id().equals(it.node())).isEmpty()) {
      state.activeServices().forEach(service -> requireRestartable(state, service, name, target));
    }
  }

  /** A stopped service or an idle job needs no capacity yet, but keeps its constraints. */
  private static void requireRestartable(
      ClusterState state, Service service, String name, Node target) {
    state
        .spec(service.id())
        .filter(spec -> !spec.isOneTimeJob() && VolumeUse.pinsVolumes(spec))
        .filter(spec -> VolumeUse.isMountedBy(service.id(), spec, name))
        .filter(_ -> state.tasksOfService(service.id()).noneMatch(Task::shouldRun))
        .filter(spec -> !Constraint.of(spec).stream().allMatch(it -> it.matches(target)))
        .ifPresent(spec -> {
          throw Rejection.failedPrecondition(
              "service %s uses volume %s, but could not start again on node %s, which does not match its constraints (%s)"
                  .formatted(
                      spec.name(),
                      name,
                      target.meta().name(),
                      String.join(", ", spec.task().placement().constraints())),
              "Choose another node, or change the service first.");
        });
  }

  /** Returns a warning for each other volume that keeps a service away from a move's target. */
  public static List<String> ofMove(ClusterState state, String name, Node target) {
    return VolumeLookup.followers(state, name)
        .flatMap(task ->
            VolumeUse.bindings(state, task).stream()
                .filter(other -> !other.name().equals(name) && !target.id().equals(other.node()))
                .filter(other -> other.move() == null || !other.move().target().equals(target.id()))
                .map(other ->
                    "service %s also uses volume %s on node %s, and waits until you %s it to %s"
                        .formatted(
                            VolumeLookup.serviceOf(state, task),
                            other.name(),
                            other.hostname(),
                            BackupTargets.locate(state, other.name()).stream()
                                    .allMatch(Node::isDown)
                                ? "restore"
                                : "move",
                            target.meta().name())))
        .distinct()
        .toList();
  }
}

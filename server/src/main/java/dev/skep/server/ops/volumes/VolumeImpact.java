package dev.skep.server.ops.volumes;

import dev.skep.admission.decision.Rejection;
import dev.skep.admission.volume.VolumeLookup;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.controllers.placement.NodeEligibility;
import java.util.List;

/** Predicts how a change to a volume affects the tasks that follow its binding. */
public final class VolumeImpact {
  private VolumeImpact() {}

  /**
   * Rejects a move after which a service could not run.
   *
   * @throws dev.skep.admission.decision.RejectedException if a constraint excludes the target
   */
  public static void requireEligible(ClusterState state, String name, Node target) {
    for (Task task : VolumeLookup.followers(state, name).toList()) {
      state
          .spec(task.service())
          .filter(spec -> !NodeEligibility.of(spec).canAcceptTask(target))
          .ifPresent(spec -> {
            throw Rejection.failedPrecondition(
                "service %s uses volume %s, but its placement constraints exclude node %s"
                    .formatted(spec.name(), name, target.meta().name()),
                "Change the constraints or the node's labels so that both nodes are allowed.");
          });
    }
  }

  /** Returns a warning for each other volume that keeps a service away from a move's target. */
  public static List<String> ofMove(ClusterState state, String name, Node target) {
    return VolumeLookup.followers(state, name)
        .flatMap(task ->
            VolumeUse.bindings(state, task).stream()
                .filter(other -> !other.name().equals(name) && !target.id().equals(other.node()))
                .map(other ->
                    "service %s also uses volume %s on node %s, and waits until you move it to %s"
                        .formatted(
                            VolumeLookup.serviceOf(state, task),
                            other.name(),
                            other.hostname(),
                            target.meta().name())))
        .distinct()
        .toList();
  }

  /** Describes which data the next task gets after a release, given the resulting state. */
  public static String ofRelease(ClusterState state, String name) {
    List<Id> released = state.volumeByName(name).map(Volume::releasedNodes).orElse(List.of());
    List<String> others =
        VolumeLookup.holders(state, name).stream()
            .filter(node -> !released.contains(node.id()))
            .map(node -> node.meta().name())
            .toList();
    return switch (others.size()) {
      case 0 -> "the next task that uses volume " + name + " starts with an empty volume";
      case 1 ->
          "the next task that uses volume %s starts with the copy on node %s, which may be outdated"
              .formatted(name, others.getFirst());
      default ->
          "nodes %s have copies of volume %s; choose one with 'skep volume move %s NODE'"
              .formatted(String.join(", ", others), name, name);
    };
  }
}

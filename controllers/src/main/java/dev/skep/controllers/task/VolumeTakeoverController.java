package dev.skep.controllers.task;

import dev.skep.api.Id;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.value.Kind;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import dev.skep.controllers.placement.VolumeCopies;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Transfers the binding of a volume to the new node ID of a host that has joined the cluster again
 * and still has the volume. It also ends the release of a copy that was bound again in a history
 * that the cluster state has lost.
 */
public final class VolumeTakeoverController
    implements Controller<Id, VolumeTakeoverController.View> {

  /**
   * A volume that a node claims.
   *
   * @param successor the new node of the same host, or the node of a released copy if the volume is
   *     unbound
   */
  public record View(Volume volume, Node successor) {}

  @Override
  public Stream<Id> allKeys(ClusterState state, Observations observations) {
    return state.volumes().map(Volume::id);
  }

  @Override
  public Set<Id> affectedKeys(Change change, ClusterState state) {
    return switch (change.resource()) {
      case Node node ->
          state
              .volumes()
              .filter(volume ->
                  volume.hostname().equals(node.meta().name())
                      || volume.releasedNodes().contains(node.id()))
              .map(Volume::id)
              .collect(Collectors.toSet());
      case Volume volume -> Set.of(volume.id());
      case null, default -> Set.of();
    };
  }

  @Override
  public Optional<View> observe(ClusterState state, Observations observations, Id key) {
    return state
        .resource(Kind.VOLUME, key)
        .map(Volume.class::cast)
        .filter(volume -> !volume.isRelocating())
        .flatMap(volume ->
            VolumeCopies.successor(state, volume)
                .or(() -> findBoundAgain(state, volume))
                .map(node -> new View(volume, node)));
  }

  private static Optional<Node> findBoundAgain(ClusterState state, Volume volume) {
    return volume.releasedNodes().stream()
        .flatMap(id -> state.node(id).stream())
        .filter(node -> volume.node() == null && VolumeCopies.wasBoundAgain(volume, node))
        .findFirst();
  }

  @Override
  public Plan plan(View view, Instant now) {
    Volume volume = view.volume();
    if (volume.node() == null) {
      return Plan.of(
          List.of(Precondition.unchanged(volume)),
          List.of(new Mutation.Put(volume.withoutReleaseOf(view.successor().id()))));
    }
    Volume bound = volume.takenOverBy(view.successor());
    String message =
        "bound to node %s, which joined the cluster again as %s and still has the volume"
            .formatted(bound.hostname(), view.successor().id());
    return Plan.of(
        List.of(Precondition.unchanged(volume)),
        List.of(new Mutation.Put(bound), event(bound, EventReason.VOLUME_BOUND, message)));
  }
}

package dev.skep.controllers.slots;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.state.ClusterState;
import dev.skep.controllers.placement.MoveTargets;
import java.util.List;
import java.util.Optional;

/** Keeps a drain from making a quorum depend on one node. */
public final class Majorities {
  private Majorities() {}

  /**
   * Returns a budget of which a move would put most members on its target. A source that already
   * has most members is not safer.
   */
  public static Optional<DisruptionBudget> findAfterMove(
      ClusterState state, MoveTargets move, Node source, Node target) {
    return move.users().stream()
        .filter(MoveTargets.User::active)
        .flatMap(user -> DisruptionBudget.of(state, user.service()).stream())
        .filter(budget -> {
          List<Id> services = budget.services().stream().map(Service::id).toList();
          int half = budget.members().size() / 2;
          long atSource =
              budget.members().stream()
                  .filter(
                      it -> it.node(state).map(Node::id).filter(source.id()::equals).isPresent())
                  .count();
          return budget.members().size() > 2
              && atSource <= half
              && move.countAfterMove(target, services) > half;
        })
        .findFirst();
  }
}

package dev.skep.controllers.placement;

import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.index.NodeReservations;

/** Applies the scheduler's filters to single nodes, without scheduling a task. */
public final class NodeFit {
  private final TaskRequirements requirements;

  /** Creates a check for the tasks of a spec. */
  public NodeFit(ClusterState state, ServiceSpec spec) {
    requirements = TaskRequirements.of(spec, state);
  }

  /** Returns whether a node with the given reservations passes all filters for one more task. */
  public boolean accepts(Node node, NodeReservations reservations) {
    return new CandidateNode(node, 0, reservations).firstFailedFilter(requirements) == null;
  }
}

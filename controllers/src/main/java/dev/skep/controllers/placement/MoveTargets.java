package dev.skep.controllers.placement;

import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.index.NodeReservations;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** Applies the scheduler's filters and ranking to the nodes that could receive a moved task. */
public final class MoveTargets {

  private final TaskRequirements requirements;

  /**
   * A node, with the load that it has after the moves that are already planned.
   *
   * @param index the node's position among all nodes, sorted by ID
   * @param tasks the number of the service's tasks on the node
   */
  public record Load(Node node, int index, NodeReservations reservations, int tasks) {}

  /** Creates the rules for the tasks of a spec. */
  public MoveTargets(ClusterState state, ServiceSpec spec) {
    this.requirements = TaskRequirements.of(spec, state);
  }

  /** Returns whether a mount has data that a task would not find on another node. */
  public static boolean keepsDataOnNode(ContainerSpec.Mount mount) {
    // A read-only local volume counts as well, because it would be empty on another node.
    return PreviousNode.outlivesContainer(mount)
        && !(mount.type() == ContainerSpec.Mount.Type.BIND && mount.readOnly());
  }

  /** Returns a node's value for each spread preference, which is empty if it has none. */
  public List<String> spreadValues(Node node) {
    return requirements.spec().task().placement().spread().stream()
        .map(label -> Objects.requireNonNullElse(Constraint.label(node, label), ""))
        .toList();
  }

  /** Returns why a node cannot receive a task, or empty if it can. */
  public Optional<Reason> whyUnsuitable(Load load) {
    return UnschedulableReason.forMove(candidate(load), requirements);
  }

  /** Returns the nodes that can receive a task, starting with the scheduler's first choice. */
  public List<Node> rank(List<Load> loads) {
    return loads.stream()
        .map(load -> Map.entry(load.node, candidate(load)))
        .filter(entry -> entry.getValue().firstFailedFilterOrPressure(requirements) == null)
        .sorted(Map.Entry.comparingByValue())
        .map(Map.Entry::getKey)
        .toList();
  }

  private CandidateNode candidate(Load load) {
    CandidateNode candidate = new CandidateNode(load.node, load.index, load.reservations);
    for (int i = 0; i < load.tasks; i++) {
      candidate.countTask();
    }
    candidate.beginGroup(requirements);
    return candidate;
  }
}

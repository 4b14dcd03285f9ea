package dev.skep.controllers.placement;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec.UpdatePolicy;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.controllers.placement.VolumeRequirement.AnyNode;
import dev.skep.controllers.placement.VolumeRequirement.Blocked;
import dev.skep.controllers.placement.VolumeRequirement.OnNode;
import dev.skep.controllers.placement.VolumeRequirement.WithFiles;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Selects the nodes that an update needs for its new tasks, before those tasks exist. The set
 * contains the suitable nodes that the service already uses, and as many more as an even spread
 * requires. The scheduler prefers these nodes among those that are equally good for spreading.
 */
public final class ReplacementNodes {
  private ReplacementNodes() {}

  /**
   * Returns the nodes in ID order. All of them are available and can run the service's current
   * spec.
   *
   * @param check the placement check for the service in {@code state}
   * @param replaced one task for each slot that the update replaces
   */
  public static List<Node> of(
      ClusterState state, PlacementCheck check, List<Task> replaced, UpdatePolicy policy) {
    Set<Id> selected = new HashSet<>();
    int movable = 0;
    for (Task task : replaced) {
      switch (check.volumeRequirement(task)) {
        case Blocked _ -> {}
        case OnNode required -> selected.add(required.node().id());
        case WithFiles files ->
            selected.add(
                files.nodes().stream()
                    .map(Node::id)
                    .filter(id -> id.equals(task.node()))
                    .findFirst()
                    .orElse(files.nodes().getFirst().id()));
        case AnyNode _ -> {
          // The replacement does not return to a node that has disk pressure.
          Optional.ofNullable(task.slotNode())
              .or(() ->
                  Optional.ofNullable(task.node())
                      .filter(id -> state.node(id).filter(Node::hasDiskPressure).isEmpty()))
              .ifPresent(selected::add);
          movable += task.slotNode() == null ? 1 : 0;
        }
      }
    }
    TaskRequirements requirements = check.requirements();
    List<Node> suitable =
        state.nodesById().stream().filter(node -> check.whyUnsuitable(node).isEmpty()).toList();
    Optional<Set<Id>> predicted = check.predictNodes(replaced);
    predicted.ifPresent(selected::addAll);
    int tasks = predicted.isPresent() ? 0 : movable + overlap(movable, policy, requirements);
    List<CandidateNode> candidates = new ArrayList<>();
    for (Node node : suitable) {
      CandidateNode candidate =
          new CandidateNode(node, candidates.size(), state.reservations(node.id()));
      candidate.setPreferred(selected.contains(node.id()));
      candidate.beginGroup(requirements);
      candidates.add(candidate);
    }
    SpreadTree tree =
        SpreadTree.of(
            CandidateNode.avoidingDiskPressure(candidates),
            requirements.spec().task().placement().spread());
    for (int i = tasks; i > 0; i--) {
      tree.selectNode(candidate -> {
        selected.add(candidate.node().id());
        candidate.assign(requirements);
        return true;
      });
    }
    return suitable.stream().filter(node -> selected.contains(node.id())).toList();
  }

  /**
   * Returns how many new tasks are scheduled while their predecessors still count on their nodes. A
   * stopping task holds its reservations and host ports until it has terminated.
   */
  private static int overlap(int slots, UpdatePolicy policy, TaskRequirements requirements) {
    boolean limited =
        policy.order() == UpdatePolicy.Order.START_FIRST && requirements.maxPerNode() > 0;
    if (!limited && !requirements.consumesCapacity()) {
      return 0;
    }
    return policy.parallelism() == 0 ? slots : Math.min(slots, policy.parallelism());
  }
}

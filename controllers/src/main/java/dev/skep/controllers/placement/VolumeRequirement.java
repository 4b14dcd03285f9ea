package dev.skep.controllers.placement;

import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import java.util.List;
import java.util.function.UnaryOperator;

/** The restriction that a task's volumes place on the choice of its node. */
sealed interface VolumeRequirement {
  /**
   * The task can run on any node, because none of its volumes has data yet.
   *
   * @param volumes the names of the volumes to bind to the selected node; empty if the task pins
   *     none
   * @param sharedConstraints the constraints of all services that will follow these bindings
   */
  record AnyNode(List<String> volumes, List<Constraint> sharedConstraints)
      implements VolumeRequirement {}

  /**
   * The task can run on only one node.
   *
   * @param volumes the names of the volumes that are bound to the node or will be
   * @param decidingVolume the name of a volume whose data is on the node, for messages
   */
  record OnNode(List<String> volumes, Node node, String decidingVolume)
      implements VolumeRequirement {}

  /**
   * The task can run only on the nodes that have the files of its bind mounts.
   *
   * @param volumes the names of the volumes to bind to the selected node
   * @param explain turns what is wrong with the first node into the task's wait reason
   */
  record WithFiles(List<String> volumes, List<Node> nodes, UnaryOperator<Reason> explain)
      implements VolumeRequirement {}

  /**
   * The task cannot run on any node at the moment.
   *
   * @param reason the task's wait reason
   */
  record Blocked(Reason reason) implements VolumeRequirement {}
}

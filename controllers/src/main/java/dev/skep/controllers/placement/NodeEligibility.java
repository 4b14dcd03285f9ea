package dev.skep.controllers.placement;

import dev.skep.api.model.Node;
import dev.skep.api.model.Node.Availability;
import dev.skep.api.model.ServiceSpec;
import java.util.List;

/**
 * Determines the nodes on which a global service or global job should have a task, following
 * Swarm's rules. Other requirements, such as free resources, are checked by the scheduler's filters
 * while the task is pending.
 *
 * @param constraints the constraints of the service's current spec
 */
public record NodeEligibility(List<Constraint> constraints) {
  public NodeEligibility {
    constraints = List.copyOf(constraints);
  }

  /** Returns the eligibility rules of a spec. */
  public static NodeEligibility of(ServiceSpec spec) {
    return new NodeEligibility(Constraint.of(spec));
  }

  /**
   * Returns whether an existing task can stay on the node. The node must satisfy the constraints
   * and be neither down nor drained.
   */
  public boolean canKeepTask(Node node) {
    return !node.isDown() && canKeepTaskWhenUp(node);
  }

  /** Returns whether the node satisfies the constraints and is not drained. It may be down. */
  public boolean canKeepTaskWhenUp(Node node) {
    return !node.isDrained() && matches(node);
  }

  /** Returns whether the node satisfies the constraints, whatever its state and availability. */
  public boolean matches(Node node) {
    return constraints.stream().allMatch(c -> c.matches(node));
  }

  /** Returns whether the node can receive a new or updated task. A paused node cannot. */
  public boolean canAcceptTask(Node node) {
    return node.availability() == Availability.ACTIVE && canKeepTask(node);
  }

  /** Returns whether a change to a node can affect its eligibility for any service. */
  public static boolean isAffectedBy(Node before, Node after) {
    return before.availability() != after.availability()
        || before.isDrained() != after.isDrained()
        || before.isDown() != after.isDown()
        || before.role() != after.role()
        || !before.dedicated().equals(after.dedicated())
        || !before.meta().name().equals(after.meta().name())
        || !before.meta().labels().equals(after.meta().labels())
        || !before.description().equals(after.description())
        || !before.status().address().equals(after.status().address());
  }
}

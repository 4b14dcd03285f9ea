package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Checks that no task stays on a node that violates its constraints, and that no node stays
 * overcommitted. Paused nodes are exempt.
 */
final class ConstraintEnforcementInvariant implements Invariant {
  /**
   * Maximum time a constraint violation may persist, in milliseconds. It allows for the maximum
   * delay between two evictions from a slot, the maximum duration of an eviction and several
   * commits.
   */
  private static final long TIMEOUT = 150_000;

  private final EventQueue eventQueue;
  private Map<Id, Long> violatedSince = new HashMap<>();

  ConstraintEnforcementInvariant(EventQueue eventQueue) {
    this.eventQueue = eventQueue;
  }

  @Override
  public void checkProgress(SimWorld world, long stableMillis) {
    Map<Id, Long> stillViolated = new HashMap<>();
    findViolations(world.consensus().state())
        .forEach((id, description) -> {
          long start = violatedSince.getOrDefault(id, eventQueue.millis());
          stillViolated.put(id, start);
          if (stableMillis > TIMEOUT && eventQueue.millis() - start > TIMEOUT) {
            throw new InvariantViolation("constraints are enforced", description);
          }
        });
    violatedSince = stillViolated;
  }

  @Override
  public void checkConvergence(SimWorld world, Consumer<String> problem) {
    findViolations(world.consensus().state()).values().forEach(problem);
  }

  private static Map<Id, String> findViolations(ClusterState state) {
    Map<Id, String> found = new TreeMap<>();
    misplaced(state)
        .forEach(task ->
            found.put(
                task.id(),
                "a placement constraint is violated by " + TraceFormatter.describe(task)));
    state
        .nodes()
        .filter(ConstraintEnforcementInvariant::isEnforced)
        .filter(node -> state.reservations(node.id()).exceeds(node.description()))
        .forEach(
            node -> found.put(node.id(), "reservations exceed the capacity of node " + node.id()));
    return found;
  }

  private static boolean isEnforced(Node node) {
    return node.availability() == Node.Availability.ACTIVE
        && node.status().state() != Node.State.DOWN;
  }

  private static List<Task> misplaced(ClusterState state) {
    return state
        .tasks()
        .filter(task -> task.shouldRun() && !task.state().isTerminal())
        .filter(task -> isMisplaced(state, task))
        .sorted(java.util.Comparator.comparing(Task::id))
        .toList();
  }

  private static boolean isMisplaced(ClusterState state, Task task) {
    Optional<Node> node =
        Optional.ofNullable(task.node())
            .flatMap(state::node)
            .filter(ConstraintEnforcementInvariant::isEnforced);
    ServiceSpec taskSpec = state.serviceRevision(task.revision()).orElseThrow().spec();
    ServiceSpec spec =
        state.spec(task.service()).filter(taskSpec::hasSameTaskConfig).orElse(taskSpec);
    return node.isPresent()
        && task.slotNode() == null
        && !spec.task().placement().constraints().stream()
            .allMatch(constraint -> PlacementInvariant.matches(constraint, node.get()));
  }
}

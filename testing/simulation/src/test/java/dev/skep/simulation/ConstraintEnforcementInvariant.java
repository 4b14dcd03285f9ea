package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.TaskState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Checks that no task stays on a node that is drained or violates its constraints, and that no node
 * stays overcommitted. Paused nodes are exempt, and so are tasks that wait for a replacement or a
 * budget.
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
    ClusterState state = world.consensus().state();
    // Evictions take turns, so the time counts only while none of the service's tasks is starting.
    findViolations(state, task -> mayStay(state, task) || hasStartingPeer(state, task))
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
    ClusterState state = world.consensus().state();
    findViolations(state, task -> mayStay(state, task)).values().forEach(problem);
  }

  /** Returns whether the eviction of a task waits for a replacement or for its budget. */
  static boolean mayStay(ClusterState state, Task task) {
    return waitsForReplacement(state, task) || BudgetOracle.protects(state, task);
  }

  /**
   * Returns whether a running task waits for a start-first replacement, either in its own slot or
   * in a slot that is evicted before it.
   */
  private static boolean waitsForReplacement(ClusterState state, Task task) {
    List<Task> desired = state.tasksOfService(task.service()).filter(Task::shouldRun).toList();
    return task.state() == TaskState.RUNNING
        && task.slotNode() == null
        && desired.stream()
            .filter(next -> next.state() != TaskState.RUNNING)
            .anyMatch(
                next -> desired.stream().filter(other -> other.slot() == next.slot()).count() > 1);
  }

  private static boolean hasStartingPeer(ClusterState state, Task task) {
    return task.state() == TaskState.RUNNING
        && state
            .tasksOfService(task.service())
            .filter(other -> other.shouldRun() && other.node() != null)
            .anyMatch(other -> other.state() != TaskState.RUNNING);
  }

  private static Map<Id, String> findViolations(ClusterState state, Predicate<Task> exempt) {
    Map<Id, String> found = new TreeMap<>();
    misplaced(state).stream()
        .filter(exempt.negate())
        .forEach(task ->
            found.put(
                task.id(),
                "the node is drained or violates the constraints of "
                    + TraceFormatter.describe(task)));
    state
        .nodes()
        .filter(ConstraintEnforcementInvariant::isEnforced)
        .filter(node -> state.reservations(node.id()).exceeds(node.description()))
        .filter(node -> state.tasksOnNode(node.id()).filter(Task::shouldRun).noneMatch(exempt))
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
        .filter(task -> isMisplaced(state, task) || isOnDrainedNode(state, task))
        .sorted(java.util.Comparator.comparing(Task::id))
        .toList();
  }

  private static boolean isOnDrainedNode(ClusterState state, Task task) {
    return Optional.ofNullable(task.node())
        .flatMap(state::node)
        .filter(node -> node.availability() == Node.Availability.DRAIN)
        .isPresent();
  }

  private static boolean isMisplaced(ClusterState state, Task task) {
    Optional<Node> node =
        Optional.ofNullable(task.node())
            .flatMap(state::node)
            .filter(ConstraintEnforcementInvariant::isEnforced);
    ServiceSpec taskSpec = state.serviceRevision(task.revision()).orElseThrow().spec();
    ServiceSpec spec =
        state.spec(task.service()).filter(taskSpec::hasSameTaskConfig).orElse(taskSpec);
    // Unless it is paused, the rolling update moves the tasks that have earlier constraints.
    boolean awaitsUpdate =
        state.spec(task.service()).filter(spec::hasSameConstraints).isEmpty()
            && state
                .service(task.service())
                .map(Service::update)
                .filter(UpdateStatus::isPaused)
                .isEmpty();
    return node.isPresent()
        && !awaitsUpdate
        && task.slotNode() == null
        && !PlacementOracle.meetsConstraints(spec, node.get());
  }
}

package dev.skep.controllers.task;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.Amount;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.Capacity;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.index.NodeReservations;
import dev.skep.controllers.disruption.StopDecision;
import dev.skep.controllers.disruption.StopRules;
import dev.skep.controllers.placement.Constraint;
import dev.skep.controllers.placement.EvictionReason;
import dev.skep.controllers.placement.PlacementModel;
import dev.skep.controllers.placement.RuleViolations;
import dev.skep.controllers.placement.SchedulingSpec;
import dev.skep.controllers.slots.PlacedTask;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Determines which tasks must be evicted because their nodes are drained or no longer satisfy their
 * constraints, reservations or {@linkplain RuleViolations placement rules}. An instance is bound to
 * one cluster state and caches its results per revision and per node.
 */
final class ConstraintViolations {
  private final ClusterState state;
  private final RuleViolations rules;
  private final Map<Id, List<Constraint>> constraints = new HashMap<>();
  private final Map<Id, Set<Id>> overcommitted = new HashMap<>();

  ConstraintViolations(ClusterState state) {
    this.state = state;
    this.rules = new RuleViolations(new PlacementModel(state));
  }

  /** Returns the reason why a task must be evicted, or empty if it can stay on its node. */
  Optional<EvictionReason> reasonFor(PlacedTask placed) {
    if (placed.outlastsDrain() && placed.task().shouldRun()) {
      return Optional.of(
          placed.isStoppedByShutdown()
              ? EvictionReason.NODE_SHUTTING_DOWN
              : EvictionReason.NODE_DRAINED);
    }
    return findViolation(placed)
        .filter(_ ->
            !(StopRules.decide(state, placed.stopCause(), placed.task())
                instanceof StopDecision.AfterCompletion));
  }

  private Optional<EvictionReason> findViolation(PlacedTask placed) {
    if (isMisplaced(placed)) {
      return Optional.of(EvictionReason.CONSTRAINTS_NOT_MET);
    }
    return placed
        .node()
        .filter(node -> isEnforced(node) && rules.shouldLeave(placed.task()))
        .map(_ -> EvictionReason.ruleViolated(rules.whyMisplaced(placed.task())));
  }

  /** Returns whether an eviction for a placement rule can begin now. */
  boolean canLeave(PlacedTask placed) {
    return rules.canLeave(placed.task());
  }

  /** Returns whether a task must be evicted. */
  boolean contains(PlacedTask placed) {
    return reasonFor(placed).isPresent();
  }

  /**
   * Returns whether a task that is no longer desired was evicted. The rolling update controller can
   * stop a task before its eviction is recorded, so the task's node is checked as well.
   */
  boolean wasEvicted(PlacedTask placed) {
    return placed.task().eviction() != null
        || placed.isOnDrainedNode()
        || placed.node().filter(node -> !satisfiesConstraints(placed.task(), node)).isPresent();
  }

  /**
   * Returns whether a desired task is on an active node that does not meet its requirements.
   * Constraints are not checked for tasks of global services and global jobs, because their own
   * controllers decide which nodes get a task.
   */
  boolean isMisplaced(PlacedTask placed) {
    Task task = placed.task();
    @Nullable Node node = placed.node().orElse(null);
    if (node == null || !task.shouldRun() || task.state().isTerminal() || !isEnforced(node)) {
      return false;
    }
    boolean satisfied = task.slotNode() != null || satisfiesConstraints(task, node);
    return !satisfied || (hasReservations(task) && overcommittedOn(node).contains(task.id()));
  }

  /**
   * Returns whether placement requirements are enforced on a node. The node must be active, and
   * neither down nor shutting down, because its tasks are then replaced anyway.
   */
  private static boolean isEnforced(Node node) {
    return node.availability() == Node.Availability.ACTIVE && !node.evictsTasks();
  }

  private boolean satisfiesConstraints(Task task, Node node) {
    return constraints
        .computeIfAbsent(task.revision(), revision -> enforcedConstraints(task.service(), revision))
        .stream()
        .allMatch(constraint -> constraint.matches(node));
  }

  /**
   * Returns the constraints to enforce for the tasks of a revision. Constraints that the service no
   * longer has are enforced only while its update is paused. Otherwise the update moves the tasks,
   * so that labels and constraints can be changed together.
   */
  private List<Constraint> enforcedConstraints(Id service, Id revision) {
    boolean paused =
        state.service(service).map(Service::update).filter(UpdateStatus::isPaused).isPresent();
    return SchedulingSpec.of(state, service, revision)
        .filter(spec -> paused || state.spec(service).filter(spec::hasSameConstraints).isPresent())
        .map(Constraint::swarmConstraintsOf)
        .orElse(List.of());
  }

  private Optional<ServiceSpec> spec(Id revision) {
    return state.serviceRevision(revision).map(ServiceRevision::spec);
  }

  private boolean hasReservations(Task task) {
    return spec(task.revision())
        .filter(spec -> !spec.task().resources().reservations().equals(Amount.zero()))
        .isPresent();
  }

  private Set<Id> overcommittedOn(Node node) {
    return overcommitted.computeIfAbsent(node.id(), id -> overcommitted(node));
  }

  /**
   * Returns the tasks whose reservations exceed the node's capacity. Older tasks take precedence
   * over newer ones.
   */
  private Set<Id> overcommitted(Node node) {
    Set<Id> surplus = new HashSet<>();
    if (!state.reservations(node.id()).exceeds(node.description())) {
      return surplus;
    }
    List<Task> oldestFirst =
        state
            .tasksOnNode(node.id())
            .filter(task -> task.occupiesNode() && task.shouldRun())
            .sorted(
                Comparator.comparingLong((Task task) -> task.meta().version())
                    .thenComparing(Task::id))
            .toList();
    NodeReservations reservations = NodeReservations.none();
    for (Task task : oldestFirst) {
      Optional<ServiceSpec> spec = spec(task.revision());
      if (spec.isPresent() && Capacity.hasResources(node, reservations, spec.get())) {
        reservations = reservations.plus(spec.get());
      } else {
        surplus.add(task.id());
      }
    }
    return surplus;
  }
}

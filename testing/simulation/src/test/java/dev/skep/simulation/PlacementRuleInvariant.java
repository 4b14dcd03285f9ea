package dev.skep.simulation;

import static dev.skep.simulation.PlacementOracle.findViolation;
import static dev.skep.simulation.PlacementOracle.hasRoom;
import static dev.skep.simulation.PlacementOracle.specOf;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.OneTimeWork;
import dev.skep.api.value.TaskState;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks {@code require}, {@code dedicated}, {@code with} and {@code apart}:
 *
 * <ul>
 *   <li>No task is assigned to a node on which it violates a rule.
 *   <li>No running task stops for a rule that its replacement cannot meet.
 *   <li>In the end, no task is pending or violates a rule while a suitable node has room.
 * </ul>
 */
final class PlacementRuleInvariant implements Invariant {
  private final Set<String> observed = new TreeSet<>();

  /** Returns the kinds of outcomes that occurred. */
  Set<String> observed() {
    return observed;
  }

  @Override
  public void check(Commit commit) {
    for (Change change : commit.committed().changes()) {
      if (change instanceof Change.Updated(Task before, Task after)) {
        if (before.node() == null && after.node() != null) {
          checkAssignment(after, after.node(), commit);
        } else if (before.shouldRun()
            && after.desired() == TaskState.SHUTDOWN
            && commit.planned().isPresent()) {
          commit
              .decidedOn()
              .task(after.id())
              .filter(Task::isServing)
              .ifPresent(it -> checkStop(it, commit));
        }
      }
    }
  }

  private void checkAssignment(Task task, Id id, Commit commit) {
    ClusterState planned = commit.decidedOn();
    ClusterState after = commit.after();
    ServiceSpec spec = specOf(planned, task);
    Node node = commit.before().node(id).orElseThrow();
    Optional<String> violation =
        findViolation(
            after,
            task,
            spec,
            node,
            other -> isUnchanged(other, commit) && isAssignedBefore(other, task, commit));
    if (violation.isPresent() && !hasPartnerChanged(spec, commit)) {
      throw new InvariantViolation(
          "no assignment violates a rule",
          TraceFormatter.describe(task) + " must be " + violation.get());
    }
    TaskSpec.Placement rules = spec.task().placement();
    observe("placed with", rules.affinity().stream().anyMatch(it -> it.weight() == 0));
    observe(
        "placed apart per zone",
        rules.antiAffinity().stream().anyMatch(it -> it.weight() == 0 && !it.per().isEmpty()));
  }

  /**
   * A change between a plan and its commit is like one after the commit, and causes an eviction.
   */
  private static boolean isUnchanged(Task other, Commit commit) {
    Function<ClusterState, List<Object>> facts =
        state ->
            List.of(
                state.service(other.service()).map(Service::revision),
                state.task(other.id()).map(it -> List.of(it.revision(), it.shouldRun())),
                Optional.ofNullable(other.node())
                    .flatMap(state::node)
                    .map(it -> List.of(it.meta().labels(), it.isDown())));
    return facts.apply(commit.decidedOn()).equals(facts.apply(commit.after()));
  }

  /** The later of two assignments is judged, because a rule that was removed does not bind it. */
  private static boolean isAssignedBefore(Task other, Task task, Commit commit) {
    return commit.before().task(other.id()).map(Task::node).isPresent()
        || commit.planned().stream()
            .flatMap(plan -> plan.transaction().mutations().stream())
            .flatMap(it ->
                it instanceof Mutation.AssignTask assignment
                    ? Stream.of(assignment.task())
                    : Stream.empty())
            .takeWhile(id -> !id.equals(task.id()))
            .anyMatch(other.id()::equals);
  }

  private static boolean hasPartnerChanged(ServiceSpec spec, Commit commit) {
    return spec.task().placement().affinity().stream()
        .flatMap(rule -> commit.decidedOn().serviceByName(rule.service()).stream())
        .flatMap(service -> commit.decidedOn().tasksOfService(service.id()))
        .anyMatch(other -> other.shouldRun() && !isUnchanged(other, commit));
  }

  private void checkStop(Task task, Commit commit) {
    ClusterState state = commit.decidedOn();
    if (task.slotNode() != null || specOf(state, task).isJob() || mustLeave(state, task)) {
      return;
    }
    Optional<Task> next =
        commit
            .after()
            .tasksInSlot(task.service(), task.slotKey())
            .filter(Task::shouldRun)
            .findFirst();
    if (next.isEmpty() || next.get().node() != null) {
      return;
    }
    ServiceSpec spec = specOf(state, next.get());
    // The other tasks that have an outdated spec or can yield to a pinned task may still move.
    Predicate<Task> stays =
        other ->
            isUnchanged(other, commit)
                && isCurrent(state, other)
                && (isMovable(state, next.get()) || !isMovable(state, other));
    if (candidates(state, next.get())
        .allMatch(node -> findViolation(state, task, spec, node, stays).isPresent())) {
      throw new InvariantViolation(
          "no running task stops for a rule that cannot be met",
          TraceFormatter.describe(task) + " has no node for " + spec.task().placement());
    }
  }

  /** Returns whether a task has to stop even if its replacement has no node. */
  private static boolean mustLeave(ClusterState state, Task task) {
    @Nullable Node node = PlacementOracle.locationOf(state, task).orElse(null);
    return node == null
        || node.evictsTasks()
        || !PlacementOracle.meetsConstraints(specOf(state, task), node)
        || state.reservations(node.id()).exceeds(node.description())
        || BudgetOracle.isDisplaced(state, task);
  }

  private static boolean isCurrent(ClusterState state, Task task) {
    return state.spec(task.service()).orElseThrow().hasSameTaskConfig(specOf(state, task));
  }

  private static boolean isMovable(ClusterState state, Task task) {
    return task.slotNode() == null
        && VolumeInvariant.binding(task, state).map(Volume::node).isEmpty();
  }

  private static Stream<Node> candidates(ClusterState state, Task task) {
    return isMovable(state, task)
        ? state.nodesById().stream()
        : PlacementOracle.locationOf(state, task).stream();
  }

  @Override
  public void checkConvergence(SimWorld world, Consumer<String> problem) {
    ClusterState state = world.consensus().state();
    for (Task task : state.tasks().filter(Task::shouldRun).toList()) {
      ServiceSpec spec = specOf(state, task);
      boolean pending =
          task.state() == TaskState.PENDING
              && task.moveTarget() == null
              && hasUsableVolumes(state, task);
      if (pending || isEvictable(state, task, spec)) {
        candidates(state, task)
            .filter(node -> hasRoom(state, task, spec, node))
            .findFirst()
            .ifPresentOrElse(
                node ->
                    problem.accept(
                        "%s is pending or misplaced, but %s has room: %s"
                            .formatted(
                                TraceFormatter.describe(task), node.id(), spec.task().placement())),
                () -> observed.add(pending ? "pending without a node" : "kept without a node"));
      }
    }
  }

  private static boolean hasUsableVolumes(ClusterState state, Task task) {
    return specOf(state, task).task().container().mounts().isEmpty()
        || VolumeInvariant.binding(task, state)
            .filter(it -> it.node() != null && !it.missing() && !it.isBusy() && it.newer() == null)
            .isPresent();
  }

  /** Returns whether a task violates a rule, and only the lack of a node can keep it in place. */
  private static boolean isEvictable(ClusterState state, Task task, ServiceSpec spec) {
    return task.state() == TaskState.RUNNING
        && isMovable(state, task)
        && isCurrent(state, task)
        && !OneTimeWork.isPerformedBy(state, task.service())
        && PlacementOracle.locationOf(state, task)
            .filter(Node::acceptsTasks)
            .flatMap(
                node -> findViolation(state, task, spec, node, other -> isCurrent(state, other)))
            .isPresent()
        && !ConstraintEnforcementInvariant.mayStay(state, task);
  }

  private void observe(String outcome, boolean occurred) {
    if (occurred) {
      observed.add(outcome);
    }
  }
}

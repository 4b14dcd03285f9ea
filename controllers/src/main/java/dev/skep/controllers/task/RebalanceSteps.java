package dev.skep.controllers.task;

import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Reason;
import dev.skep.api.model.RebalanceStatus;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.UpdatePolicy;
import dev.skep.api.model.Task;
import dev.skep.api.model.Task.EvictionCause;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import dev.skep.controllers.placement.RelatedServices;
import dev.skep.controllers.placement.RuleViolations;
import dev.skep.controllers.slots.DisruptionBudget;
import dev.skep.controllers.slots.PlacedTask;
import dev.skep.controllers.slots.PortWait;
import dev.skep.controllers.slots.RestartRule;
import dev.skep.controllers.slots.Slot;
import dev.skep.controllers.slots.SlotId;
import dev.skep.controllers.slots.TaskIds;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Builds the plan for the next step of a service's rebalance. A move starts a new task next to the
 * old one, whatever the update order, and ends by stopping exactly one of them.
 */
final class RebalanceSteps {
  /** Maximum time that the new task of a move waits for its addresses and its target node. */
  static final Duration ASSIGNMENT_TIMEOUT = Duration.ofSeconds(30);

  /** Bounds a rebalance even if other changes keep making the service uneven. */
  static final int MAX_MOVES_PER_REPLICA = 2;

  private final ClusterState state;
  private final Service service;
  private final ServiceSpec spec;
  private final Observations observations;
  private final StartDeadlineController.Timeouts timeouts;
  private final Instant now;
  private final ConstraintViolations violations;
  private final List<Slot> slots;
  private final List<Mutation> mutations = new ArrayList<>();
  private final Set<Precondition> preconditions = new LinkedHashSet<>();
  private final List<Instant> requeueTimes = new ArrayList<>();
  private RebalanceStatus status;

  RebalanceSteps(
      RebalanceController.View view,
      RebalanceStatus status,
      StartDeadlineController.Timeouts timeouts,
      Instant now) {
    this.state = view.state();
    this.service = view.service();
    this.spec = state.spec(service.id()).orElseThrow();
    this.observations = view.observations();
    this.status = status;
    this.timeouts = timeouts;
    this.now = now;
    this.violations = new ConstraintViolations(state);
    this.slots = Slot.all(state, service.id());
  }

  Plan plan() {
    List<Slot> unfinished = new ArrayList<>();
    for (Slot slot : slots) {
      if (slot.isMoving() && !finish(slot)) {
        unfinished.add(slot);
      }
    }
    Optional<String> failure =
        unfinished.stream()
            .flatMap(slot -> whyFailed(slot).stream())
            .findFirst()
            .or(this::findCrashedReplacement)
            .or(() -> RebalancePlan.whyExcluded(state, service));
    if (failure.isPresent()) {
      unfinished.forEach(this::abandon);
      fail(failure.get());
    } else if (mutations.isEmpty()) {
      advance(unfinished.size());
    }
    if (!status.equals(service.rebalance())) {
      mutations.add(new Mutation.ReportRebalance(service.id(), status));
    }
    return new Plan(
        List.copyOf(preconditions),
        mutations,
        requeueTimes.stream().min(Comparator.naturalOrder()),
        List.of());
  }

  /**
   * Stops the old task if the new one is running or the old one is lost. Returns whether it did.
   */
  private boolean finish(Slot slot) {
    PlacedTask old = slot.desiredTasks().getFirst();
    PlacedTask next = slot.desiredTasks().getLast();
    if (next.needsReplacement()) {
      return false;
    }
    if (old.needsReplacement()) {
      // The new task takes over the slot, and can now run on any node.
      mutations.add(new Mutation.SetDesiredState(old.task().id(), TaskState.SHUTDOWN));
      return true;
    }
    // If both tasks are misplaced, an eviction stops the old one, so the new one must be kept.
    if (!slot.isRunning() || (violations.contains(next) && !violations.contains(old))) {
      return false;
    }
    if (portWait(slot)
        .filter(it -> it.closed().isPresent() || now.isBefore(it.deadline()))
        .isPresent()) {
      requeueTimes.add(now.plus(PortWait.RECHECK_INTERVAL));
      return false;
    }
    // A move never uses the budget, because it can wait until its new task is known to serve.
    if (DisruptionBudget.of(state, service.id())
        .filter(it -> it.isDisruptedBy(List.of(old.task())))
        .isPresent()) {
      return false;
    }
    next.node().map(Precondition::unchanged).ifPresent(preconditions::add);
    stop(old, EvictionCause.REBALANCED);
    event(EventReason.TASK_MOVED, "moved " + describe(next.task()));
    status = status.afterMove();
    return true;
  }

  private Optional<PortWait> portWait(Slot slot) {
    List<PlacedTask> tasks = slot.desiredTasks();
    return PortWait.keeping(state, observations, tasks.getFirst(), tasks.getLast());
  }

  private void abandon(Slot slot) {
    stop(slot.desiredTasks().getLast(), EvictionCause.MOVE_ABANDONED);
  }

  private void stop(PlacedTask placed, EvictionCause cause) {
    mutations.add(new Mutation.SetDesiredState(placed.task().id(), TaskState.SHUTDOWN, cause));
  }

  /** Returns why the new task of a move will not start, or empty if it still can. */
  private Optional<String> whyFailed(Slot slot) {
    PlacedTask next = slot.desiredTasks().getLast();
    Task task = next.task();
    String prefix = "cannot move " + describe(task) + ": ";
    if (task.state().isTerminal()) {
      return Optional.of(prefix + describeTermination(task));
    }
    if (task.status().readinessTimedOut()) {
      return Optional.of(prefix + "the new task is " + task.status().message());
    }
    if (next.needsReplacement() || violations.contains(next)) {
      return Optional.of(prefix + "the node is down, drained or no longer suitable");
    }
    Optional<PortWait> port = portWait(slot);
    if (port.isPresent()) {
      return port.get().failure(now).map(it -> prefix + it.message());
    }
    Duration timeout =
        task.node() == null
            ? ASSIGNMENT_TIMEOUT
            : timeouts.forState(task.state(), spec).orElse(timeouts.starting());
    Instant since =
        Collections.max(List.of(task.meta().createdAt(), task.status().at(), observations.since()));
    if (now.isBefore(since.plus(timeout))) {
      requeueTimes.add(since.plus(timeout));
      return Optional.empty();
    }
    String timedOut =
        "the new task was still %s after %s s"
            .formatted(task.state().wireName(), timeout.toSeconds());
    return Optional.of(prefix + state.waitReason(task.id()).map(Reason::message).orElse(timedOut));
  }

  /** Without a health check, a task can count as running and fail right afterward. */
  private Optional<String> findCrashedReplacement() {
    return replacements()
        .filter(RestartRule::terminatedOnItsOwn)
        .findFirst()
        .map(task -> "after moving " + describe(task) + ", " + describeTermination(task));
  }

  private static String describeTermination(Task task) {
    String error = task.status().error();
    return "the new task terminated in state "
        + task.state().wireName()
        + (error.isEmpty() ? "" : ": " + error);
  }

  /** Returns the tasks that this rebalance has created. */
  private Stream<Task> replacements() {
    return slots.stream()
        .flatMap(slot -> slot.retainedTasks().stream())
        .map(PlacedTask::task)
        .filter(task -> task.moveTarget() != null)
        .filter(task -> !task.meta().createdAt().isBefore(status.startedAt()));
  }

  /** Starts as many moves as the update policy allows, or completes the rebalance. */
  private void advance(int moving) {
    long replicas = spec.replicas().orElseThrow();
    if (slots.stream().filter(slot -> !slot.desiredTasks().isEmpty()).count() > replicas) {
      // Scaling down changes the distribution, and triggers another reconciliation.
      return;
    }
    if (awaitsRelatedService()) {
      requeueTimes.add(now.plus(RuleViolations.RECHECK_INTERVAL));
      return;
    }
    UpdatePolicy policy = spec.update();
    int max = Eviction.MAX_CONCURRENT_PER_SERVICE;
    int limit = policy.parallelism() == 0 ? max : Math.min(policy.parallelism(), max);
    List<Instant> delayEnds = periodEnds(policy.delay());
    List<RebalancePlan.Move> moves = RebalancePlan.of(state, service, limit).moves();
    if (moves.isEmpty() && moving == 0) {
      List<Instant> monitorEnds = periodEnds(policy.monitor());
      requeueTimes.addAll(monitorEnds);
      if (monitorEnds.isEmpty()) {
        end(
            RebalanceStatus.State.COMPLETED,
            EventReason.REBALANCE_COMPLETED,
            "rebalanced; " + describeCount());
      }
    } else if (status.moved() + moving < replicas * MAX_MOVES_PER_REPLICA) {
      requeueTimes.addAll(delayEnds);
      moves.stream()
          .limit(Math.max(0, limit - moving - delayEnds.size()))
          // An eviction replaces such a task, and triggers another reconciliation.
          .filter(move -> !violations.contains(PlacedTask.of(move.task(), state)))
          .forEach(this::begin);
    } else if (moving == 0) {
      fail("the distribution of the tasks keeps changing");
    }
  }

  /**
   * Related services take turns in ID order. Otherwise two tasks that prefer to be together could
   * swap nodes, and two that must be apart could choose the same one.
   */
  private boolean awaitsRelatedService() {
    return RelatedServices.includingPreferences(state, service.id()).stream()
        .filter(id -> !id.equals(service.id()))
        .flatMap(id -> state.service(id).stream())
        .filter(it -> !it.isRemoving() && it.rebalance() != null && it.rebalance().isInProgress())
        .anyMatch(it ->
            it.id().compareTo(service.id()) < 0
                || Slot.all(state, it.id()).stream().anyMatch(Slot::isMoving));
  }

  /** Returns the future times at which the new tasks will have run for the given period. */
  private List<Instant> periodEnds(Duration period) {
    return replacements()
        .flatMap(task -> Optional.ofNullable(task.status().runningSince()).stream())
        .map(since -> since.plus(period))
        .filter(now::isBefore)
        .toList();
  }

  private void begin(RebalancePlan.Move move) {
    Task newest = Slot.of(state, SlotId.of(move.task())).tasks().getLast().task();
    Task next =
        Slot.replacement(TaskIds.of(state), newest, service.revision(), TaskState.RUNNING)
            .withMoveTarget(move.target().id());
    preconditions.add(Precondition.unchanged(service));
    preconditions.add(Precondition.unchanged(move.task()));
    preconditions.add(Precondition.unchanged(move.target()));
    mutations.add(new Mutation.Put(next));
    event(
        EventReason.TASK_MOVING,
        "moving %s; the task on node %s stops once the new task is running"
            .formatted(describe(next), move.source().meta().name()));
  }

  private void fail(String reason) {
    end(
        RebalanceStatus.State.FAILED,
        EventReason.REBALANCE_FAILED,
        "rebalance stopped (" + describeCount() + "): " + reason);
  }

  private void end(RebalanceStatus.State outcome, EventReason reason, String message) {
    status = status.ended(outcome, message);
    event(reason, message);
  }

  private String describeCount() {
    return "moved " + status.moved() + (status.moved() == 1 ? " task" : " tasks");
  }

  private String describe(Task next) {
    return next.shortName(service.meta().name())
        + Optional.ofNullable(next.node() == null ? next.moveTarget() : next.node())
            .flatMap(state::node)
            .map(node -> " to node " + node.meta().name())
            .orElse(" to a node that left the cluster");
  }

  private void event(EventReason reason, String message) {
    mutations.add(
        new Mutation.EmitEvent(Event.of(RestartController.EVENT_SOURCE, service, reason, message)));
  }
}

package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.slots.RestartRule;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Checks whether the tasks of an individual service match its mode and spec. */
final class ServiceConvergenceCheck {
  private final ClusterState state;
  private final List<String> problems;

  /**
   * Creates a check.
   *
   * @param problems the list to which problems are added
   */
  ServiceConvergenceCheck(ClusterState state, List<String> problems) {
    this.state = state;
    this.problems = problems;
  }

  private void addProblem(String description) {
    problems.add(description);
  }

  void check(Service service) {
    String name = service.meta().name();
    if (service.isRemoving()) {
      addProblem(name + " is still being removed");
      return;
    }
    ServiceSpec spec = state.spec(service.id()).orElseThrow();
    TreeMap<SlotKey, List<Task>> slots =
        state
            .tasksOfService(service.id())
            .collect(Collectors.groupingBy(Task::slotKey, TreeMap::new, Collectors.toList()));
    switch (spec.mode()) {
      case Mode.Replicated replicated -> {
        if (slots.size() != replicated.replicas()) {
          addProblem(name + " has " + slots.size() + " slots instead of " + replicated.replicas());
        }
        slots.forEach((slot, tasks) -> slot(name + "." + slot, spec, tasks));
      }
      case Mode.ReplicatedJob job -> {
        job(service, job, spec, slots.values());
        slots.forEach((slot, tasks) -> {
          // A slot may contain only the record of a task whose node was removed.
          if (tasks.stream().anyMatch(Task::shouldRun)) {
            slot(name + "." + slot, spec, tasks);
          } else {
            tasks.forEach(task -> checkStopped(name + "." + slot, task));
          }
        });
      }
      case Mode.Global _, Mode.GlobalJob _ ->
          checkNodeSlots(
              name,
              spec,
              slots,
              spec.isJob() && !DependencyInvariant.mustStart(state, service, spec));
    }
  }

  /**
   * Checks that every required completion has a slot that is complete, abandoned or waiting for a
   * node.
   */
  private void job(
      Service service, Mode.ReplicatedJob job, ServiceSpec spec, Collection<List<Task>> slots) {
    long settled =
        slots.stream().filter(tasks -> isComplete(tasks) || isAbandoned(spec, tasks)).count();
    long waiting = slots.stream().filter(tasks -> tasks.stream().anyMatch(Task::shouldRun)).count();
    long desired = Math.max(0, Math.min(job.maxConcurrent(), job.totalCompletions() - settled));
    boolean ready = DependencyInvariant.mustStart(state, service, spec);
    if (ready && waiting != desired) {
      addProblem(
          service.meta().name()
              + " has "
              + settled
              + " finished and "
              + waiting
              + " waiting slots out of "
              + slots.size()
              + " for "
              + job);
    }
  }

  /**
   * Checks that every eligible node has a task and that the tasks on all other nodes have stopped.
   *
   * @param blocked whether a new job run is blocked by its dependencies, in which case no node gets
   *     a task
   */
  private void checkNodeSlots(
      String name, ServiceSpec spec, Map<SlotKey, List<Task>> slots, boolean blocked) {
    for (Node node : state.nodes().sorted(Comparator.comparing(Node::id)).toList()) {
      List<Task> tasks = slots.getOrDefault(SlotKey.forNode(node.id()), List.of());
      String slot = name + " on " + node.meta().name();
      boolean eligible = !node.evictsTasks() && PlacementOracle.allows(spec, node);
      boolean shouldGetTask =
          eligible && !blocked && node.availability() == Node.Availability.ACTIVE;
      boolean hasTask = tasks.stream().anyMatch(Task::shouldRun);
      if (hasTask
          ? eligible || tasks.stream().anyMatch(task -> mayOutlastEligibility(task, spec, node))
          : shouldGetTask) {
        slot(slot, spec, tasks);
      } else {
        tasks.forEach(task -> checkStopped(slot, task));
      }
    }
    slots.keySet().stream()
        .filter(key -> key.node() == null || state.node(key.node()).isEmpty())
        .forEach(key -> addProblem(name + " has a slot for a node that does not exist: " + key));
  }

  /** A global task waits for its budget, and is not stopped for new rules that no node meets. */
  private boolean mayOutlastEligibility(Task task, ServiceSpec spec, Node node) {
    return BudgetOracle.protects(state, task)
        || (task.shouldRun()
            && PlacementOracle.meetsConstraints(spec, node)
            && state.nodes().noneMatch(it -> PlacementOracle.allows(spec, it)));
  }

  private void checkStopped(String slot, Task task) {
    if (task.shouldRun() || (!task.state().isTerminal() && task.node() != null)) {
      addProblem(slot + " has not stopped " + TraceFormatter.describe(task));
    }
  }

  private void slot(String name, ServiceSpec spec, List<Task> tasks) {
    // An unassigned task is not counted, because the scheduler still needs the earlier failures.
    long retained = tasks.stream().filter(t -> t.node() != null || !t.shouldRun()).count();
    if (retained > GrowthLimitInvariant.limit(state, spec.restart())) {
      addProblem(name + " has a history of " + retained + " tasks");
    }
    List<Task> desired = tasks.stream().filter(Task::shouldRun).toList();
    tasks.stream().filter(task -> !task.shouldRun()).forEach(task -> checkStopped(name, task));
    if (desired.isEmpty()) {
      if (!isComplete(tasks)
          && !isAbandoned(spec, tasks)
          && !isBlockedByDependencies(spec, tasks)) {
        addProblem(name + " is empty: " + tasks.stream().map(TraceFormatter::describe).toList());
      }
      return;
    }
    if (desired.stream().anyMatch(next -> waitsForOldTask(state, next))) {
      addProblem(name + " has a replacement that has not started");
    }
    Task task = desired.getFirst();
    Service service = state.service(task.service()).orElseThrow();
    boolean ready = DependencyInvariant.mustStart(state, service, spec);
    boolean outdated =
        !state.serviceRevision(task.revision()).orElseThrow().spec().hasSameTaskConfig(spec);
    if (outdated
        && ready
        && !isOnPausedNode(task)
        && !isUpdateBlocked(task.service())
        && !isNewTaskAbandoned(spec, tasks)) {
      addProblem(name + " runs an old revision: " + TraceFormatter.describe(task));
    }
    if (task.node() == null) {
      if (state.waitReason(task.id()).isEmpty()) {
        addProblem(name + " is pending without a wait reason: " + TraceFormatter.describe(task));
      }
    } else if (task.desired() == TaskState.READY && !ready) {
      if (state.waitReason(task.id()).isEmpty()) {
        addProblem(
            name
                + " is blocked by dependencies without a wait reason: "
                + TraceFormatter.describe(task));
      } else if (task.state() != TaskState.READY) {
        addProblem(
            name
                + " is blocked by dependencies but is not prepared: "
                + TraceFormatter.describe(task));
      }
    } else if (task.state() != TaskState.RUNNING || task.desired() != TaskState.RUNNING) {
      addProblem(name + " is not running: " + TraceFormatter.describe(task));
    } else if (state.node(task.node()).filter(node -> !node.evictsTasks()).isEmpty()
        && !ConstraintEnforcementInvariant.mayStay(state, task)) {
      addProblem(name + " is on an ineligible node: " + TraceFormatter.describe(task));
    }
  }

  /**
   * Returns whether an updated job is waiting for its dependencies and has a wait reason. Slots
   * that its previous run abandoned stay unchanged until then.
   */
  private boolean isBlockedByDependencies(ServiceSpec spec, List<Task> tasks) {
    return spec.isJob()
        && (tasks.isEmpty() || !isNewTaskAbandoned(spec, tasks))
        && state
            .serviceByName(spec.name())
            .filter(service -> !DependencyInvariant.mustStart(state, service, spec))
            .flatMap(service -> state.waitReason(service.id()))
            .isPresent();
  }

  /**
   * Returns whether a replacement from a start-first update is waiting for the old task, because
   * the order has since changed to stop-first. It starts after a timeout at the latest.
   */
  static boolean waitsForOldTask(ClusterState state, Task task) {
    return task.desired() == TaskState.READY
        && task.node() != null
        && state.waitReason(task.id()).isEmpty()
        && state.tasksInSlot(task.service(), task.slotKey()).filter(Task::shouldRun).count() > 1;
  }

  private static boolean isComplete(List<Task> tasks) {
    return tasks.stream().anyMatch(Task::isCompletion);
  }

  /** Returns whether the task belongs to a paused node, on which tasks are not updated. */
  private boolean isOnPausedNode(Task task) {
    return task.slotNode() != null
        && state
            .node(task.slotNode())
            .filter(node -> node.availability() == Node.Availability.PAUSE)
            .isPresent();
  }

  /**
   * Returns whether the new task was abandoned because the restart policy allows no more attempts.
   * A start-first update keeps the old task in that case.
   */
  private boolean isNewTaskAbandoned(ServiceSpec spec, List<Task> tasks) {
    Task newest =
        tasks.stream().max(Comparator.comparingLong(task -> task.meta().version())).orElseThrow();
    return !newest.shouldRun()
        && state.serviceRevision(newest.revision()).orElseThrow().spec().hasSameTaskConfig(spec);
  }

  private boolean awaitsBudget(Id service, Reason reason) {
    if (reason.has(ReasonCode.GROUP_UPDATE_FAILED)) {
      return BudgetOracle.of(state, service).stream()
          .flatMap(budget -> budget.services().stream())
          .anyMatch(other ->
              !other.id().equals(service)
                  && (other.hasPausedUpdate() || ServiceOperations.wasRolledBack(other)));
    }
    return reason.has(ReasonCode.BUDGET_EXHAUSTED) && BudgetOracle.isExhausted(state, service);
  }

  private static boolean lacksNodeOrVolume(Reason reason) {
    return reason.is(ReasonCode.NO_SUITABLE_NODE)
        || reason.is(ReasonCode.Category.VOLUME_BUSY)
        || reason.is(ReasonCode.Category.VOLUME_UNAVAILABLE)
        || reason.causes().stream().anyMatch(ServiceConvergenceCheck::lacksNodeOrVolume);
  }

  /**
   * Returns whether the update is paused after a failure, has no suitable node or budget, or is
   * blocked by a task that has a wait reason.
   */
  private boolean isUpdateBlocked(Id service) {
    @Nullable UpdateStatus update = state.service(service).orElseThrow().update();
    if ((update != null && update.isPaused())
        || state
            .waitReason(service)
            .filter(reason -> lacksNodeOrVolume(reason) || awaitsBudget(service, reason))
            .isPresent()) {
      return true;
    }
    return state
        .tasksOfService(service)
        .anyMatch(task -> task.shouldRun() && state.waitReason(task.id()).isPresent());
  }

  /** Returns whether the restart policy allows no further task in the slot. */
  private static boolean isAbandoned(ServiceSpec spec, List<Task> tasks) {
    if (tasks.isEmpty() || tasks.stream().anyMatch(Task::shouldRun) || isComplete(tasks)) {
      return false;
    }
    RestartPolicy policy = spec.restart();
    Task last =
        tasks.stream().max(Comparator.comparingLong(task -> task.meta().version())).orElseThrow();
    // One-time work that was cut short may be done, so only a retry can repeat it.
    boolean interruptedJob =
        (spec.isJob() && last.eviction() == Task.EvictionCause.NODE_LOST)
            || last.eviction() == Task.EvictionCause.DRAIN_TIMEOUT_EXCEEDED;
    boolean failed =
        RestartRule.terminatedOnItsOwn(last)
            || last.eviction() == Task.EvictionCause.START_DEADLINE_EXCEEDED;
    if (last.slotNode() != null && !failed && !interruptedJob) {
      return false;
    }
    return switch (policy.condition()) {
      case NONE -> true;
      case ON_FAILURE -> last.state() == TaskState.COMPLETE || policy.maxAttempts() > 0;
      case ANY -> policy.maxAttempts() > 0;
    };
  }
}

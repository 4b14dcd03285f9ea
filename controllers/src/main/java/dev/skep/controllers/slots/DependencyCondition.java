package dev.skep.controllers.slots;

import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Dependency;
import dev.skep.api.model.ServiceSpec.Dependency.Condition;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Task;
import dev.skep.api.model.Task.ContainerStatus;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.placement.NodeEligibility;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates one {@code depends_on} entry against the service that it refers to. Only tasks that
 * match the current spec of that service count. If an apply changes both services, the dependent
 * service therefore waits for the update of its dependency.
 *
 * @param dependency the {@code depends_on} entry
 * @param service the service that is depended on
 * @param slots the slots of that service to evaluate
 * @param requiredCount the number of slots that must meet the condition
 * @param attempts identifies the tasks that count for the current spec
 */
record DependencyCondition(
    Dependency dependency,
    Service service,
    List<Slot> slots,
    long requiredCount,
    RolloutAttempts attempts) {

  /**
   * Returns the reason why the condition is not met, or empty if it is met.
   *
   * @param anyRevision whether tasks with an earlier spec also count
   */
  static Optional<Reason> describeIfUnmet(
      ClusterState state, Dependency dependency, boolean anyRevision) {
    Optional<Service> target = state.serviceByName(dependency.service());
    Optional<ServiceSpec> spec = target.flatMap(service -> state.spec(service.id()));
    if (target.isEmpty() || spec.isEmpty()) {
      return dependency.required()
          ? Optional.of(ReasonCode.DEPENDENCY_MISSING.of(dependency.service()))
          : Optional.empty();
    }
    return of(state, dependency, target.get(), spec.get(), anyRevision).describeIfUnmet();
  }

  /** Returns whether each slot of a dependency has a serving task with the current spec. */
  static boolean servesCurrentSpec(ClusterState state, Dependency dependency) {
    Dependency healthy =
        new Dependency(dependency.service(), Condition.SERVICE_HEALTHY, true, false);
    return describeIfUnmet(state, healthy, false).isEmpty();
  }

  private static DependencyCondition of(
      ClusterState state,
      Dependency dependency,
      Service service,
      ServiceSpec spec,
      boolean anyRevision) {
    List<Slot> slots =
        Slot.all(state, service.id()).stream()
            .filter(slot -> !slot.retainedTasks().isEmpty() && !slot.isCanary())
            .toList();
    long requiredCount = requiredCount(spec.mode(), dependency.condition());
    if (spec.mode() instanceof Mode.Global || spec.mode() instanceof Mode.GlobalJob) {
      Set<SlotKey> expectedSlots = expectedSlots(state, spec, slots);
      if (expectedSlots.isEmpty()) {
        // Unlike scaling to zero, a lack of nodes is not a decision to run no task.
        requiredCount = dependency.required() ? 1 : 0;
      } else {
        slots = slots.stream().filter(slot -> expectedSlots.contains(slot.key())).toList();
        requiredCount = expectedSlots.size();
      }
    }
    RolloutAttempts attempts =
        anyRevision
            ? new RolloutAttempts(
                state
                    .revisionsOf(service.id())
                    .map(ServiceRevision::id)
                    .collect(Collectors.toSet()),
                0)
            : RolloutAttempts.of(state, service, spec);
    return new DependencyCondition(dependency, service, slots, requiredCount, attempts);
  }

  /** Returns the slots in which a global service has or will have a task. */
  private static Set<SlotKey> expectedSlots(
      ClusterState state, ServiceSpec spec, List<Slot> slots) {
    NodeEligibility eligibility = NodeEligibility.of(spec);
    Stream<SlotKey> free =
        state.nodes().filter(eligibility::canAcceptTask).map(node -> SlotKey.forNode(node.id()));
    Stream<SlotKey> used =
        slots.stream()
            .filter(slot -> !slot.desiredTasks().isEmpty() && !slot.awaitsNode())
            .map(Slot::key);
    return Stream.concat(free, used).collect(Collectors.toSet());
  }

  /**
   * Returns the number of tasks that must meet the condition. It is zero for a service that has no
   * replicas.
   */
  private static long requiredCount(Mode mode, Condition condition) {
    return switch (mode) {
      case Mode.Replicated replicated -> replicated.replicas();
      case Mode.ReplicatedJob job ->
          condition == Condition.SERVICE_COMPLETED_SUCCESSFULLY
              ? job.totalCompletions()
              : Math.min(job.maxConcurrent(), job.totalCompletions());
      case Mode.Global _, Mode.GlobalJob _ -> 0;
    };
  }

  private Optional<Reason> describeIfUnmet() {
    long met = slots.stream().filter(this::isMetBy).count();
    List<Reason> paused = pausedUpdate().stream().toList();
    List<Task> abandonedTasks =
        slots.stream()
            .filter(slot -> !isMetBy(slot))
            .flatMap(slot -> abandonedTask(slot).stream())
            // An update replaces a task with an earlier spec, whatever the restart policy says.
            .filter(task -> hasCurrentSpec(task) || !paused.isEmpty())
            .toList();
    if (met >= requiredCount || (!dependency.required() && !abandonedTasks.isEmpty())) {
      return Optional.empty();
    }
    List<Reason> causes =
        abandonedTasks.stream()
            // A run of an earlier spec that succeeded is not the cause.
            .filter(task -> hasCurrentSpec(task) || task.state() != TaskState.COMPLETE)
            .findFirst()
            .map(task -> List.of(notRestarted(task).causedBy(paused)))
            .orElse(paused);
    return Optional.of(unmetCode().of(dependency.service(), met, requiredCount).causedBy(causes));
  }

  private boolean isMetBy(Slot slot) {
    return slot.retainedTasks().stream()
        .filter(placed -> attempts.represents(placed.task(), slot))
        .anyMatch(placed ->
            switch (dependency.condition()) {
              case SERVICE_STARTED -> hasStarted(placed.task());
              // A task with a health check enters the running state only when it is healthy.
              case SERVICE_HEALTHY ->
                  slot.desiredTasks().contains(placed)
                      && placed.task().isServing()
                      && !placed.isOnLostNode();
              case SERVICE_COMPLETED_SUCCESSFULLY -> placed.task().state() == TaskState.COMPLETE;
            });
  }

  private boolean hasCurrentSpec(Task task) {
    return attempts.equivalentRevisions().contains(task.revision());
  }

  /**
   * Returns whether the task's process has started and its hooks have run, regardless of its
   * health.
   */
  static boolean hasStarted(Task task) {
    @Nullable ContainerStatus container = task.status().container();
    boolean hasProcess = container != null && container.pid() != 0;
    return task.status().runningSince() != null
        || (task.state() == TaskState.STARTING
            && hasProcess
            && task.status().cause() != Task.StatusCause.START_DELAYED);
  }

  /**
   * Returns the last task of a slot if it terminated and the restart policy allowed no replacement.
   */
  private static Optional<Task> abandonedTask(Slot slot) {
    return slot.desiredTasks().isEmpty()
        ? Optional.of(slot.retainedTasks().getLast().task())
            .filter(task -> task.state().isTerminal())
        : Optional.empty();
  }

  private ReasonCode unmetCode() {
    return switch (dependency.condition()) {
      case SERVICE_STARTED -> ReasonCode.DEPENDENCY_NOT_STARTED;
      case SERVICE_HEALTHY -> ReasonCode.DEPENDENCY_NOT_HEALTHY;
      case SERVICE_COMPLETED_SUCCESSFULLY -> ReasonCode.DEPENDENCY_NOT_COMPLETED;
    };
  }

  private Reason notRestarted(Task task) {
    return ReasonCode.TASK_NOT_RESTARTED.of(
        task.shortName(dependency.service()), task.state().wireName(), task.status().error());
  }

  private Optional<Reason> pausedUpdate() {
    return Optional.ofNullable(service.update())
        .filter(update -> update.revision().equals(service.revision()))
        .filter(UpdateStatus::isPaused)
        .map(UpdateStatus::reason);
  }
}

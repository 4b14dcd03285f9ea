package dev.skep.controllers.rollingupdate;

import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ServiceSpec.UpdatePolicy;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.Order;
import dev.skep.api.model.Task;
import dev.skep.api.model.Task.ContainerStatus;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.disruption.EffectivePolicy;
import dev.skep.controllers.placement.NodeEligibility;
import dev.skep.controllers.slots.PlacedTask;
import dev.skep.controllers.slots.PortWait;
import dev.skep.controllers.slots.RestartRule;
import dev.skep.controllers.slots.RolloutAttempts;
import dev.skep.controllers.slots.ServiceSlots;
import dev.skep.controllers.slots.Slot;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The progress of a rolling update, derived from the service's tasks.
 *
 * @param service the service and all its slots; failures also count in slots that are no longer in
 *     use
 * @param status the stored status of the update
 * @param policy the update or rollback policy that applies
 * @param slots the slots in use, except those of nodes that are down
 * @param unavailable the slots of a global service whose nodes currently accept no new tasks
 */
record Rollout(
    ServiceSlots service,
    UpdateStatus status,
    UpdatePolicy policy,
    List<Slot> slots,
    Set<SlotKey> unavailable) {

  static Rollout of(ClusterState state, ServiceSlots service, UpdateStatus status) {
    List<Slot> slots = service.inUse().stream().filter(slot -> !slot.awaitsNode()).toList();
    Set<SlotKey> unavailable =
        slots.stream().map(Slot::key).filter(SlotKey::isNode).collect(Collectors.toSet());
    if (!unavailable.isEmpty()) {
      NodeEligibility eligibility = NodeEligibility.of(service.spec());
      service.nodes().stream()
          .filter(eligibility::canAcceptTask)
          .forEach(node -> unavailable.remove(SlotKey.forNode(node.id())));
    }
    return new Rollout(
        service,
        status,
        EffectivePolicy.of(state, service.service().id(), service.spec(), status),
        slots,
        unavailable);
  }

  private RolloutAttempts attempts() {
    return service.attempts();
  }

  /** Returns whether the image pull that precedes the update was requested and has ended. */
  boolean hasFinishedPull() {
    return status.pull() != null && status.pull().finished();
  }

  /** Returns whether the service has more slots than replicas, so that a scale-down is pending. */
  boolean hasSurplus() {
    OptionalLong replicas = service.spec().replicas();
    return replicas.isPresent() && slots.size() > replicas.getAsLong();
  }

  /**
   * Returns the slots that do not have the current spec yet. Slots without a running task come
   * first.
   */
  List<Slot> outdated() {
    return slots.stream()
        .filter(slot -> slot.isOutdated(attempts()) && !slot.isRestarting())
        .filter(slot -> !unavailable.contains(slot.key()))
        .sorted(
            Comparator.comparing(Slot::hasRunningTask)
                .thenComparing(Slot::isRunning)
                .thenComparing(Slot::key))
        .toList();
  }

  /**
   * Returns whether an outdated slot is waiting for the restart controller to create its first task
   * with the current spec.
   */
  boolean awaitsRestart() {
    return slots.stream()
        .anyMatch(slot ->
            slot.isOutdated(attempts())
                && slot.isRestarting()
                && !unavailable.contains(slot.key()));
  }

  /**
   * Returns the wait reason for slots that keep their old task because the new task failed and the
   * restart policy allows no further attempt. Returns empty if there are no such slots.
   */
  Optional<Reason> stalledSlotsReason() {
    List<Slot> slots =
        this.slots.stream().filter(slot -> slot.isAbandonedByRollout(attempts())).toList();
    return slots.isEmpty()
        ? Optional.empty()
        : Optional.of(ReasonCode.REPLACEMENTS_ABANDONED.of(Slot.describe(slots)));
  }

  /**
   * Returns the desired tasks that have been superseded in their slot. These are old tasks whose
   * replacement is running, and new tasks whose update was reverted while the old task was still
   * healthy. If the order has changed to {@code stop-first}, an old task need not wait for its
   * replacement to run.
   *
   * @param lacksNode whether no node can take a new task, even after the outdated ones have stopped
   */
  List<PlacedTask> supersededTasks(
      ClusterState state, Evidence evidence, Predicate<Task> lacksNode) {
    return slots.stream()
        .filter(slot -> !evidence.isAwaitedBy(slot))
        .flatMap(slot -> supersededTasks(state, slot, lacksNode))
        .toList();
  }

  /** Returns whether any slot has both an old and a new desired task. */
  boolean hasOverlappingTasks() {
    return slots.stream().anyMatch(slot -> slot.desiredTasks().size() > 1);
  }

  private Stream<PlacedTask> supersededTasks(
      ClusterState state, Slot slot, Predicate<Task> lacksNode) {
    List<PlacedTask> desiredTasks = slot.desiredTasks();
    if (desiredTasks.size() < 2 || slot.isMoving()) {
      return Stream.empty();
    }
    PlacedTask newest = desiredTasks.getLast();
    boolean isCurrent = attempts().equivalentRevisions().contains(newest.task().revision());
    Optional<PlacedTask> healthy = slot.findUpToDateTask(attempts().equivalentRevisions());
    if (!isCurrent && healthy.isPresent()) {
      return desiredTasks.stream().filter(placed -> !placed.equals(healthy.get()));
    }
    // Unlike an update, an eviction also stops a task whose replacement has no node.
    boolean isEviction =
        attempts().equivalentRevisions().contains(desiredTasks.getFirst().task().revision());
    boolean stopsFirst =
        isCurrent
            && (policy.order() == Order.STOP_FIRST
                || (!isEviction && EffectivePolicy.givesWay(state, newest.task())))
            && (isEviction || !lacksNode.test(newest.task()));
    // Keep the old task while the new one is being restarted, because the replacement relies on it.
    boolean stopAllOlder = !slot.isRestarting() && (slot.isRunning() || stopsFirst);
    return desiredTasks.stream()
        .filter(placed -> !placed.equals(newest) && (stopAllOlder || placed.needsReplacement()));
  }

  /**
   * Returns the slots that are still being updated: their first new task is not running yet, or has
   * been running for less than the update delay. A new task also holds its slot while it is
   * unready, until that counts as a failure.
   */
  List<Slot> inProgress(Instant now) {
    return slots.stream()
        .filter(slot ->
            unreadyTask(slot)
                .map(task -> !task.status().readinessTimedOut())
                .or(() -> firstUpdatedTask(slot).map(task -> !isSettled(task, now)))
                .orElseGet(() -> isStartingCurrentSpec(slot)))
        .toList();
  }

  /**
   * Returns whether the slot's first task with the current spec has not started yet. Such a task
   * can predate the update if an earlier update was interrupted, or be about to be created by the
   * restart controller.
   */
  private boolean isStartingCurrentSpec(Slot slot) {
    return !unavailable.contains(slot.key())
        && slot.newestDesired()
            .map(PlacedTask::task)
            .filter(task -> task.partOfRollout() && !task.wasAttempted())
            .filter(task -> attempts().includes(task) || slot.isRestarting())
            .isPresent();
  }

  /**
   * Returns the slot's new task if it is unready. The tasks that a rollback keeps do not count,
   * because they may need that rollback to become ready.
   */
  private Optional<Task> unreadyTask(Slot slot) {
    return slot.newestDesired()
        .map(PlacedTask::task)
        .filter(task -> task.status().awaitsReadiness() && attempts().includes(task))
        // A task that is starting for another reason, such as a scale-up, is not part of the
        // update.
        .filter(task -> task.partOfRollout() || task.status().failsReadiness())
        .filter(task ->
            !task.meta().createdAt().isBefore(status.startedAt()) || isStartingCurrentSpec(slot));
  }

  /** Returns the wait reason for new tasks that have lost their readiness, but have not failed. */
  Optional<Reason> unreadySlotsReason() {
    List<Slot> unready =
        slots.stream()
            .filter(slot ->
                unreadyTask(slot)
                    .filter(task ->
                        task.status().failsReadiness() && !task.status().readinessTimedOut())
                    .isPresent())
            .toList();
    return unready.isEmpty()
        ? Optional.empty()
        : Optional.of(ReasonCode.UPDATED_TASKS_NOT_READY.of(Slot.describe(unready)));
  }

  /** Returns whether a task has the current spec, and was created during the update. */
  boolean hasCreated(Task task) {
    return attempts().includes(task) && !task.meta().createdAt().isBefore(status.startedAt());
  }

  /** Returns the tasks with the current spec that are waiting for a node. */
  Stream<Task> unassignedTasks() {
    return slots.stream()
        .flatMap(slot -> slot.newestDesired().stream())
        .map(PlacedTask::task)
        .filter(task -> task.node() == null && task.partOfRollout() && attempts().includes(task));
  }

  /** Returns the delay between replacements, which is zero if only the old tasks fail requests. */
  Duration delay() {
    return replacesFailingTasks() ? Duration.ZERO : policy.delay();
  }

  boolean replacesFailingTasks() {
    return service.service().reviewOrEmpty().result(ReasonCode.ERROR_RATE_IMPROVED).isPresent();
  }

  /** Returns when the first task of the update began to run, or empty if none has. */
  Optional<Instant> firstStart() {
    return slots.stream()
        .flatMap(slot -> firstUpdatedTask(slot).stream())
        .flatMap(task -> Stream.ofNullable(task.status().runningSince()))
        .min(Comparator.naturalOrder());
  }

  private boolean isSettled(Task task, Instant now) {
    return settledAt(task, delay()).filter(at -> !at.isAfter(now)).isPresent();
  }

  /**
   * Returns the next time at which the update delay of a slot elapses, or empty if the tasks are
   * still starting.
   */
  Optional<Instant> nextDelayEnd(Instant now) {
    return slots.stream()
        .flatMap(slot -> firstUpdatedTask(slot).stream())
        .flatMap(task -> settledAt(task, delay()).stream())
        .filter(now::isBefore)
        .min(Comparator.naturalOrder());
  }

  /**
   * Returns the time at which the monitoring period of all new tasks ends, or empty if one of them
   * has not started yet.
   */
  Optional<Instant> monitorDeadline() {
    List<Task> all = slots.stream().flatMap(slot -> firstUpdatedTask(slot).stream()).toList();
    Duration monitorPeriod = delay().compareTo(policy.monitor()) > 0 ? delay() : policy.monitor();
    List<Instant> ends =
        all.stream().flatMap(task -> settledAt(task, monitorPeriod).stream()).toList();
    return ends.size() < all.size()
        ? Optional.empty()
        : Optional.of(ends.stream().max(Comparator.naturalOrder()).orElse(status.startedAt()));
  }

  /**
   * Returns the first task that the update created in a slot. A task that was replaced before it
   * ran, because its node was lost or drained, is skipped. As in Swarm, later tasks in the slot
   * count as restarts, and tasks in new slots are not part of the update.
   */
  private Optional<Task> firstUpdatedTask(Slot slot) {
    return slot.tasks().stream()
        // A scale-down can remove a failed task before the update has counted its failure.
        .filter(placed -> !placed.isMarkedForRemoval() || failedEarly(slot, placed.task()))
        .map(PlacedTask::task)
        .filter(task ->
            task.partOfRollout() && attempts().equivalentRevisions().contains(task.revision()))
        .filter(task -> !task.meta().createdAt().isBefore(status.startedAt()))
        .filter(task -> task.wasAttempted() || task.shouldRun())
        .findFirst();
  }

  /**
   * Returns the time at which the task started running, or failed to start, plus the given
   * duration. Returns empty if neither has happened yet.
   */
  private static Optional<Instant> settledAt(Task task, Duration after) {
    return Optional.ofNullable(task.status().runningSince())
        .or(() ->
            Optional.of(task.status().at())
                .filter(_ -> task.wasAttempted() || task.status().readinessTimedOut()))
        .map(at -> at.plus(after));
  }

  /**
   * Returns the tasks that failed within the monitoring period or stayed unready, and have not been
   * counted yet, oldest first.
   */
  List<Task> newFailures() {
    return service.slots().stream()
        .flatMap(slot ->
            firstUpdatedTask(slot)
                .filter(task -> failedEarly(slot, task))
                .or(() -> unreadyTask(slot).filter(task -> task.status().readinessTimedOut()))
                .stream())
        .filter(task -> !status.failed().contains(task.id()))
        .sorted(Comparator.comparing((Task task) -> task.status().at()).thenComparing(Task::id))
        .toList();
  }

  /**
   * Returns whether a task terminated on its own within the monitoring period. Exit code 0 is also
   * a failure, unless the slot's tasks run to completion.
   */
  private boolean failedEarly(Slot slot, Task task) {
    return RestartRule.terminatedOnItsOwn(task)
        && (runDuration(task).compareTo(policy.monitor()) <= 0 || mayNotHaveOpenedPorts(task))
        && !(task.state() == TaskState.COMPLETE && runsToCompletion(slot));
  }

  /** Only an update that has continued with another slot shows that a task's ports were open. */
  private boolean mayNotHaveOpenedPorts(Task task) {
    Instant since = Objects.requireNonNull(task.status().runningSince());
    return service.spec().isProxied()
        && runDuration(task).compareTo(PortWait.TIMEOUT) <= 0
        && slots.stream()
            .flatMap(slot -> slot.tasks().stream())
            .map(PlacedTask::task)
            .noneMatch(it -> it.partOfRollout() && it.meta().createdAt().isAfter(since));
  }

  /**
   * Returns whether a slot's tasks run to completion. The restart policy is not sufficient, because
   * servers also use {@code on-failure} and {@code none}. Either another service awaits the
   * completion, or the slot has earlier tasks and none of them ran until it was stopped.
   */
  private boolean runsToCompletion(Slot slot) {
    if (service.spec().restart().condition() == RestartPolicy.Condition.ANY) {
      return false;
    }
    return service.oneTime()
        || (slot.tasks().size() > 1
            && slot.tasks().stream()
                .map(PlacedTask::task)
                .filter(task -> task.status().runningSince() != null)
                .allMatch(RestartRule::terminatedOnItsOwn));
  }

  /**
   * Returns how long a task ran. A busy node can delay and batch its status reports, so the
   * duration measured on the node is used if it is shorter.
   */
  private static Duration runDuration(Task task) {
    Instant since = task.status().runningSince();
    Duration reported = since == null ? Duration.ZERO : Duration.between(since, task.status().at());
    ContainerStatus container = task.status().container();
    Duration measured = container == null ? null : container.runDuration();
    return measured == null || measured.compareTo(reported) > 0 ? reported : measured;
  }

  /** Returns whether the given number of failures exceeds the policy's limit. */
  boolean exceedsFailureLimit(int failures) {
    return failures >= UpdateStatus.MAX_FAILED_TASKS
        || failures > policy.maxFailureRatio() * Math.max(1, status.slots());
  }
}

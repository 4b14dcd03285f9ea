package dev.skep.controllers.task;

import dev.skep.api.Id;
import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.Order;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.OneTimeWork;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.api.volume.HostPaths;
import dev.skep.controllers.Observations;
import dev.skep.controllers.disruption.EffectivePolicy;
import dev.skep.controllers.disruption.StopTime;
import dev.skep.controllers.placement.VolumeWaitReasons;
import dev.skep.controllers.slots.DependencyGate;
import dev.skep.controllers.slots.PlacedTask;
import dev.skep.controllers.slots.RestartRule;
import dev.skep.controllers.slots.RolloutAttempts;
import dev.skep.controllers.slots.SingletonFence;
import dev.skep.controllers.slots.Slot;
import dev.skep.controllers.slots.SlotId;
import dev.skep.controllers.slots.StartOrder;
import dev.skep.controllers.slots.TaskIds;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;

/**
 * A slot in which a task is being replaced, together with the relevant state of its service.
 *
 * @param service the service, which is not being removed
 * @param slot the slot and its tasks
 * @param next the revision and dependency gate of the next task
 * @param gate the dependency gate of the newest desired task
 * @param superseded whether that task could start now, but its spec was replaced by that of the
 *     next task before its gate had ever opened
 * @param attempts identifies the tasks that count as attempts to run the next task's spec
 * @param fence the singleton fence, if the waiting task or the next task is a singleton
 * @param startsFirst whether the current update order lets the next task run alongside the one that
 *     it replaces
 * @param orderGivesWay whether the newest desired task has no room next to its predecessor
 * @param waitReason the stored wait reason of the newest desired task; empty if there is none
 * @param volumeWait why the newest desired task waits for the node of its volume, if it does
 * @param stopTimeout how long a replacement waits for the slot's tasks to stop; empty for no limit
 * @param awaitedDependencies the dependencies that start before the next task
 * @param taskIds derives the IDs of new tasks
 * @param oneTime whether the service performs {@linkplain OneTimeWork one-time work}
 */
public record SlotView(
    Service service,
    Slot slot,
    ReplacementSpec next,
    DependencyGate gate,
    boolean superseded,
    RolloutAttempts attempts,
    SingletonFence fence,
    boolean startsFirst,
    boolean orderGivesWay,
    Optional<Reason> waitReason,
    Optional<Reason> volumeWait,
    Optional<Duration> stopTimeout,
    List<StartOrder.Wait> awaitedDependencies,
    TaskIds taskIds,
    boolean oneTime) {

  /**
   * Returns the view for restarting a task, or empty if the service does not exist or is being
   * removed.
   */
  public static Optional<SlotView> forRestart(
      ClusterState state, Observations observations, SlotId id) {
    return of(
        state,
        observations,
        id,
        (service, slot) -> ReplacementSpec.forRestart(state, service, slot));
  }

  /**
   * Returns the view for evicting a task, or empty if the service does not exist or is being
   * removed.
   */
  public static Optional<SlotView> forEviction(
      ClusterState state, Observations observations, SlotId id) {
    return of(
        state,
        observations,
        id,
        (service, slot) -> ReplacementSpec.forEviction(state, service, slot));
  }

  private static Optional<SlotView> of(
      ClusterState state,
      Observations observations,
      SlotId id,
      BiFunction<Service, Slot, ReplacementSpec> selectNext) {
    return state
        .service(id.service())
        .filter(service -> !service.isRemoving())
        .map(service -> {
          Slot slot = Slot.of(state, id);
          return of(state, observations, service, slot, selectNext.apply(service, slot));
        });
  }

  private static SlotView of(
      ClusterState state,
      Observations observations,
      Service service,
      Slot slot,
      ReplacementSpec next) {
    Optional<PlacedTask> newestDesired = slot.newestDesired();
    Id revisionId =
        newestDesired
            .filter(
                placed -> placed.task().desired() == TaskState.READY && !placed.needsReplacement())
            .map(placed -> placed.task().revision())
            .orElse(next.revision().id());
    boolean singleton =
        spec(state, revisionId).filter(s -> s.task().isolation().lease() != null).isPresent();
    // While the dependency gate is closed, the slot keeps running its previous revision, for which
    // all attempts count.
    long since = next.revision().id().equals(service.revision()) ? service.rollout() : 0;
    DependencyGate gate =
        newestDesired
            .map(placed -> next.gateOf(placed.task(), state, service))
            .orElse(DependencyGate.OPEN);
    return new SlotView(
        service,
        slot,
        next,
        gate,
        newestDesired
            .filter(placed -> placed.task().desired() == TaskState.READY && gate.isOpen())
            .filter(placed -> !takesOverFromRunningSpec(slot, placed))
            .flatMap(placed -> state.serviceRevision(placed.task().revision()))
            .filter(waiting -> !waiting.spec().hasSameTaskConfig(next.revision().spec()))
            .filter(waiting -> !DependencyGate.hasOpened(state, service, waiting))
            .isPresent(),
        new RolloutAttempts(
            RolloutAttempts.equivalentRevisions(state, service.id(), next.revision().spec()),
            since),
        singleton
            ? SingletonFence.forService(service.id(), state, observations)
            : SingletonFence.none(),
        spec(state, service.revision())
            .filter(spec ->
                EffectivePolicy.of(
                            spec, service.update(), state.tasksInSlot(service.id(), slot.key()))
                        .order()
                    == Order.START_FIRST)
            .isPresent(),
        newestDesired.filter(it -> EffectivePolicy.givesWay(state, it.task())).isPresent(),
        newestDesired.flatMap(placed -> state.waitReason(placed.task().id())),
        newestDesired.filter(PlacedTask::waitsForVolumeNode).map(placed -> nodeDown(state, placed)),
        StopTime.awaited(
            state,
            slot.tasks().stream().filter(PlacedTask::mayBeRunning).map(PlacedTask::task).toList()),
        StartOrder.awaitedBy(
            state,
            service,
            newestDesired.map(it -> it.task().meta().createdAt()).orElse(Instant.EPOCH)),
        TaskIds.of(state),
        OneTimeWork.isPerformedBy(state, service.id()));
  }

  private static Reason nodeDown(ClusterState state, PlacedTask placed) {
    Task task = placed.task();
    return placed
        .volume()
        .map(it ->
            VolumeWaitReasons.nodeDown(state, it.volume().name(), placed.node().orElseThrow()))
        .orElseGet(() ->
            HostPaths.unavailable(
                state,
                task.service(),
                state.spec(task.service()).orElseThrow(),
                placed.hostPath().orElseThrow(),
                ReasonCode.NODE_DOWN.of("")));
  }

  /** Only an open gate lets a new spec replace a task that has run. */
  private static boolean takesOverFromRunningSpec(Slot slot, PlacedTask placed) {
    int index = slot.tasks().indexOf(placed);
    return placed.task().partOfRollout()
        && index > 0
        && slot.tasks().get(index - 1).task().status().runningSince() != null;
  }

  private static Optional<ServiceSpec> spec(ClusterState state, Id revision) {
    return state.serviceRevision(revision).map(ServiceRevision::spec);
  }

  /** Returns the spec that the next task runs. */
  public ServiceSpec spec() {
    return next.revision().spec();
  }

  /** Returns the slot's tasks, oldest first. */
  public List<PlacedTask> tasks() {
    return slot.tasks();
  }

  /** Returns the newest desired task. */
  public Optional<PlacedTask> newestDesired() {
    return slot.newestDesired();
  }

  /** Returns whether a task has the same task template as the next task. */
  boolean matchesNextSpec(Task task) {
    return attempts.equivalentRevisions().contains(task.revision());
  }

  /** Returns whether a task can be replaced, under the restart policy or regardless of it. */
  public boolean mayReplace(PlacedTask old) {
    if (service.isOneOff()) {
      return false; // Its client is attached to this task.
    }

    return isDisplacement(old)
        || RestartRule.allows(spec().restart(), attemptsIn(slot.retainedTasks()));
  }

  /**
   * Returns whether the replacement of a task neither needs nor uses a restart attempt, because its
   * host, engine or volume ended it. One-time work that may have begun is only ever retried.
   */
  boolean isDisplacement(PlacedTask old) {
    boolean displaced = old.isInterrupted() || old.isDisplaced();
    return oneTime
        ? old.task().desired() == TaskState.READY
            && (displaced || (old.isOnDrainedNode() && !old.hasTerminated()))
        : displaced;
  }

  /**
   * Returns whether a task belongs to a previous job run, relative to the slot's next task. The job
   * controller removes such tasks.
   */
  public boolean isOfEarlierRun(Task task) {
    return spec().isJob() && !matchesNextSpec(task);
  }

  /**
   * Returns whether the slot has a healthy task that makes replacing the failed one unnecessary.
   * This happens if a start-first update created the failed task for a revision that is now
   * obsolete, and the previous task is still healthy. It does not apply to evictions.
   */
  boolean hasHealthyAlternative(PlacedTask failed) {
    Id revision = failed.task().revision();
    return !matchesNextSpec(failed.task())
        && slot.desiredTasks().stream()
            .anyMatch(
                placed -> !placed.needsReplacement() && !placed.task().revision().equals(revision));
  }

  /**
   * Creates the replacement for a task in this slot.
   *
   * @param previous the task to replace
   * @param desired the initial desired state; {@code ready} if the replacement must wait
   */
  public Task createReplacement(Task previous, TaskState desired) {
    Task task =
        Slot.replacement(taskIds, tasks().getLast().task(), next.revision().id(), desired)
            .withPrecedingFailures(consecutiveFailures(previous));
    boolean rollsOut =
        !matchesNextSpec(previous) || (previous.partOfRollout() && !previous.wasAttempted());
    return rollsOut ? task.withPartOfRollout(true) : task;
  }

  /** Returns the restart delay for the replacement of a task, including any back-off. */
  Duration delayAfter(PlacedTask previous) {
    return RestartBackoff.delay(spec().task().restart(), consecutiveFailures(previous.task()));
  }

  /** Returns the wait reason of the attempt that follows a task at the given time. */
  Optional<Reason> backoffReason(Task previous, Instant nextAttempt) {
    return RestartBackoff.waitReason(previous, consecutiveFailures(previous), nextAttempt);
  }

  private int consecutiveFailures(Task task) {
    return RestartBackoff.consecutiveFailures(task, next.revision().id());
  }

  private List<Task> attemptsIn(List<PlacedTask> tasks) {
    return tasks.stream().map(PlacedTask::task).filter(attempts::includes).toList();
  }

  String nameOf(Task task) {
    return task.shortName(service.meta().name());
  }

  /** Returns a mutation that records an event about a task in this slot. */
  Mutation event(Task task, EventReason reason, String message) {
    return new Mutation.EmitEvent(newEvent(task, reason, message));
  }

  /** Returns a mutation that records an event about the wait of a task in this slot. */
  Mutation event(Task task, EventReason reason, Reason detail) {
    return new Mutation.EmitEvent(newEvent(task, reason, "").withDetail(detail));
  }

  private Event newEvent(Task task, EventReason reason, String message) {
    return Event.of(
        RestartController.EVENT_SOURCE, Kind.TASK, task.id(), nameOf(task), reason, message);
  }
}

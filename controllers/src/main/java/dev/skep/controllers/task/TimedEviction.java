package dev.skep.controllers.task;

import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.OneTimeWork;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import dev.skep.controllers.disruption.StopCause;
import dev.skep.controllers.disruption.StopDecision;
import dev.skep.controllers.disruption.StopRules;
import dev.skep.controllers.placement.NodeEligibility;
import dev.skep.controllers.slots.PlacedTask;
import dev.skep.controllers.slots.SlotId;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The eviction of a task that stops now or at a deadline, and so waits for neither a replacement
 * nor a budget. The deadline of one-time work is stored in its wait reason, to survive elections.
 *
 * @param replaceable false if the task's slot is a node that is no longer eligible
 */
public record TimedEviction(
    SlotView slot, PlacedTask evicted, StopDecision decision, boolean replaceable) {
  /** How often the last replica checks the other slots, which avoids watching them. */
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(250);

  /** Returns the evictions among the tasks of a service, in slot order. */
  static List<TimedEviction> of(
      ClusterState state,
      Observations observations,
      Service service,
      List<PlacedTask> tasks,
      ConstraintViolations violations) {
    boolean oneTime = OneTimeWork.isPerformedBy(state, service.id());
    List<TimedEviction> found =
        tasks.stream()
            .filter(it -> it.task().shouldRun() && !it.isDead() && it.node().isPresent())
            .filter(it -> it.stop().isPresent() || oneTime)
            .sorted(
                Comparator.comparing((PlacedTask it) -> it.task().slotKey())
                    .thenComparing(it -> it.task().id()))
            .flatMap(it -> of(state, observations, it, violations).stream())
            .toList();
    return !found.isEmpty() && RestartController.awaitsSingletonScaleDown(state, service.id())
        ? List.of()
        : found;
  }

  private static Optional<TimedEviction> of(
      ClusterState state,
      Observations observations,
      PlacedTask placed,
      ConstraintViolations violations) {
    Task task = placed.task();
    boolean replaceable =
        task.slotNode() == null
            || NodeEligibility.of(state.spec(task.service()).orElseThrow())
                .canKeepTask(placed.node().orElseThrow());
    StopDecision decision =
        placed.stop().orElseGet(() -> StopRules.decide(state, placed.stopCause(), task));
    boolean applies =
        switch (decision) {
          case StopDecision.AfterCompletion _ ->
              placed.stop().isPresent() || !replaceable || violations.isMisplaced(placed);
          case StopDecision.Now _, StopDecision.ByDeadline _ ->
              placed.stop().isPresent() && (replaceable || !placed.isOnLostNode());
          default -> false;
        };
    return Optional.of(SlotId.of(task))
        .filter(_ -> applies)
        .flatMap(id -> SlotView.forRestart(state, observations, id))
        .filter(view -> !view.slot().isMoving())
        .filter(view ->
            view.newestDesired().equals(Optional.of(placed))
                || (!replaceable && decision instanceof StopDecision.Now))
        .map(view -> new TimedEviction(view, placed, decision, replaceable));
  }

  /** Lets the task run until its deadline, and then stops it. */
  Plan plan(EvictionWaits waits, Instant now) {
    Task task = evicted.task();
    if (decision instanceof StopDecision.AfterCompletion(Duration timeout)) {
      return awaitCompletion(waits, now.plus(timeout).truncatedTo(ChronoUnit.SECONDS), now);
    } else if (decision instanceof StopDecision.ByDeadline(Instant deadline)
        && now.isBefore(deadline)) {
      waits.defer(task, ReasonCode.LAST_REPLICA.of());
      return Plan.requeueAt(now.plus(CHECK_INTERVAL));
    } else if (replaceable) {
      // The job controller removes the tasks of an earlier run.
      return slot.isOfEarlierRun(task) ? Plan.empty() : Replacement.plan(slot, evicted);
    }
    Service service = slot.service();
    String message = "stopping task %s, because %s".formatted(slot.nameOf(task), cause());
    Event event =
        Event.of(
            RestartController.EVENT_SOURCE,
            Kind.SERVICE,
            service.id(),
            service.meta().name(),
            EventReason.NODES_INELIGIBLE,
            message);
    return Plan.of(
        preconditions(),
        List.of(
            new Mutation.SetDesiredState(task.id(), TaskState.SHUTDOWN),
            new Mutation.EmitEvent(event)));
  }

  /** A stored deadline can move closer, but is never extended. */
  private Plan awaitCompletion(EvictionWaits waits, Instant latest, Instant now) {
    Task task = evicted.task();
    Instant deadline =
        slot.waitReason()
            .filter(reason -> reason.is(ReasonCode.EVICTION_DEFERRED))
            .map(reason -> Instant.parse(reason.argument("until")))
            .filter(latest::isAfter)
            .orElse(latest);
    Reason reason = ReasonCode.EVICTION_DEFERRED.of(cause(), deadline);
    waits.defer(task, reason);
    if (now.isBefore(deadline)) {
      Plan plan =
          slot.waitReason().equals(Optional.of(reason))
              ? Plan.empty()
              : Plan.of(List.of(slot.event(task, EventReason.EVICTION_DEFERRED, reason)));
      return plan.withRequeueAt(Optional.of(deadline));
    }
    List<Mutation> mutations = new ArrayList<>();
    mutations.add(
        new Mutation.SetDesiredState(
            task.id(), TaskState.SHUTDOWN, Task.EvictionCause.DRAIN_TIMEOUT_EXCEEDED));
    boolean retries = replaceable && !slot.isOfEarlierRun(task) && slot.mayReplace(evicted);
    if (retries) {
      mutations.add(new Mutation.Put(slot.createReplacement(task, TaskState.READY)));
    }
    String message =
        "stopping task %s before it has finished, because %s%s"
            .formatted(slot.nameOf(task), cause(), retries ? "; it is retried" : "");
    mutations.add(slot.event(task, EventReason.TASK_INTERRUPTED, message));
    return Plan.of(preconditions(), mutations);
  }

  private List<Precondition> preconditions() {
    return List.of(
        Precondition.unchanged(evicted.task()),
        Precondition.unchanged(evicted.node().orElseThrow()));
  }

  private String cause() {
    String name = "node " + evicted.node().orElseThrow().meta().name();
    return switch (evicted.stopCause()) {
      case StopCause.Shutdown _ -> name + " is shutting down";
      case StopCause.Drain _ -> name + " is drained";
      case StopCause.Move _, StopCause.Backup _ ->
          "the task " + evicted.volume().orElseThrow().describeDisplacement();
      default -> name + " no longer meets the task's requirements";
    };
  }
}

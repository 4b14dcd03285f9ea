package dev.skep.controllers.task;

import dev.skep.api.model.EventReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.OneTimeWork;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import dev.skep.controllers.disruption.StopCause;
import dev.skep.controllers.disruption.StopDecision;
import dev.skep.controllers.disruption.StopRules;
import dev.skep.controllers.placement.NodeEligibility;
import dev.skep.controllers.slots.PlacedTask;
import dev.skep.controllers.slots.Slot;
import dev.skep.controllers.slots.SlotId;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The eviction of a task that stops {@linkplain StopDecision.AfterCompletion after its work}. The
 * deadline is stored in the task's wait reason, so it survives elections.
 *
 * @param cause why the task has to leave its node, such as {@code node a is drained}
 * @param timeout how long the task can keep running
 * @param replaceable false if the task's slot is a node that is no longer eligible
 */
public record DeferredEviction(
    SlotView slot, PlacedTask evicted, String cause, Duration timeout, boolean replaceable) {

  /** Returns the evictions of a service's tasks that have to leave their nodes, in slot order. */
  static List<DeferredEviction> of(
      ClusterState state,
      Observations observations,
      Service service,
      ConstraintViolations violations) {
    if (!OneTimeWork.isPerformedBy(state, service.id())
        || RestartController.awaitsSingletonScaleDown(state, service.id())) {
      return List.of();
    }
    return Slot.all(state, service.id()).stream()
        .filter(slot -> !slot.isMoving())
        .flatMap(slot -> slot.newestDesired().stream())
        .flatMap(placed -> of(state, observations, placed, violations).stream())
        .toList();
  }

  private static Optional<DeferredEviction> of(
      ClusterState state,
      Observations observations,
      PlacedTask placed,
      ConstraintViolations violations) {
    Task task = placed.task();
    if (!(StopRules.decide(state, placed.stopCause(), task)
        instanceof StopDecision.AfterCompletion(Duration timeout))) {
      return Optional.empty();
    }
    Node node = placed.node().orElseThrow();
    boolean replaceable =
        task.slotNode() == null
            || NodeEligibility.of(state.spec(task.service()).orElseThrow()).canKeepTask(node);
    if (placed.stop().isEmpty() && replaceable && !violations.isMisplaced(placed)) {
      return Optional.empty();
    }
    String name = "node " + node.meta().name();
    String cause =
        switch (placed.stopCause()) {
          case StopCause.Shutdown _ -> name + " is shutting down";
          case StopCause.Drain _ -> name + " is drained";
          case StopCause.Move _, StopCause.Backup _ ->
              "the task " + placed.volume().orElseThrow().describeDisplacement();
          default -> name + " no longer meets the task's requirements";
        };
    return SlotView.forRestart(state, observations, SlotId.of(task))
        .map(slot -> new DeferredEviction(slot, placed, cause, timeout, replaceable));
  }

  /** Returns when the task is stopped. A stored deadline can move closer, but is never extended. */
  private Instant deadline(Instant now) {
    Instant latest = now.plus(timeout).truncatedTo(ChronoUnit.SECONDS);
    return slot.waitReason()
        .filter(reason -> reason.is(ReasonCode.EVICTION_DEFERRED))
        .map(reason -> Instant.parse(reason.argument("until")))
        .filter(latest::isAfter)
        .orElse(latest);
  }

  /** Lets the task work until its deadline, and then stops it. */
  Plan plan(EvictionWaits waits, Instant now) {
    Task task = evicted.task();
    Instant deadline = deadline(now);
    Reason reason = ReasonCode.EVICTION_DEFERRED.of(cause, deadline);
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
            .formatted(slot.nameOf(task), cause, retries ? "; it is retried" : "");
    mutations.add(slot.event(task, EventReason.TASK_INTERRUPTED, message));
    return Plan.of(
        List.of(Precondition.unchanged(task), Precondition.unchanged(evicted.node().orElseThrow())),
        mutations);
  }
}

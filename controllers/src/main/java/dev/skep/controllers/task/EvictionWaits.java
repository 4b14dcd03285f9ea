package dev.skep.controllers.task;

import dev.skep.api.Id;
import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.value.Kind;
import dev.skep.controllers.Plan;
import dev.skep.controllers.WaitReason;
import dev.skep.controllers.slots.BudgetClaim;
import dev.skep.controllers.slots.DisruptionBudget;
import dev.skep.controllers.slots.PlacedTask;
import dev.skep.controllers.slots.SlotChanges;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Applies the disruption budget to one plan of a service's evictions, and maintains the wait
 * reasons of the tasks that keep running although they have to leave their nodes.
 */
final class EvictionWaits {
  private final ClusterState state;
  private final Service service;
  private final Instant now;
  private final BudgetClaim claim;
  private final Map<Id, Optional<Reason>> reasons = new LinkedHashMap<>();
  private final boolean wasWaiting;

  EvictionWaits(ClusterState state, Service service, Instant now) {
    this.now = now;
    this.state = state;
    this.service = service;
    this.claim = new BudgetClaim(state, now);
    waitingTasks(state, service).forEach(task -> reasons.put(task.id(), Optional.empty()));
    this.wasWaiting = !reasons.isEmpty();
  }

  /** Returns whether this class sets and clears a task's wait reason. */
  static boolean owns(Reason reason) {
    return reason.is(ReasonCode.EVICTION_AWAITS_BUDGET)
        || reason.is(ReasonCode.EVICTION_DEFERRED)
        || reason.is(ReasonCode.LAST_REPLICA);
  }

  /** Returns the tasks with such a reason, unless the restart controller is about to replace it. */
  static Stream<Task> waitingTasks(ClusterState state, Service service) {
    return state
        .tasksOfService(service.id())
        .filter(task -> state.waitReason(task.id()).filter(EvictionWaits::owns).isPresent())
        .filter(task -> !PlacedTask.of(task, state).waitsForVolumeNode());
  }

  /** Returns whether only the budget limits an eviction, which would otherwise be immediate. */
  boolean ignoresUpdatePolicy(Eviction eviction) {
    return eviction.isDrain()
        && !eviction.startsFirst()
        && claim.budgetOf(service.id()).isPresent();
  }

  /** Sets the wait reason of a task whose eviction waits for a deadline. */
  void defer(Task task, Reason reason) {
    reasons.put(task.id(), Optional.of(reason));
  }

  /** Returns whether the evicted task may stop now. If not, it gets a wait reason. */
  boolean tryStop(Eviction eviction) {
    Task task = eviction.evicted().task();
    Node node = eviction.evicted().node().orElseThrow();
    reasons.remove(task.id());
    if (isConfined(eviction.evicted())) {
      reserveMovableMembers();
    }
    Optional<Reason> blocked = claim.tryStop(eviction.evicted().stopCause(), List.of(task));
    if (blocked.isPresent()) {
      Reason wait =
          eviction.isDrain()
              ? ReasonCode.EVICTION_AWAITS_BUDGET.of(node.meta().name(), "")
              : ReasonCode.EVICTION_AWAITS_BUDGET.of("", service.meta().name());
      reasons.put(task.id(), blocked.map(wait::causedBy));
    }
    return blocked.isEmpty();
  }

  /**
   * Members that can move stop first, because a confined one is unavailable for the whole drain.
   */
  private void reserveMovableMembers() {
    claim.budgetOf(service.id()).stream()
        .flatMap(budget -> budget.members().stream())
        .filter(member -> !member.service().id().equals(service.id()))
        .filter(member ->
            member
                .slot()
                .newestDesired()
                .filter(it -> it.outlastsDrain() && !isConfined(it))
                .isPresent())
        .forEach(claim::reserve);
  }

  private static boolean isConfined(PlacedTask placed) {
    return placed.volume().isPresent() || placed.task().slotNode() != null;
  }

  /** Returns the plan with the claim for its stops, and with the changed wait reasons. */
  Plan addTo(Plan plan) {
    Optional<Reason> first =
        reasons.values().stream()
            .flatMap(Optional::stream)
            .filter(it -> it.is(ReasonCode.EVICTION_AWAITS_BUDGET))
            .findFirst();
    Stream<Mutation> events =
        first.filter(_ -> !wasWaiting).stream()
            .map(reason ->
                new Mutation.EmitEvent(
                    Event.of(
                        RestartController.EVENT_SOURCE,
                        service,
                        EventReason.WAITING_FOR_BUDGET,
                        reason)));
    return claim.addTo(
        new Plan(
            plan.preconditions(),
            Stream.concat(plan.mutations().stream(), events).toList(),
            Stream.concat(
                    plan.requeueAt().stream(),
                    first.stream().map(_ -> now.plus(DisruptionBudget.RECHECK_INTERVAL)))
                .min(Instant::compareTo),
            reasons.entrySet().stream()
                .filter(it -> !it.getValue().equals(state.waitReason(it.getKey())))
                .limit(SlotChanges.MAX_TASKS_PER_PLAN)
                .map(it -> new WaitReason(Kind.TASK, it.getKey(), it.getValue()))
                .toList()));
  }
}

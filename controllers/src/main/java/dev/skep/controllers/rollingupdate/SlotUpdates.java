package dev.skep.controllers.rollingupdate;

import dev.skep.api.model.EventReason;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec.UpdatePolicy;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.Order;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.Observations;
import dev.skep.controllers.disruption.EffectivePolicy;
import dev.skep.controllers.disruption.StopCause;
import dev.skep.controllers.disruption.StopDecision;
import dev.skep.controllers.disruption.StopRules;
import dev.skep.controllers.placement.PlacementCheck;
import dev.skep.controllers.slots.PlacedTask;
import dev.skep.controllers.slots.PortWait;
import dev.skep.controllers.slots.ServiceSlots;
import dev.skep.controllers.slots.Slot;
import dev.skep.controllers.slots.SlotChanges;
import dev.skep.controllers.slots.SlotId;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Adds the replacements and stops of tasks to one plan of a rolling update. */
final class SlotUpdates {
  /** Maximum number of slots updated in one plan, so that the plan fits in one transaction. */
  private static final int MAX_SLOTS_PER_PLAN = 500;

  private final ClusterState state;
  private final Observations observations;
  private final PlacementCheck placement;
  private final UpdateBudget budget;
  private final SlotChanges changes;
  private final Instant now;
  private final Consumer<Instant> requeue;

  /**
   * Creates the updates of one plan.
   *
   * @param requeue receives the times by which the update must be planned again
   */
  SlotUpdates(
      ClusterState state,
      Observations observations,
      PlacementCheck placement,
      UpdateBudget budget,
      SlotChanges changes,
      Instant now,
      Consumer<Instant> requeue) {
    this.state = state;
    this.observations = observations;
    this.placement = placement;
    this.budget = budget;
    this.changes = changes;
    this.now = now;
    this.requeue = requeue;
  }

  static Task newestTask(Slot slot) {
    return slot.tasks().getLast().task();
  }

  /** Stops the tasks that have been superseded in their slots. */
  void shutDownSuperseded(Rollout rollout, Evidence evidence) {
    Service service = rollout.service().service();
    for (PlacedTask placed : rollout.supersededTasks(state, evidence, this::awaitsNode)) {
      if (budget.tryStop(new StopCause.Rollout(service, Order.START_FIRST), List.of(placed))) {
        shutDown(List.of(placed));
        if (Slot.of(state, SlotId.of(placed.task()))
            .newestDesired()
            .filter(it -> EffectivePolicy.givesWay(state, it.task()))
            .isPresent()) {
          changes.event(
              EventReason.UPDATE_PROGRESSING,
              "stopping task %s first, because no node has room for both tasks"
                  .formatted(placed.task().shortName(service.meta().name())));
        }
      }
    }
    if (rollout.slots().stream().anyMatch(evidence::isAwaitedBy)) {
      evidence.recheckAt(now).ifPresent(requeue);
    }
  }

  /** Returns whether no node can take a new task. If so, the plan checks again later. */
  private boolean awaitsNode(Task task) {
    boolean waits = task.node() == null && placement.whyUnschedulable(task).isPresent();
    if (waits) {
      requeue.accept(now.plus(UpdateSteps.PLACEMENT_RECHECK_INTERVAL));
    }
    return waits;
  }

  private void shutDown(List<PlacedTask> tasks) {
    tasks.forEach(placed ->
        changes.add(new Mutation.SetDesiredState(placed.task().id(), TaskState.SHUTDOWN)));
  }

  /**
   * Updates as many slots as the policy currently allows.
   *
   * @return the wait reason for the remaining slots, or empty if none remain
   */
  Optional<Reason> updateNextBatch(Rollout rollout, Evidence evidence) {
    List<Slot> outdated = rollout.outdated();
    List<Slot> inProgress =
        Stream.concat(
                rollout.inProgress(now).stream(),
                rollout.slots().stream()
                    .filter(slot -> evidence.isAwaitedBy(slot) && !outdated.contains(slot)))
            .distinct()
            .filter(slot -> !budget.isAbsent(state, slot))
            .toList();
    int parallelism = rollout.policy().parallelism();
    int free = parallelism == 0 ? MAX_SLOTS_PER_PLAN : Math.max(0, parallelism - inProgress.size());
    boolean outage = budget.isOutage();
    boolean hasCompetitor = false;
    List<Slot> next = new ArrayList<>();
    for (Slot slot : outdated) {
      if (next.size() < MAX_SLOTS_PER_PLAN
          && (next.size() < free || (outage && isUnready(slot)))
          && whyBlocked(slot, rollout.policy()).isEmpty()
          && !(hasCompetitor && competesForNode(slot))
          && tryReplace(slot, rollout)) {
        next.add(slot);
        hasCompetitor |= competesForNode(slot);
      }
    }
    if (!next.isEmpty()) {
      changes.event(
          EventReason.UPDATE_PROGRESSING,
          Slot.describe(sorted(next.stream()))
              + ": updating to service revision "
              + rollout.service().service().number());
    }
    int remaining = outdated.size() - next.size();
    if (remaining == 0) {
      return Optional.empty();
    }
    rollout.nextDelayEnd(now).ifPresent(requeue);
    if (next.isEmpty() && budget.whyBlocked().isPresent()) {
      return budget.whyBlocked();
    }
    if (next.isEmpty() && free > 0) {
      requeue.accept(now.plus(UpdateSteps.PLACEMENT_RECHECK_INTERVAL));
      return whyBlocked(outdated.getFirst(), rollout.policy())
          .map(
              ReasonCode.REPLACEMENTS_UNSCHEDULABLE.of(remaining, rollout.slots().size())
                  ::causedBy);
    }
    if (next.isEmpty()
        && !rollout.hasFinishedPull()
        && rollout.unassignedTasks().findAny().isPresent()) {
      // A node that becomes suitable for the remaining slots must start to pull the image. This
      // includes a pull that was requested from nodes that are no longer suitable.
      requeue.accept(now.plus(UpdateSteps.PLACEMENT_RECHECK_INTERVAL));
    }
    List<Slot> waitedFor =
        Stream.concat(sorted(inProgress.stream()).stream(), sorted(next.stream()).stream())
            .toList();
    Duration delay = rollout.delay();
    return Optional.of(
        ReasonCode.BATCH_STARTING.of(
            remaining,
            rollout.slots().size(),
            Slot.describe(waitedFor),
            delay.isZero() ? "" : delay));
  }

  /**
   * Returns the reason why a slot cannot be updated yet, or empty if it can. A {@code stop-first}
   * update does not stop a running task whose replacement could not be scheduled. No update
   * abandons the restart of a working revision for a spec that no node can satisfy.
   */
  private Optional<Reason> whyBlocked(Slot slot, UpdatePolicy policy) {
    if (!slot.hasRunningTask()) {
      if (isResuming(slot) && placement.hasVolumeNode(newestTask(slot))) {
        return placement.whyUnschedulable(newestTask(slot));
      }
      return placement.whyUnsatisfiable(newestTask(slot)).filter(_ -> slot.hasRunNewestRevision());
    }
    if (placement.awaitsScheduler(newestTask(slot))) {
      return Optional.of(ReasonCode.SCHEDULING_PENDING.of());
    }
    return policy.order() == Order.STOP_FIRST
        ? placement.whyUnschedulable(newestTask(slot))
        : placement.whyNewRulesFail(newestTask(slot));
  }

  private boolean competesForNode(Slot slot) {
    return placement.competesForNode(newestTask(slot));
  }

  /** Returns whether the slot is stopped only because of an operation on its volume. */
  private static boolean isResuming(Slot slot) {
    Task newest = newestTask(slot);
    return newest.displacement() && newest.shouldRun() && TaskState.RUNNING.isAfter(newest.state());
  }

  private static List<Slot> sorted(Stream<Slot> slots) {
    return slots.sorted(Comparator.comparing(Slot::key)).toList();
  }

  private static boolean isUnready(Slot slot) {
    return newestTask(slot).status().awaitsReadiness();
  }

  private boolean isUnproven(PlacedTask placed) {
    return placed.task().status().awaitsReadiness()
        || PortWait.of(state, observations, placed).isPresent();
  }

  /** Replaces a slot's task, and returns false if the disruption budget does not allow it. */
  private boolean tryReplace(Slot slot, Rollout rollout) {
    ServiceSlots view = rollout.service();
    StopCause cause = new StopCause.Rollout(view.service(), rollout.policy().order());
    List<PlacedTask> kept =
        slot.desiredTasks().reversed().stream()
            .filter(placed -> !placed.needsReplacement())
            .filter(placed ->
                StopRules.decide(state, cause, placed.task())
                    instanceof StopDecision.AfterReplacement)
            .sorted(Comparator.comparing(this::isUnproven))
            .limit(1)
            .toList();
    List<PlacedTask> stopped =
        slot.desiredTasks().stream().filter(placed -> !kept.contains(placed)).toList();
    if (budget.holds(slot) || !budget.tryStop(cause, stopped)) {
      return false;
    }
    shutDown(stopped);
    boolean mustWait =
        slot.tasks().stream().anyMatch(placed -> placed.mayBeRunning() && !kept.contains(placed))
            || view.fenced();
    TaskState desired = mustWait ? TaskState.READY : TaskState.RUNNING;
    Task next =
        Slot.replacement(view.taskIds(), newestTask(slot), view.service().revision(), desired);
    changes.add(new Mutation.Put(next.withPartOfRollout(true).withDisplacement(isResuming(slot))));
    return true;
  }
}

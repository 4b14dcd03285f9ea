package dev.skep.controllers.rollingupdate;

import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.UpdatePolicy;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.ClusterState;
import dev.skep.controllers.Plan;
import dev.skep.controllers.disruption.StopCause;
import dev.skep.controllers.slots.BudgetClaim;
import dev.skep.controllers.slots.BudgetMember;
import dev.skep.controllers.slots.DisruptionBudget;
import dev.skep.controllers.slots.FailedRelease;
import dev.skep.controllers.slots.PlacedTask;
import dev.skep.controllers.slots.Slot;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Applies the disruption budget to one plan of an update. Two additional rules stop a bad release
 * at the first member: a new task counts until it has passed its monitoring period, and a failed
 * update holds the updates of the other services in its group.
 */
final class UpdateBudget {
  private final Service service;
  private final Instant now;
  private final BudgetClaim claim;
  private final Optional<DisruptionBudget> budget;
  private final Optional<Service> failed;
  private Instant recheckAt;
  private Optional<Reason> blocked = Optional.empty();

  UpdateBudget(ClusterState state, Service service, Instant now) {
    this.service = service;
    this.now = now;
    this.claim = new BudgetClaim(state, now);
    this.budget = claim.budgetOf(service.id());
    this.failed = budget.flatMap(_ -> FailedRelease.holding(state, service));
    this.recheckAt = now.plus(DisruptionBudget.RECHECK_INTERVAL);
    for (BudgetMember member : budget.map(DisruptionBudget::members).orElse(List.of())) {
      monitoredUntil(state, member)
          .ifPresent(end -> {
            claim.reserve(member);
            recheckAt = end.isBefore(recheckAt) ? end : recheckAt;
          });
    }
  }

  private Optional<Instant> monitoredUntil(ClusterState state, BudgetMember member) {
    ServiceSpec spec = state.spec(member.service().id()).orElseThrow();
    @Nullable UpdateStatus update = member.service().update();
    if (update == null || !update.isInProgress()) {
      return Optional.empty();
    }
    UpdatePolicy policy = spec.policyFor(update);
    Duration period = Collections.max(List.of(policy.monitor(), policy.delay()));
    return member
        .slot()
        .newestDesired()
        .map(PlacedTask::task)
        .filter(
            task -> task.partOfRollout() && !task.meta().createdAt().isBefore(update.startedAt()))
        .map(task -> task.status().runningSince())
        .map(since -> since.plus(period))
        .filter(now::isBefore);
  }

  /** Returns whether the tasks may stop together, and counts their stop if so. */
  boolean tryStop(StopCause cause, List<PlacedTask> placed) {
    Optional<Reason> reason = claim.tryStop(cause, placed.stream().map(PlacedTask::task).toList());
    blocked = blocked.or(() -> reason);
    return reason.isEmpty();
  }

  /**
   * Returns whether a failed update in the group keeps a slot on its spec. A later rollout may be
   * the fix, so it can replace a member that does not work with its own spec either.
   */
  boolean holds(Slot slot) {
    Optional<Reason> reason =
        failed
            .filter(other -> other.rollout() >= service.rollout() || !isBroken(slot))
            .map(other ->
                ReasonCode.GROUP_UPDATE_FAILED.of(service.meta().name(), other.meta().name()));
    blocked = blocked.or(() -> reason);
    return reason.isPresent();
  }

  /** A single crash, a drain or a reboot does not count. */
  private static boolean isBroken(Slot slot) {
    return slot.desiredTasks().stream()
        .map(PlacedTask::task)
        .allMatch(task ->
            !task.isServing()
                && (task.precedingFailures() > 1
                    || task.status().readinessTimedOut()
                    || !slot.hasRunNewestRevision()));
  }

  /**
   * Returns whether the service has a budget, and a slot's new task waits for a drained, paused or
   * lost node. The budget then decides whether the update continues, instead of the parallelism.
   */
  boolean isAbsent(ClusterState state, Slot slot) {
    return budget.isPresent()
        && slot.newestDesired()
            .flatMap(placed -> state.waitReason(placed.task().id()))
            .filter(reason -> reason.is(ReasonCode.Category.VOLUME_UNAVAILABLE))
            .isPresent();
  }

  /**
   * Returns whether the service has a budget of which no member serves. If readiness needs a
   * quorum, no new task becomes ready until several members have been replaced.
   */
  boolean isOutage() {
    return budget
        .filter(it ->
            it.members().stream()
                .allMatch(member -> member.status() == BudgetMember.Status.UNAVAILABLE))
        .isPresent();
  }

  /** Returns why a stop was refused, or empty if none was. */
  Optional<Reason> whyBlocked() {
    return blocked.map(ReasonCode.UPDATE_AWAITS_BUDGET.of(service.meta().name())::causedBy);
  }

  /** Returns when an update that waits must be planned again, or empty if there is no budget. */
  Optional<Instant> recheckAt() {
    return budget.map(_ -> recheckAt);
  }

  /** Returns the plan with the claim for its stops. */
  Plan addTo(Plan plan) {
    return claim.addTo(plan);
  }
}

package dev.skep.controllers.rollingupdate;

import dev.skep.api.Id;
import dev.skep.api.model.BudgetOverride;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec.UpdatePolicy;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.FailureAction;
import dev.skep.api.model.Task;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.model.UpdateStatus.Phase;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import dev.skep.controllers.placement.PlacementCheck;
import dev.skep.controllers.slots.Canaries;
import dev.skep.controllers.slots.PlacedTask;
import dev.skep.controllers.slots.Probations;
import dev.skep.controllers.slots.ServiceSlots;
import dev.skep.controllers.slots.SlotChanges;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Builds the reconciliation plan for the next step of a service's rolling update. */
final class UpdateSteps {

  /**
   * Time after the start of an update before it is rolled back because no node can satisfy the
   * spec. It allows a deployment script to label its nodes right after it has changed the service.
   */
  static final Duration UNSATISFIABLE_TIMEOUT = Duration.ofSeconds(10);

  /**
   * Interval at which an update that waits for a node is checked again. Polling is simpler than
   * watching the nodes and the tasks of all other services.
   */
  static final Duration PLACEMENT_RECHECK_INTERVAL = Duration.ofSeconds(2);

  private final ClusterState state;
  private final Observations observations;
  private final ServiceSlots view;
  private final PlacementCheck placement;
  private final Service service;
  private final Instant now;
  private final SlotChanges changes;
  private final UpdateBudget budget;
  private final SlotUpdates replacements;
  private Optional<Instant> requeueAt = Optional.empty();

  UpdateSteps(
      ClusterState state,
      Observations observations,
      ServiceSlots view,
      PlacementCheck placement,
      Instant now) {
    this.observations = observations;
    this.state = state;
    this.view = view;
    this.placement = placement;
    this.service = view.service();
    this.now = now;
    this.budget = new UpdateBudget(state, service, now);
    this.changes = new SlotChanges(RollingUpdateController.EVENT_SOURCE, view);
    this.replacements =
        new SlotUpdates(
            state, observations, placement, budget, changes, now, this::requeueNoLaterThan);
  }

  /** Moves running tasks to the current revision without restarting them. */
  Plan keep(List<PlacedTask> tasks) {
    for (PlacedTask placed : tasks) {
      changes.add(new Mutation.SetTaskRevision(placed.task().id(), service.revision()));
      placed.node().ifPresent(changes::requireUnchanged);
    }
    return changes.toPlan();
  }

  /**
   * Plans the next steps of an update that is starting or in progress.
   *
   * @param pull the image pull that must finish before a task is replaced, if there is one
   */
  Plan advance(Rollout rollout, Optional<PullPhase> pull) {
    UpdateStatus status = rollout.status();
    if (view.spec().rollout() == null && status.isWatched()) {
      status = withoutCanary(status).withPhase(null);
    }
    Optional<Reason> rejection = findRejection(rollout, status);
    if (rejection.isPresent()) {
      return handleFailure(rollout, status, rejection.get());
    }
    if (service.update() == null && view.spec().canary().isPresent() && !status.hasCanary()) {
      changes.event(
          EventReason.CANARY_SKIPPED,
          "updating without a canary, because " + Canaries.whySkipped(state, service));
    }
    if (rollout.policy().onFailure() != FailureAction.CONTINUE) {
      List<Id> failed =
          Stream.concat(status.failed().stream(), rollout.newFailures().stream().map(Task::id))
              .limit(UpdateStatus.MAX_FAILED_TASKS)
              .toList();
      status = status.withFailed(failed);
      // Check the limit even without a new failure, because the policy might have become stricter.
      if (!failed.isEmpty() && rollout.exceedsFailureLimit(failed.size())) {
        return handleFailure(rollout, status, taskFailure(rollout, failed.getLast()));
      }
    }
    Evidence evidence = Evidence.of(state, observations, rollout, now);
    Optional<Reason> closedPort = evidence.failure(now);
    if (closedPort.isPresent()) {
      return handleFailure(rollout, status, closedPort.get());
    }
    Optional<Reason> undecided = service.reviewOrEmpty().result(ReasonCode.ERROR_RATE_UNDECIDED);
    if (undecided.isPresent() && status.isWatched()) {
      // Nothing justifies a rollback. A user's promotion answers the request.
      return pause(requestCheck(status), undecided.get());
    }
    Optional<Reason> unsatisfiable = whyUnsatisfiable(rollout);
    if (unsatisfiable.isPresent()
        && !now.isBefore(status.startedAt().plus(UNSATISFIABLE_TIMEOUT))) {
      report(
          status.awaitingRollback(
              ReasonCode.PLACEMENT_UNSATISFIABLE.of().causedBy(unsatisfiable.get())));
      return toPlan(Optional.empty());
    }
    replacements.shutDownSuperseded(rollout, evidence);
    if (pull.isPresent()) {
      return awaitPull(rollout, status, pull.get());
    }
    if (status.hasCanary()) {
      return runCanary(status);
    }
    Optional<Reason> waitReason =
        rollout.hasSurplus() ? Optional.empty() : replacements.updateNextBatch(rollout, evidence);
    if (rollout.outdated().isEmpty() && changes.isEmpty() && evidence.ports().isEmpty()) {
      status = completeIfMonitored(rollout, status);
      waitReason =
          extension(status).or(rollout::stalledSlotsReason).or(rollout::unreadySlotsReason);
    } else {
      status = status.withCheckRequestedAt(null);
    }
    report(status);
    return waitFor(evidence.waitReason().isPresent() ? evidence.waitReason() : waitReason);
  }

  /** Returns the failure of a canary task or of the error rate. Neither has a tolerated ratio. */
  private Optional<Reason> findRejection(Rollout rollout, UpdateStatus status) {
    return service
        .reviewOrEmpty()
        .failure()
        .filter(_ -> status.isWatched())
        .or(() ->
            Canaries.findFailure(view)
                .filter(_ -> status.phase() == Phase.CANARY)
                .map(task -> taskFailure(rollout, task.id())));
  }

  /**
   * Waits until the canary is due and its error rate has been checked. The replicated service
   * controller creates and removes its tasks according to the phase.
   */
  private Plan runCanary(UpdateStatus status) {
    if (view.stableRevision().isEmpty()) {
      changes.event(
          EventReason.CANARY_SKIPPED,
          "the service no longer has "
              + (view.spec().canary().isEmpty() ? "a canary" : "replicas"));
      return endCanary(status);
    }
    CanaryWait wait = CanaryWait.of(view, now);
    Optional<Reason> result = service.reviewOrEmpty().answerTo(status);
    if (wait.isOver() && result.isPresent()) {
      changes.event(EventReason.CANARY_PROMOTED, result.get());
      return endCanary(status);
    }
    wait.until().ifPresent(this::requeueNoLaterThan);
    Reason cause = extension(status).filter(_ -> wait.isOver()).orElse(wait.reason());
    UpdateStatus waiting =
        (wait.isOver() ? requestCheck(status) : status.withCheckRequestedAt(null))
            .withPhase(Phase.CANARY)
            .withReason(ReasonCode.UPDATE_IN_PROGRESS.of().causedBy(cause));
    if (wait.isServing() && !waiting.reason().equals(status.reason())) {
      changes.event(EventReason.CANARY_SERVING, wait.reason());
    }
    report(waiting);
    return waitFor(Optional.of(cause));
  }

  /** Returns why the requested comparison needs more requests, if it does. */
  private Optional<Reason> extension(UpdateStatus status) {
    return service
        .reviewOrEmpty()
        .result(ReasonCode.ERROR_RATE_CHECK_EXTENDED)
        .or(service.reviewOrEmpty()::postponement)
        .filter(_ -> status.checkRequestedAt() != null);
  }

  /** Continues an undecided update that a user has promoted. */
  Plan resume(UpdateStatus paused) {
    report(
        paused
            .withState(UpdateStatus.State.UPDATING)
            .withReason(ReasonCode.UPDATE_IN_PROGRESS.of()));
    return waitFor(Optional.of(ReasonCode.ERROR_RATE_PENDING.of()));
  }

  /** The new status triggers the first batch, which replaces the wait reason. */
  private Plan endCanary(UpdateStatus status) {
    report(withoutCanary(status));
    return toPlan(view.waitReason());
  }

  private static UpdateStatus withoutCanary(UpdateStatus status) {
    return status
        .withPhase(Phase.ROLLING)
        .withCheckRequestedAt(null)
        .withReason(ReasonCode.UPDATE_IN_PROGRESS.of());
  }

  private UpdateStatus requestCheck(UpdateStatus status) {
    return status.checkRequestedAt() == null ? status.withCheckRequestedAt(now) : status;
  }

  /** Requests the image on the nodes that need it, and records when they have it or have failed. */
  private Plan awaitPull(Rollout rollout, UpdateStatus status, PullPhase pull) {
    UpdatePolicy policy = rollout.policy();
    if (policy.onFailure() != FailureAction.CONTINUE && pull.exceeds(policy.maxFailureRatio())) {
      return handleFailure(rollout, status, pull.firstFailure());
    }
    if (!pull.pending().isEmpty() && now.isBefore(pull.deadline())) {
      String image = view.spec().task().container().image();
      Reason pulling = ReasonCode.IMAGE_PULLING.of(image, pull.describePending());
      if (status.pull() == null) {
        changes.event(EventReason.IMAGE_PULL_STARTED, pulling);
      }
      report(status.withPull(pull.request()));
      requeueNoLaterThan(now.plus(PLACEMENT_RECHECK_INTERVAL));
      return waitFor(Optional.of(pulling));
    }
    if (!pull.failures().isEmpty()) {
      changes.event(
          EventReason.IMAGE_PULL_FAILED,
          ReasonCode.FAILURE_TOLERATED.of().causedBy(pull.firstFailure()));
    } else if (!pull.pending().isEmpty()) {
      changes.event(
          EventReason.IMAGE_PULL_TIMED_OUT,
          "continuing without the image on " + pull.describePending());
    }
    report(status.withPull(pull.finish()));
    // The new status triggers the first batch, which replaces the wait reason.
    return toPlan(view.waitReason());
  }

  /**
   * Returns the reason why no node can satisfy the new spec, if the policy treats this as a
   * failure. Only an explicit rollback action does. Otherwise, the update waits for a suitable
   * node, because a user has had to force it.
   */
  private Optional<Reason> whyUnsatisfiable(Rollout rollout) {
    if (rollout.policy().onFailure() != FailureAction.ROLLBACK
        || view.spec().defaulted().failureAction()
        || rollout.status().isRollback()) {
      return Optional.empty();
    }
    List<Task> unassigned = rollout.unassignedTasks().toList();
    List<Reason> reasons =
        Stream.concat(unassigned.stream(), rollout.outdated().stream().map(SlotUpdates::newestTask))
            .flatMap(task -> placement.whyUnsatisfiable(task).stream())
            .toList();
    if (!unassigned.isEmpty() || !reasons.isEmpty()) {
      requeueNoLaterThan(now.plus(PLACEMENT_RECHECK_INTERVAL));
    }
    return reasons.stream().findFirst().filter(_ -> rollout.exceedsFailureLimit(reasons.size()));
  }

  /** Returns why a global service keeps outdated tasks on nodes that its new rules exclude. */
  Optional<Reason> whyNoNodeMatches() {
    List<Reason> reasons =
        view.slots().stream()
            .filter(slot -> slot.key().isNode() && slot.hasRunningTask())
            .flatMap(
                slot -> placement.whyNewRulesFail(slot.desiredTasks().getLast().task()).stream())
            .toList();
    if (reasons.isEmpty()) {
      return Optional.empty();
    }
    requeueNoLaterThan(now.plus(PLACEMENT_RECHECK_INTERVAL));
    return Optional.of(
        ReasonCode.REPLACEMENTS_UNSCHEDULABLE
            .of(reasons.size(), view.slots().size())
            .causedBy(reasons.getFirst()));
  }

  private void requeueNoLaterThan(Instant time) {
    requeueAt = Optional.of(requeueAt.filter(time::isAfter).orElse(time));
  }

  /** Stops superseded tasks without updating any further slots. */
  Plan stopSuperseded(Rollout rollout, Optional<Reason> cause) {
    replacements.shutDownSuperseded(rollout, Evidence.of(state, observations, rollout, now));
    return waitFor(cause);
  }

  /** Stops the superseded tasks of a paused update, and shows the pause as the wait reason. */
  Plan stayPaused(Rollout rollout) {
    replacements.shutDownSuperseded(rollout, Evidence.of(state, observations, rollout, now));
    return toPlan(Optional.of(rollout.status().reason()));
  }

  private UpdateStatus completeIfMonitored(Rollout rollout, UpdateStatus status) {
    Optional<Instant> end = rollout.monitorDeadline();
    if (end.isEmpty()
        || rollout.hasOverlappingTasks()
        || rollout.awaitsRestart()
        || rollout.unreadySlotsReason().isPresent()) {
      return status.withCheckRequestedAt(null);
    }
    if (now.isBefore(end.get())) {
      requeueNoLaterThan(end.get());
      return status.withCheckRequestedAt(null);
    }
    UpdateStatus done = status.completed(now);
    if (status.isWatched()) {
      Optional<Reason> result = service.reviewOrEmpty().answerTo(status);
      if (result.isEmpty()) {
        return requestCheck(status);
      }
      done = done.withReason(done.reason().causedBy(result.get()));
    }
    changes.event(
        done.isRollback() ? EventReason.ROLLBACK_COMPLETED : EventReason.UPDATE_COMPLETED,
        done.message());
    if (status.isWatched()) {
      service
          .withUpdate(done)
          .updateWarning(view.spec())
          .ifPresent(it -> changes.event(EventReason.UPDATE_UNVERIFIED, it));
    }
    if (BudgetOverride.covers(service)) {
      changes.add(new Mutation.Put(service.withMeta(BudgetOverride.revoke(service.meta()))));
    }
    return done.withProbation(Probations.begin(state, service, done));
  }

  /**
   * Records that an update exceeded its failure limit. It is marked as failed if the policy
   * requires a rollback and it is not already a rollback. Otherwise it is paused.
   */
  private Plan handleFailure(Rollout rollout, UpdateStatus status, Reason failure) {
    if (rollout.policy().onFailure() == FailureAction.ROLLBACK && !status.isRollback()) {
      report(status.awaitingRollback(failure));
      return toPlan(Optional.empty());
    }
    return pause(status, failure);
  }

  private Plan pause(UpdateStatus status, Reason failure) {
    UpdateStatus paused = status.paused(failure);
    changes.event(
        paused.isRollback() ? EventReason.ROLLBACK_PAUSED : EventReason.UPDATE_PAUSED,
        paused.reason());
    report(paused);
    return toPlan(Optional.of(paused.reason()));
  }

  /**
   * Returns the failure of a task. It includes the task's error, because the task might be deleted
   * before a client reads it.
   */
  private static Reason taskFailure(Rollout rollout, Id task) {
    return rollout.service().slots().stream()
        .flatMap(slot -> slot.tasks().stream())
        .map(PlacedTask::task)
        .filter(found -> found.id().equals(task))
        .map(Task::status)
        .map(found ->
            found.readinessTimedOut()
                ? ReasonCode.READINESS_TIMED_OUT.of(task, found.message())
                : ReasonCode.TASK_FAILED.of(task, found.error()))
        .findFirst()
        .orElseGet(() -> ReasonCode.TASK_FAILED.of(task, ""));
  }

  private void report(UpdateStatus status) {
    if (!status.equals(service.update())) {
      changes.add(new Mutation.ReportUpdate(service.id(), status));
    }
  }

  /** Returns the plan for an update that waits for the given cause, if there is one. */
  private Plan waitFor(Optional<Reason> cause) {
    Optional<Reason> reason =
        cause.or(budget::whyBlocked).map(ReasonCode.UPDATE_WAITING.of()::causedBy);
    if (awaitsBudget(reason) && !awaitsBudget(view.waitReason())) {
      changes.event(EventReason.WAITING_FOR_BUDGET, reason.orElseThrow());
    }
    reason.flatMap(_ -> budget.recheckAt()).ifPresent(this::requeueNoLaterThan);
    return toPlan(reason);
  }

  private static boolean awaitsBudget(Optional<Reason> reason) {
    return reason.filter(it -> it.has(ReasonCode.UPDATE_AWAITS_BUDGET)).isPresent();
  }

  private Plan toPlan(Optional<Reason> waitReason) {
    return budget.addTo(changes.toPlan(waitReason)).withRequeueAt(requeueAt);
  }
}

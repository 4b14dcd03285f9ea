package dev.skep.controllers.health;

import static dev.skep.api.model.RolloutOutcome.FAILED;
import static dev.skep.api.model.RolloutOutcome.PROGRESSING;
import static dev.skep.api.model.RolloutOutcome.ROLLED_BACK;
import static dev.skep.api.model.RolloutOutcome.SUPERSEDED;

import dev.skep.api.Id;
import dev.skep.api.model.ChangeOutcome;
import dev.skep.api.model.HealthReason;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.RolloutOutcome;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.SpecChange;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.controllers.slots.DependencyGate;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A service, and the revision of it that a stack revision or a commit applied. A later rollout of
 * the same task template, such as a resumed update, is a retry of that revision.
 */
record AppliedService(ClusterHealth health, ServiceRevision applied, Service service) {
  /** The reasons of degraded services that last until someone changes the service. */
  private static final Set<HealthReason> FINAL_REASONS =
      Set.of(
          HealthReason.UPDATE_PAUSED,
          HealthReason.ROLLBACK_PAUSED,
          HealthReason.JOB_FAILED,
          HealthReason.TASK_FAILED);

  /** Finds the service of a revision. Returns empty if it has been removed. */
  static Optional<AppliedService> of(ClusterHealth health, Id revision) {
    ClusterState state = health.state();
    return state
        .serviceRevision(revision)
        .flatMap(applied ->
            state
                .service(applied.service())
                .filter(service -> !service.isRemoving())
                .map(service -> new AppliedService(health, applied, service)));
  }

  HealthView condition() {
    return health.ofTasks(service);
  }

  /** Returns the outcome that the requests for the service's routes allow. */
  RolloutProgress requests() {
    return new RequestHealth(health.state(), service)
        .reason()
        .map(it ->
            outcome(
                it.is(ReasonCode.REQUESTS_FAILING) ? FAILED : PROGRESSING, it.message(), it.code()))
        .orElse(RolloutProgress.DONE);
  }

  /** Returns whether the next change of the tasks was a rollback after the update had completed. */
  boolean hasFailedProbation() {
    return service.changes().stream()
        .filter(change -> change.revision() > applied.number() && change.replacesTasks())
        .findFirst()
        .map(change -> change.cause().rollback())
        .filter(reason -> reason.has(ReasonCode.PROBATION_FAILED))
        .isPresent();
  }

  /** Returns whether a later change gave the service another task template or replica count. */
  boolean isOverridden() {
    return hasOtherTemplate() || hasOtherCount();
  }

  private boolean hasOtherTemplate() {
    return !liveSpec().withForceUpdateOf(applied.spec()).hasSameTaskConfig(applied.spec());
  }

  private boolean hasOtherCount() {
    return liveSpec().autoscale() == null && !liveSpec().mode().equals(applied.spec().mode());
  }

  private ServiceSpec liveSpec() {
    return health.state().spec(service.id()).orElseThrow();
  }

  /**
   * Returns the outcome of the applied revision.
   *
   * @param failedBefore whether a failure has been recorded. It is then not enough that the service
   *     had converged before a later change, which may have been the repair.
   * @param isFailure whether the condition of a degraded service is a failure although it is not
   *     final
   */
  RolloutProgress progress(boolean failedBefore, Predicate<Service> isFailure) {
    List<SpecChange> rollouts =
        service.changes().stream()
            .filter(change -> change.revision() > applied.number() && change.replacesTasks())
            .toList();
    if (!rollouts.isEmpty() && (hasOtherTemplate() || rollouts.getLast().cause().failure())) {
      return endedBy(rollouts.getFirst(), failedBefore);
    }
    ChangeOutcome change = ChangeOutcome.of(service, applied.meta().version());
    if (change.state() == ChangeOutcome.State.SUPERSEDED && hasOtherCount()) {
      return outcome(SUPERSEDED, change.message(), "");
    }
    HealthView view = condition();
    boolean failed =
        ServiceHealth.hasFailed(view)
            && (isFinal(service, new HashSet<>()) || isFailure.test(service));
    // The runs of a triggered job are not part of a rollout.
    return view.is(HealthView.HEALTHY) || service.jobHistory() != null
        ? requests()
        : outcome(failed ? FAILED : PROGRESSING, view.message(), view.reason());
  }

  /**
   * Returns whether a service stays degraded until someone changes it or one of its dependencies.
   */
  private boolean isFinal(Service degraded, Set<Id> visited) {
    HealthView view = health.ofTasks(degraded);
    if (!view.is(HealthReason.DEPENDENCY_FAILED) || !visited.add(degraded.id())) {
      return view.isAny(FINAL_REASONS);
    }
    ClusterState state = health.state();
    ServiceRevision revision = state.serviceRevision(degraded.revision()).orElseThrow();
    return DependencyGate.of(state, degraded, revision)
        .awaitsFix(it ->
            it.isRolledBack()
                || state
                    .serviceByName(it.service())
                    .filter(dependency -> isFinal(dependency, visited))
                    .isPresent());
  }

  private RolloutProgress endedBy(SpecChange later, boolean failedBefore) {
    @Nullable Reason pause = later.pauseReason();
    if (later.cause().failure()) {
      return outcome(
          ROLLED_BACK,
          later.cause().message(),
          rootCode(Objects.requireNonNull(later.cause().rollback())));
    } else if (later.afterConvergence() && !failedBefore) {
      return RolloutProgress.DONE;
    }
    return pause != null
        ? outcome(FAILED, pause.message(), rootCode(pause))
        : outcome(SUPERSEDED, later.describeAsSuccessor(), "");
  }

  private static String rootCode(Reason reason) {
    return reason.causes().isEmpty() ? reason.code() : rootCode(reason.causes().getFirst());
  }

  private RolloutProgress outcome(RolloutOutcome outcome, String message, String code) {
    return new RolloutProgress(outcome, "service " + service.meta().name() + ": " + message)
        .because(service, code);
  }
}

package dev.skep.admission.service;

import static dev.skep.admission.service.WorkHistory.hasTasks;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision.Cause;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Dependency.Condition;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Stack;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.state.ClusterState;
import dev.skep.controllers.slots.CompletedRuns;
import java.util.List;
import java.util.Optional;

/**
 * Keeps a return to an earlier release from repeating one-time work, such as a migration, whose
 * effects no revision holds. The service keeps its current spec if that has succeeded. Otherwise it
 * gets the earlier spec with no tasks, which satisfies the services that await it.
 */
public final class CompletedWork {
  private CompletedWork() {}

  /**
   * Returns the specs of a stack without the work that they would repeat. An apply is a return too,
   * as after a reverted commit, if it has work that a later release has replaced.
   */
  public static List<ServiceSpec> skip(
      ClusterState state, TransactionBuilder tx, List<ServiceSpec> specs) {
    return specs.stream()
        .map(spec ->
            isOneTime(state, spec, specs) && isRepeated(state, tx, spec)
                ? withoutRun(state, tx, spec)
                : spec)
        .toList();
  }

  /** Returns a spec with the tasks that {@link #skip} has taken from it, for a new release. */
  public static ServiceSpec resume(ClusterState state, ServiceSpec spec) {
    return hasTasks(spec) || !isOneTime(state, spec, List.of())
        ? spec
        : WorkHistory.of(state, spec)
            .lastBefore(_ -> true)
            .map(earlier -> spec.withMode(earlier.mode()))
            .orElse(spec);
  }

  /** Rejects the rollback of a single service if it would start one-time work. */
  static void checkRollback(ClusterState state, Service service, ServiceSpec previous) {
    if (startsRun(state, previous) && CompletedRuns.isOneTime(state, service, previous)) {
      throw Rejection.failedPrecondition(
          "a rollback of service %s would run its earlier one-time task again"
              .formatted(previous.name()),
          "Apply a fix, or use 'skep stack rollback', which skips completed tasks. To run it anyway, set the earlier values with 'skep service update'.");
    }
  }

  private static boolean isOneTime(ClusterState state, ServiceSpec spec, List<ServiceSpec> stack) {
    if (spec.isTriggeredJob() || spec.restart().condition() == RestartPolicy.Condition.ANY) {
      return false;
    }
    return spec.isJob()
        || stack.stream()
            .flatMap(other -> other.dependencies().stream())
            .filter(it -> it.condition() == Condition.SERVICE_COMPLETED_SUCCESSFULLY)
            .anyMatch(it -> it.service().equals(spec.name()))
        || state
            .serviceByName(spec.name())
            .filter(service -> CompletedRuns.isOneTime(state, service, spec))
            .isPresent();
  }

  private static boolean startsRun(ClusterState state, ServiceSpec spec) {
    return hasTasks(spec)
        && live(state, spec).filter(it -> hasTasks(it) && it.hasSameTaskConfig(spec)).isEmpty();
  }

  private static boolean isRepeated(ClusterState state, TransactionBuilder tx, ServiceSpec spec) {
    if (!startsRun(state, spec)) {
      return false;
    }
    WorkHistory history = WorkHistory.of(state, spec);
    // The restore of a removed stack has the same cause, and starts all of its services.
    if (Cause.isStackRollback(tx.cause())
        && state.activeStackNames().contains(Stack.nameIn(spec.labels()))) {
      return history.hasCompleted() || succeeded(state, spec).filter(history::precedes).isPresent();
    }
    return live(state, spec).isPresent() && history.hasCompleted() && history.hasLaterRelease();
  }

  private static ServiceSpec withoutRun(
      ClusterState state, TransactionBuilder tx, ServiceSpec spec) {
    Optional<ServiceSpec> kept =
        succeeded(state, spec).or(() -> live(state, spec).filter(_ -> unscaled(spec).isEmpty()));
    Optional<ServiceSpec> result =
        kept.map(it -> it.withStackDependencies(spec.stackDependencies())).or(() -> unscaled(spec));
    String message =
        kept.isPresent()
            ? "service %1$s keeps its current definition, so that its earlier task does not run again; to run that task, use 'skep service rm %1$s' and apply the earlier files"
            : "service %1$s is scaled to zero, so that its earlier task does not run again; to run that task, use 'skep service scale %1$s=1'";
    result.ifPresent(_ ->
        tx.warn(
            new AdmissionWarning(ChangeRisk.JOB_AFFECTED, message.formatted(spec.name()), false)));
    return result.orElse(spec);
  }

  /** Returns a spec without tasks, or empty if its mode is global. */
  private static Optional<ServiceSpec> unscaled(ServiceSpec spec) {
    return switch (spec.mode()) {
      case Mode.Replicated _ -> Optional.of(spec.withMode(new Mode.Replicated(0)));
      case Mode.ReplicatedJob job ->
          Optional.of(spec.withMode(new Mode.ReplicatedJob(job.maxConcurrent(), 0)));
      case Mode.Global _, Mode.GlobalJob _ -> Optional.empty();
    };
  }

  /** Returns the current spec of a service if one of its tasks has succeeded. */
  private static Optional<ServiceSpec> succeeded(ClusterState state, ServiceSpec spec) {
    return live(state, spec)
        .filter(it ->
            CompletedRuns.hasSucceeded(state, state.serviceByName(it.name()).orElseThrow(), it));
  }

  private static Optional<ServiceSpec> live(ClusterState state, ServiceSpec spec) {
    return state.serviceByName(spec.name()).flatMap(service -> state.spec(service.id()));
  }
}

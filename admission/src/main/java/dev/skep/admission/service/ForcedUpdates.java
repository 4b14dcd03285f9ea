package dev.skep.admission.service;

import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.admission.diff.FieldDiff;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Dependency;
import dev.skep.api.model.Stack;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.state.ClusterState;
import dev.skep.controllers.slots.CompletedRuns;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Maintains the force-update counter of each service. Incrementing the counter replaces the
 * service's tasks even if nothing else changed. Stack files do not contain the counter, so applying
 * them preserves its current value.
 *
 * <p>The counter is incremented if a service sets {@code depends_on.*.restart} and a user replaces
 * the tasks of that dependency. As in Compose, automatic replacements, for example after a failure,
 * do not restart dependent services. Neither does a change to the placement constraints alone.
 */
public final class ForcedUpdates {
  private ForcedUpdates() {}

  /** Returns the desired service specs with their force-update counters set. */
  public static List<ServiceSpec> withCounters(ClusterState state, List<ServiceSpec> desired) {
    List<ServiceSpec> preserved =
        desired.stream().map(spec -> withCurrentCounter(state, spec)).toList();
    Set<String> replaced =
        preserved.stream()
            .filter(spec ->
                live(state, spec)
                    .filter(live -> !live.hasSameTaskConfigExceptConstraints(spec))
                    .isPresent())
            .map(ServiceSpec::name)
            .collect(Collectors.toSet());
    return preserved.stream()
        .map(spec ->
            needsRestart(spec, replaced) && live(state, spec).isPresent()
                ? incrementCounter(spec, 1)
                : spec)
        .toList();
  }

  /**
   * Restarts the dependents of a service whose tasks are being replaced, if they set {@code
   * depends_on.*.restart}. A dependent in another stack refers to an earlier service with the same
   * name, and is not restarted. A rollback repeats no one-time work.
   */
  static void restartDependents(ClusterState state, TransactionBuilder tx, Service replaced) {
    String name = replaced.meta().name();
    String stack = Stack.nameIn(replaced.meta().labels());
    state
        .dependents(name)
        .filter(service -> !service.isRemoving() && !service.id().equals(replaced.id()))
        .filter(service -> stack.equals(Stack.nameIn(service.meta().labels())))
        .filter(service ->
            !ServiceRevision.Cause.isManualRollback(tx.cause())
                || !CompletedRuns.isOneTime(state, service, state.spec(service.id()).orElseThrow()))
        .sorted(Comparator.comparing(Service::id))
        .forEach(service -> {
          ServiceSpec spec = state.spec(service.id()).orElseThrow();
          if (needsRestart(spec, Set.of(name))) {
            ServiceSpec next = incrementCounter(spec, 1);
            ServiceWriter.revise(
                state, tx, service, next, FieldDiff.changed(state, service, next, null));
            tx.event(
                service,
                EventReason.SERVICE_RESTARTED,
                "restarting because its dependency " + name + " was updated");
          }
        });
  }

  private static ServiceSpec withCurrentCounter(ClusterState state, ServiceSpec spec) {
    long liveCounter = live(state, spec).map(live -> live.task().forceUpdate()).orElse(0L);
    return incrementCounter(spec, Math.max(0, liveCounter - spec.task().forceUpdate()));
  }

  /**
   * Returns whether a service must be restarted because of a dependency. A service whose tasks are
   * already being replaced is not restarted again.
   */
  private static boolean needsRestart(ServiceSpec spec, Set<String> replaced) {
    return !replaced.contains(spec.name())
        && spec.dependencies().stream()
            .filter(Dependency::restart)
            .anyMatch(dependency -> replaced.contains(dependency.service()));
  }

  private static Optional<ServiceSpec> live(ClusterState state, ServiceSpec spec) {
    return state.serviceByName(spec.name()).flatMap(service -> state.spec(service.id()));
  }

  private static ServiceSpec incrementCounter(ServiceSpec spec, long increment) {
    TaskSpec task = spec.task();
    return increment == 0
        ? spec
        : spec.withTask(task.withForceUpdate(task.forceUpdate() + increment));
  }
}

package dev.skep.admission.stack;

import static dev.skep.admission.decision.RejectedException.attributeTo;

import dev.skep.admission.decision.ObjectChange;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.admission.diff.FieldChange;
import dev.skep.admission.diff.FieldDiff;
import dev.skep.admission.diff.Removals;
import dev.skep.admission.service.CompletedWork;
import dev.skep.admission.service.ForcedUpdates;
import dev.skep.admission.service.ServiceAdmission;
import dev.skep.admission.service.ServiceWriter;
import dev.skep.api.Id;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.controllers.health.ClusterHealth;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Creates, updates and removes the services of a stack to match the desired specs. */
final class StackServices {
  private final ClusterState state;
  private final TransactionBuilder tx;
  private final String stack;
  private final Map<String, Id> applied;
  private final boolean prune;
  private final boolean retry;
  private final Map<String, Id> revisions = new LinkedHashMap<>();

  /**
   * Creates an instance for one stack.
   *
   * @param applied the revision IDs of the last apply, by service name
   * @param prune whether to remove services that are no longer in the files
   * @param retry whether to retry the rollouts that have stopped
   */
  StackServices(
      ClusterState state,
      TransactionBuilder tx,
      String stack,
      Map<String, Id> applied,
      boolean prune,
      boolean retry) {
    this.state = state;
    this.tx = tx;
    this.stack = stack;
    this.applied = applied;
    this.prune = prune;
    this.retry = retry;
  }

  /** Returns the resulting revision ID of each service, by service name. */
  Map<String, Id> revisions() {
    return revisions;
  }

  /** Returns the services that have the stack's label and are not being removed. */
  static List<Service> of(ClusterState state, String stack) {
    return state
        .activeServices()
        .filter(service -> stack.equals(service.meta().labels().get(Stack.NAMESPACE_LABEL)))
        .sorted(Comparator.comparing(service -> service.meta().name()))
        .toList();
  }

  /** Creates, updates and removes services to match the given specs. */
  void apply(List<ServiceSpec> specs) {
    List<ServiceSpec> requested =
        ForcedUpdates.withCounters(
            state, specs.stream().map(this::keepAutoscaledReplicas).toList());
    List<ServiceSpec> desired = CompletedWork.skip(state, tx, requested);
    Set<String> names = desired.stream().map(ServiceSpec::name).collect(Collectors.toSet());
    List<Service> obsolete =
        of(state, stack).stream()
            .filter(service -> !names.contains(service.meta().name()))
            .toList();
    desired.forEach(spec -> attributeTo(Kind.SERVICE, spec.name(), () -> check(spec)));
    List<String> dependencies =
        desired.stream().findFirst().map(ServiceSpec::stackDependencies).orElse(List.of());
    obsolete.forEach(prune ? this::remove : service -> keep(service, dependencies));
    // Work that stays in place of the requested work must not be retried either.
    for (int i = 0; i < desired.size(); i++) {
      apply(desired.get(i), retry && desired.get(i).equals(requested.get(i)));
    }
  }

  /** The file's number of replicas is only the initial value of an autoscaled service. */
  private ServiceSpec keepAutoscaledReplicas(ServiceSpec spec) {
    return spec.keepAutoscaledReplicas(
        state.serviceByName(spec.name()).flatMap(live -> state.spec(live.id())).orElse(spec));
  }

  /**
   * Returns the revision to record for an unchanged service. It stays the same after autoscaling,
   * so that the stack gets no new revision and keeps its rollback target.
   */
  private Id unchangedRevision(Service service, ServiceSpec live) {
    return Optional.ofNullable(applied.get(live.name()))
        .flatMap(state::serviceRevision)
        .filter(last -> last.service().equals(service.id()))
        .filter(last -> ServiceWriter.isAutoscaledCountChange(last.spec(), live))
        .map(ServiceRevision::id)
        .orElse(service.revision());
  }

  private void remove(Service service) {
    tx.remove(service, service.markRemoving());
    tx.reportRemovals(Removals.ofService(state, state.spec(service.id()).orElseThrow()));
  }

  /** The dependencies belong to the stack, so a service that has left its files still gets them. */
  private void keep(Service service, List<String> dependencies) {
    ServiceSpec live = state.spec(service.id()).orElseThrow();
    if (!live.stackDependencies().equals(dependencies)) {
      ServiceSpec next = live.withStackDependencies(dependencies);
      List<FieldChange> fields = FieldDiff.changed(state, service, next, null);
      revisions.put(live.name(), ServiceWriter.revise(state, tx, service, next, fields).id());
      return;
    }
    tx.reportChange(service, ObjectChange.Action.KEPT);
    revisions.put(service.meta().name(), service.revision());
  }

  private void check(ServiceSpec desired) {
    Optional<Service> existing = state.serviceByName(desired.name());
    if (existing.isPresent()) {
      if (!stack.equals(existing.get().meta().labels().get(Stack.NAMESPACE_LABEL))) {
        throw ServiceAdmission.alreadyExists(desired.name());
      }
      ServiceAdmission.checkMode(state.spec(existing.get().id()).orElseThrow(), desired);
    }
  }

  private void apply(ServiceSpec spec, boolean retries) {
    Optional<Service> existing = state.serviceByName(spec.name());
    if (existing.isEmpty()) {
      revisions.put(
          spec.name(), ServiceWriter.create(state, tx, spec, FieldDiff.created(spec)).id());
      return;
    }
    Service service = existing.get();
    ServiceSpec live = state.spec(service.id()).orElseThrow();
    ServiceSpec next = retries ? withRestartIfFailed(service, live, spec) : spec;
    boolean resume = retries && service.hasPausedUpdate() && next.hasSameTaskConfig(live);
    if (live.equals(next) && !resume) {
      tx.keepUnchanged(service);
      revisions.put(spec.name(), unchangedRevision(service, live));
      return;
    }
    List<FieldChange> fields = FieldDiff.changed(state, service, next, applied.get(spec.name()));
    revisions.put(spec.name(), ServiceWriter.revise(state, tx, service, next, fields, resume).id());
    if (resume) {
      tx.event(service, EventReason.UPDATE_RESUMED, "update resumed");
    }
  }

  /** Forces an update of a job or service whose restart policy allows no further attempts. */
  private ServiceSpec withRestartIfFailed(Service service, ServiceSpec live, ServiceSpec spec) {
    return spec.hasSameTaskConfig(live)
            && new ClusterHealth(state, tx.request().receivedAt()).hasExhaustedRestarts(service)
        ? spec.withTask(spec.task().withForceUpdate(spec.task().forceUpdate() + 1))
        : spec;
  }
}

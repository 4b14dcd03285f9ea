package dev.skep.controllers.slots;

import dev.skep.api.model.GitSource;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Dependency;
import dev.skep.api.model.ServiceSpec.Dependency.Condition;
import dev.skep.api.model.Stack;
import dev.skep.api.model.StackDependency;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.OneTimeWork;
import dev.skep.controllers.slots.DependencyGate.Unmet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Evaluates one item of a stack's {@code x-skep.depends_on}. Each service that it selects must have
 * finished rolling out the spec in its files.
 */
final class StackCondition {
  private StackCondition() {}

  /** Returns the selected services that are not ready. The runs of triggered jobs do not count. */
  static Stream<Unmet> unmet(
      ClusterState state, ServiceSpec dependent, StackDependency dependency) {
    List<Service> services = state.servicesOf(dependency);
    if (services.isEmpty()) {
      return Stream.of(
          new Unmet(
              "",
              dependency.service().isEmpty()
                  ? ReasonCode.DEPENDENCY_STACK_MISSING.of(dependency.stack())
                  : ReasonCode.DEPENDENCY_MISSING.of(dependency.serviceName())));
    }
    Stream<Unmet> behind =
        sourcesOf(state, Stack.nameIn(dependent.labels()))
            .flatMap(own ->
                sourcesOf(state, dependency.stack())
                    .flatMap(other -> findLag(own, other, services.getFirst()).stream()));
    return Stream.concat(
        behind,
        services.stream()
            .filter(service -> !state.spec(service.id()).orElseThrow().isTriggeredJob())
            .flatMap(service ->
                describeIfUnmet(state, service, dependency.stack()).stream()
                    .map(reason -> new Unmet(service.meta().name(), reason))));
  }

  private static Stream<GitSource> sourcesOf(ClusterState state, String stack) {
    return state.stackByName(stack).flatMap(state::gitSourceOf).stream();
  }

  /**
   * Sources that follow the same ref poll at different times. The dependency's source must have
   * applied the dependent's commit, or one that the dependent's source has seen since.
   */
  private static Optional<Unmet> findLag(GitSource own, GitSource other, Service dependency) {
    Set<String> applied =
        other.syncs().stream()
            .filter(sync -> sync.outcome().isApplied())
            .map(sync -> sync.commit().id())
            .collect(Collectors.toSet());
    boolean stuck =
        other.error() != null || other.latest().filter(it -> !it.outcome().isApplied()).isPresent();
    return own.lastApplied()
        .filter(_ ->
            own.spec().url().equals(other.spec().url())
                && own.spec().ref().equals(other.spec().ref()))
        .filter(last ->
            own.syncs().stream()
                .noneMatch(
                    it -> it.number() >= last.number() && applied.contains(it.commit().id())))
        .map(last ->
            new Unmet(
                stuck ? "" : dependency.meta().name(),
                ReasonCode.DEPENDENCY_SOURCE_BEHIND.of(
                    other.meta().name(), last.commit().shortId())));
  }

  private static Optional<Reason> describeIfUnmet(
      ClusterState state, Service service, String stack) {
    String name = service.meta().name();
    if (StackHistory.isRolledBack(state, service)) {
      return Optional.of(ReasonCode.DEPENDENCY_STACK_ROLLED_BACK.of(name, stack));
    }
    Condition condition =
        runsToCompletion(state, service)
            ? Condition.SERVICE_COMPLETED_SUCCESSFULLY
            : Condition.SERVICE_HEALTHY;
    return DependencyCondition.describeIfUnmet(
            state, new Dependency(name, condition, true, false), false)
        .or(() ->
            Optional.ofNullable(service.update())
                .filter(update -> !update.isCompleted())
                .map(update ->
                    ReasonCode.DEPENDENCY_UPDATING
                        .of(name)
                        .causedBy(update.isPaused() ? List.of(update.reason()) : List.of())));
  }

  /** Includes a service that nothing awaits, once it has completed and is not restarted. */
  private static boolean runsToCompletion(ClusterState state, Service service) {
    return OneTimeWork.isPerformedBy(state, service.id())
        || (state.spec(service.id()).orElseThrow().restart().condition()
                != TaskSpec.RestartPolicy.Condition.ANY
            && state.tasksOfService(service.id()).noneMatch(Task::shouldRun)
            && state.tasksOfService(service.id()).anyMatch(Task::hasCompleted));
  }
}

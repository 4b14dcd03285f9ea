package dev.skep.controllers.slots;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ReasonCode.Category;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec.Dependency.Condition;
import dev.skep.api.model.StandbySpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Brings dependencies up before their dependents after a drain, a shutdown, a failover or a cold
 * start. Unlike the {@link DependencyGate}, it waits only for a dependency that is on its way, and
 * only for a limited time, because the dependent may be useful without it.
 */
public final class StartOrder {
  /** How long a dependency is awaited after its last progress. */
  public static final Duration TIMEOUT = Duration.ofMinutes(2);

  private StartOrder() {}

  /** A wait for the dependency with the given name. */
  public record Wait(String service, Instant until) {
    /** Returns the wait reason of the dependent's task. */
    public Reason reason() {
      return ReasonCode.DEPENDENCY_RETURNING.of(service, until.truncatedTo(ChronoUnit.SECONDS));
    }
  }

  /**
   * Returns the waits for a service's dependencies, some of which may have timed out.
   *
   * @param since when the dependent's task began to wait
   */
  public static List<Wait> awaitedBy(ClusterState state, Service service, Instant since) {
    return predecessorsOf(state, service)
        .flatMap(dependency -> waitFor(state, service, dependency, since).stream())
        .toList();
  }

  /**
   * Returns the dependencies that start before a service. The members of a cycle or of one
   * disruption group may need each other, so they have no order.
   */
  public static Stream<Service> predecessorsOf(ClusterState state, Service service) {
    return dependenciesOf(state, service)
        .filter(it -> !state.spec(it.id()).orElseThrow().isJob())
        .filter(it -> DisruptionBudget.servicesSharing(state, service).noneMatch(it::equals))
        .filter(it -> !dependsOn(state, it, service.id(), new HashSet<>()));
  }

  private static Stream<Service> dependenciesOf(ClusterState state, Service service) {
    return state.dependenciesOf(state.spec(service.id()).orElseThrow());
  }

  private static boolean dependsOn(ClusterState state, Service service, Id other, Set<Id> visited) {
    return service.id().equals(other)
        || (visited.add(service.id())
            && dependenciesOf(state, service).anyMatch(it -> dependsOn(state, it, other, visited)));
  }

  private static Optional<Wait> waitFor(
      ClusterState state, Service service, Service dependency, Instant since) {
    String name = dependency.meta().name();
    boolean onlyStarted =
        state.spec(service.id()).orElseThrow().dependencies().stream()
            .anyMatch(
                it -> it.service().equals(name) && it.condition() == Condition.SERVICE_STARTED);
    List<PlacedTask> tasks =
        state
            .tasksOfService(dependency.id())
            .filter(Task::shouldRun)
            .map(task -> PlacedTask.of(task, state))
            .toList();
    return tasks.stream().anyMatch(placed -> isUp(placed, onlyStarted))
        ? Optional.empty()
        : tasks.stream()
            .flatMap(placed -> lastProgress(state, placed).stream())
            .max(Comparator.naturalOrder())
            .map(time -> new Wait(name, Collections.max(List.of(time, since)).plus(TIMEOUT)));
  }

  private static boolean isUp(PlacedTask placed, boolean onlyStarted) {
    return !placed.needsReplacement()
        && placed.node().filter(node -> node.status().state() == Node.State.READY).isPresent()
        && (onlyStarted
            ? DependencyCondition.hasStarted(placed.task())
            : placed.task().isServing());
  }

  /** Returns when a task last came closer to running, or empty if it is failing or stuck. */
  private static Optional<Instant> lastProgress(ClusterState state, PlacedTask placed) {
    Task task = placed.task();
    @Nullable StandbySpec standby = state.spec(task.service()).orElseThrow().standby();
    boolean failsOver = standby != null && standby.failover() == StandbySpec.Failover.AUTOMATIC;
    boolean isStuck =
        placed.waitsForVolumeNode()
            || state
                .waitReason(task.id())
                .filter(
                    it -> it.is(Category.VOLUME_UNAVAILABLE) || it.is(ReasonCode.NO_SUITABLE_NODE))
                .filter(it -> !it.has(ReasonCode.NODE_CONNECTING))
                .isPresent();
    if ((isStuck && !failsOver)
        || task.precedingFailures() > 0
        || RestartRule.terminatedOnItsOwn(task)) {
      return Optional.empty();
    }
    return Stream.of(
            Optional.of(task.status().at()), placed.node().map(node -> node.status().downSince()))
        .flatMap(Optional::stream)
        .max(Comparator.naturalOrder());
  }
}

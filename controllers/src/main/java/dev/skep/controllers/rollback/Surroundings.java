package dev.skep.controllers.rollback;

import dev.skep.api.model.HealthReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.NodeNetworkStatus.Condition;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.controllers.health.RegressionCheck;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The nodes and services whose failure can make the tasks of a good release fail.
 *
 * @param neighbors the service's dependencies, and the services on its networks that may be ones
 * @param releasedAt the start of the release's update
 */
record Surroundings(
    ClusterHealth health, Service service, List<Service> neighbors, Instant releasedAt) {

  /** Time that the managers need, beyond the missed heartbeats, to notice that a node is down. */
  private static final Duration DETECTION_MARGIN = Duration.ofSeconds(10);

  static Surroundings of(ClusterHealth health, Service service, Instant releasedAt) {
    ClusterState state = health.state();
    ServiceSpec spec = state.spec(service.id()).orElseThrow();
    List<Service> dependents = state.allDependents(service);
    // A dependent, and a service with the same image, can be victims of the release.
    Stream<Service> undeclared =
        state
            .activeServices()
            .filter(other -> !dependents.contains(other))
            .filter(other -> {
              ServiceSpec its = state.spec(other.id()).orElseThrow();
              return RegressionCheck.shareNetwork(spec, its) && !its.image().equals(spec.image());
            })
            .filter(other -> !wasOutOfServiceBefore(health.ofTasks(other), releasedAt));
    return new Surroundings(
        health,
        service,
        Stream.concat(state.dependenciesOf(spec), undeclared)
            .filter(other -> !state.spec(other.id()).orElseThrow().isJob())
            .toList(),
        releasedAt);
  }

  private static boolean wasOutOfServiceBefore(HealthView condition, Instant time) {
    return condition.since().isBefore(time)
        && (condition.is(HealthView.DEGRADED) || condition.is(HealthReason.SCALED_TO_ZERO));
  }

  /** Returns since when everything has been working, or empty if something is not. */
  Optional<Instant> calmSince() {
    List<HealthView> conditions = neighbors.stream().map(health::ofTasks).toList();
    return conditions.stream().allMatch(Surroundings::isWorking) && nodesAreWorking()
        ? Stream.concat(Stream.of(releasedAt), conditions.stream().map(HealthView::since))
            .max(Comparator.naturalOrder())
        : Optional.empty();
  }

  private static boolean isWorking(HealthView condition) {
    return condition.is(HealthReason.ROLLED_BACK)
        || (condition.is(HealthView.HEALTHY) && !condition.is(HealthReason.SCALED_TO_ZERO));
  }

  private boolean nodesAreWorking() {
    return Stream.concat(Stream.of(service), neighbors.stream())
        .flatMap(it -> health.state().tasksOfService(it.id()))
        .filter(task -> task.shouldRun() && !health.state().awaitsNode(task))
        .flatMap(task -> Optional.ofNullable(task.node()).flatMap(health.state()::node).stream())
        .allMatch(node ->
            node.status().state() == Node.State.READY
                && node.status().departure() == null
                && !node.hasDiskPressure()
                && node.networkConditions().stream()
                    .allMatch(it -> it.type() == Condition.Type.ENGINE_SETTING));
  }

  /** Returns how long a failure of a node or a neighbor can remain unnoticed. */
  Duration detectionTime() {
    ClusterState state = health.state();
    List<ServiceSpec> own = state.spec(service.id()).stream().toList();
    return Stream.concat(
            Stream.of(state.settings().lease().plus(DETECTION_MARGIN)),
            neighbors.stream()
                .flatMap(it -> state.spec(it.id()).stream())
                .map(spec -> RegressionCheck.monitorPeriod(spec, own)))
        .max(Comparator.naturalOrder())
        .orElseThrow();
  }
}

package dev.skep.controllers.health;

import static dev.skep.api.model.RolloutOutcome.FAILED;
import static dev.skep.api.model.RolloutOutcome.PROGRESSING;

import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.HealthReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.ReadinessCheck;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.controllers.placement.NodeEligibility;
import dev.skep.controllers.slots.RestartRule;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Determines whether a rollout broke services that were healthy. These failures are not attributed
 * to the rollout:
 *
 * <ul>
 *   <li>Crashes that end when the rollout does, because a dependency was only restarting.
 *   <li>Failures while the service, or one on its networks, has not recovered from a node failure.
 *   <li>Failures of a service that a user has changed since.
 * </ul>
 */
public final class RegressionCheck {

  /** The reasons of degraded services that a change to another object can cause. */
  private static final Set<HealthReason> REGRESSIONS =
      Set.of(
          HealthReason.CRASH_LOOP,
          HealthReason.TASK_FAILED,
          HealthReason.TASK_REJECTED,
          HealthReason.UNSCHEDULABLE,
          HealthReason.DEPENDENCY_FAILED);

  /** The Docker Engine's defaults for a health check. */
  private static final Duration DEFAULT_CHECK_INTERVAL = Duration.ofSeconds(30);

  private static final int DEFAULT_CHECK_RETRIES = 3;

  private final ClusterHealth health;
  private final ClusterState state;
  private final Instant appliedAt;
  private final Instant rolledOutAt;
  private final boolean overdue;
  private @Nullable List<Service> displaced;

  private enum Verdict {
    BROKEN,
    UNDECIDED,
    UNRELATED
  }

  /**
   * Creates a check.
   *
   * @param appliedAt the time at which the services were healthy
   * @param rolledOutAt the time since which the changed services are healthy
   * @param timeout the time after the rollout at which the check stops waiting
   */
  RegressionCheck(ClusterHealth health, Instant appliedAt, Instant rolledOutAt, Duration timeout) {
    this.health = health;
    this.state = health.state();
    this.appliedAt = appliedAt;
    this.rolledOutAt = rolledOutAt;
    this.overdue = !health.now().isBefore(rolledOutAt.plus(timeout));
  }

  /**
   * Returns how long a service must be monitored to notice that a rollout broke it, which is at
   * most {@link ClusterHealth#MAX_SETTLE_TIME}. This is the monitor period of its update policy. If
   * it shares a network with a changed service, the time that its health or readiness check needs
   * to fail is added.
   *
   * @param changed the previous specs of the services that the rollout changes or removes
   */
  public static Duration monitorPeriod(ServiceSpec spec, List<ServiceSpec> changed) {
    Duration max = ClusterHealth.MAX_SETTLE_TIME;
    Duration period = spec.update().monitor();
    ContainerSpec.@Nullable HealthCheck check = spec.task().container().healthCheck();
    if (check != null
        && !check.test().equals(List.of("NONE"))
        && changed.stream().anyMatch(other -> shareNetwork(spec, other))) {
      Duration interval =
          Optional.ofNullable(check.interval())
              .filter(Duration::isPositive)
              .orElse(DEFAULT_CHECK_INTERVAL);
      int retries = check.retries() > 0 ? check.retries() : DEFAULT_CHECK_RETRIES;
      period = period.plus(Collections.min(List.of(interval, max)).multipliedBy(retries));
    }
    @Nullable ReadinessCheck readiness = spec.task().container().readiness();
    if (readiness != null && changed.stream().anyMatch(other -> shareNetwork(spec, other))) {
      Duration detection = readiness.interval().multipliedBy(readiness.retries());
      period = Collections.max(List.of(period, spec.update().monitor().plus(detection)));
    }
    return Collections.min(List.of(period, max));
  }

  /** Returns whether the tasks of two specs are attached to a common network. */
  public static boolean shareNetwork(ServiceSpec one, ServiceSpec other) {
    return one.task().networks().stream()
        .anyMatch(own ->
            other.task().networks().stream().anyMatch(it -> it.network().equals(own.network())));
  }

  /** Returns the time since which the healthy services are so, but at least {@code earliest}. */
  static Instant healthySince(List<AppliedService> services, Instant earliest) {
    return latest(services.stream().map(AppliedService::condition), earliest);
  }

  private static Instant latest(Stream<HealthView> conditions, Instant earliest) {
    return conditions
        .filter(condition -> condition.is(HealthView.HEALTHY))
        .map(HealthView::since)
        .filter(earliest::isBefore)
        .max(Comparator.naturalOrder())
        .orElse(earliest);
  }

  /**
   * Returns {@code FAILED} if a service broke, and {@code CONVERGED} once none has for a period. A
   * service that restarts begins the period again.
   */
  RolloutProgress of(List<AppliedService> healthyBefore, Duration period) {
    List<AppliedService> services =
        healthyBefore.stream()
            .filter(it -> !it.applied().spec().isJob() && !it.isOverridden())
            .toList();
    Instant settledAt = healthySince(services, rolledOutAt);
    // A service that a backup has stopped, for example, makes its clients crash.
    boolean settling =
        services.stream()
            .map(AppliedService::condition)
            .anyMatch(it -> it.is(HealthView.PROGRESSING) && !it.is(HealthReason.RESTARTING));
    List<AppliedService> broken = new ArrayList<>();
    List<AppliedService> undecided = new ArrayList<>();
    for (AppliedService service : services) {
      if (!service.condition().is(HealthView.HEALTHY)) {
        switch (judge(service.service(), settledAt, settling)) {
          case BROKEN -> broken.add(service);
          case UNDECIDED -> undecided.add(service);
          case UNRELATED -> {}
        }
      }
    }
    if (!broken.isEmpty()) {
      return new RolloutProgress(
              FAILED,
              describe(broken.getFirst(), " is no longer healthy: "),
              broken.stream().map(service -> service.applied().id()).toList(),
              "")
          .because(broken.getFirst().service(), broken.getFirst().condition().reason());
    } else if (!undecided.isEmpty()) {
      return new RolloutProgress(PROGRESSING, describe(undecided.getFirst(), ": "));
    }
    Instant end = settledAt.plus(period);
    return overdue || !health.now().isBefore(end)
        ? RolloutProgress.DONE
        : new RolloutProgress(
            PROGRESSING,
            "verifying that the other services remain healthy until "
                + end.truncatedTo(ChronoUnit.SECONDS));
  }

  private static String describe(AppliedService service, String separator) {
    return "service " + service.service().meta().name() + separator + service.condition().message();
  }

  private Verdict judge(Service service, Instant settledAt, boolean settling) {
    HealthView condition = health.ofTasks(service);
    List<Service> neighbors = displacedNeighbors(service);
    List<Service> stranded = neighbors.stream().filter(this::isStranded).toList();
    if (!stranded.isEmpty()) {
      return overdue || stranded.stream().allMatch(it -> health.ofTasks(it).is(HealthView.DEGRADED))
          ? Verdict.UNRELATED
          : Verdict.UNDECIDED;
    } else if (condition.is(HealthReason.NOT_READY)) {
      // A task that needs a restarted service becomes ready again automatically.
      return overdue ? Verdict.BROKEN : Verdict.UNDECIDED;
    } else if (condition.is(HealthView.DEGRADED) && !condition.is(HealthReason.CRASH_LOOP)) {
      return condition.isAny(REGRESSIONS) ? Verdict.BROKEN : Verdict.UNRELATED;
    } else if (overdue) {
      return hasCrashedSince(service, appliedAt) ? Verdict.BROKEN : Verdict.UNRELATED;
    }
    return condition.is(HealthView.DEGRADED)
            && !settling
            && hasCrashedSince(service, latest(neighbors.stream().map(health::ofTasks), settledAt))
        ? Verdict.BROKEN
        : Verdict.UNDECIDED;
  }

  /**
   * Returns whether a node that is or was unavailable explains why a service is degraded, so that
   * the condition says nothing about its spec.
   */
  boolean isCausedByOutage(Service service) {
    return switch (health.ofTasks(service).knownReason()) {
      case VOLUME_UNAVAILABLE, NODE_UNAVAILABLE, UNSCHEDULABLE, UPDATE_BLOCKED, STALLED ->
          awaitsNode(service);
      case CRASH_LOOP, DEPENDENCY_FAILED -> {
        List<Service> neighbors = displacedNeighbors(service);
        Instant recoveredAt = latest(neighbors.stream().map(health::ofTasks), appliedAt);
        yield neighbors.stream().anyMatch(this::isStranded)
            || (recoveredAt.isAfter(appliedAt) && !hasCrashedSince(service, recoveredAt));
      }
      default -> false;
    };
  }

  /** Returns whether a service, or one on its networks, has not recovered from a node failure. */
  boolean hasStrandedNeighbor(Service service) {
    return displacedNeighbors(service).stream().anyMatch(this::isStranded);
  }

  /** Returns whether an unavailable node satisfies the constraints of a service. */
  private boolean awaitsNode(Service service) {
    return state
        .nodes()
        .filter(RegressionCheck::isUnavailable)
        .anyMatch(NodeEligibility.of(spec(service))::matches);
  }

  /** Returns the displaced services among a service and those that share a network with it. */
  private List<Service> displacedNeighbors(Service service) {
    return displaced().stream()
        .filter(it -> it.id().equals(service.id()) || shareNetwork(spec(it), spec(service)))
        .toList();
  }

  private ServiceSpec spec(Service service) {
    return state.spec(service.id()).orElseThrow();
  }

  private boolean hasCrashedSince(Service service, Instant time) {
    return state
        .tasksOfService(service.id())
        .anyMatch(
            task -> RestartRule.terminatedOnItsOwn(task) && !task.status().at().isBefore(time));
  }

  /** Returns the services that have had a task on a failed or drained node since the rollout. */
  private List<Service> displaced() {
    if (displaced == null) {
      displaced =
          state
              .nodes()
              .filter(node ->
                  isUnavailable(node)
                      || node.status().downTimes().stream().anyMatch(appliedAt::isBefore))
              .flatMap(node -> state.tasksOnNode(node.id()))
              .filter(task -> !state.awaitsNode(task))
              .filter(task -> task.shouldRun() || !task.meta().updatedAt().isBefore(appliedAt))
              .map(Task::service)
              .distinct()
              .flatMap(id -> state.service(id).stream())
              .filter(service -> !service.isRemoving() && !spec(service).isJob())
              .toList();
    }
    return displaced;
  }

  private static boolean isUnavailable(Node node) {
    return node.status().state() != Node.State.READY || node.isDrained();
  }

  /** A service that crashes on its new node has recovered from the loss of the old one. */
  private boolean isStranded(Service service) {
    HealthView condition = health.ofTasks(service);
    return (!condition.is(HealthView.HEALTHY) && !condition.is(HealthReason.CRASH_LOOP))
        || state
            .tasksOfService(service.id())
            .filter(task -> task.shouldRun() && !state.awaitsNode(task))
            .map(Task::node)
            .filter(Objects::nonNull)
            .flatMap(node -> state.node(node).stream())
            .anyMatch(RegressionCheck::isUnavailable);
  }
}

package dev.skep.controllers.alert;

import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.HealthReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.StackDependency;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.volume.BackupTargets;
import dev.skep.api.volume.Standbys;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.api.wire.rest.StatusView.Problem;
import dev.skep.controllers.health.RouteHealth;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/** Decides which problems an unavailable or drained node explains now. */
final class NodeOutage {
  private static final Set<HealthReason> NODE_REASONS =
      Set.of(
          HealthReason.DOWN,
          HealthReason.DISCONNECTED,
          HealthReason.FLAPPING,
          HealthReason.ROOT_ROTATION_BLOCKED);

  /** The reasons of a service whose task cannot be replaced on another node. */
  private static final Set<HealthReason> PLACEMENT_REASONS =
      Set.of(
          HealthReason.UNSCHEDULABLE,
          HealthReason.NODE_UNAVAILABLE,
          HealthReason.VOLUME_UNAVAILABLE,
          HealthReason.UPDATE_BLOCKED,
          HealthReason.STALLED,
          HealthReason.IMAGE_LOST,
          HealthReason.IMAGE_ERROR);

  /** The reasons of a service that cannot reach another one. */
  private static final Set<HealthReason> CLIENT_REASONS =
      Set.of(
          HealthReason.CRASH_LOOP,
          HealthReason.NOT_READY,
          HealthReason.REQUESTS_FAILING,
          HealthReason.DEPENDENCY_FAILED,
          HealthReason.STALLED,
          HealthReason.JOB_RUN_FAILED,
          HealthReason.JOB_RUN_TIMED_OUT);

  private final ProblemIndex problems;
  private final ClusterState state;
  private final Node node;

  /** The services that need the node. */
  private final Set<Id> blocked = new HashSet<>();

  /** The specs of the blocked services that have no running task. */
  private final List<ServiceSpec> stopped = new ArrayList<>();

  private NodeOutage(ProblemIndex problems, Node node) {
    this.problems = problems;
    this.state = problems.state();
    this.node = node;
    Stream<Service> pinned =
        state
            .volumes()
            .filter(volume -> node.id().equals(volume.node()))
            .flatMap(volume -> state.servicesMounting(volume.name()));
    Stream<Service> evicted =
        state
            .tasksOnNode(node.id())
            .map(Task::service)
            .distinct()
            .flatMap(id -> state.service(id).stream())
            .filter(this::isUnchanged);
    Stream.concat(
            pinned.filter(it -> !isRunning(it) || isUnplaced(it)), evicted.filter(this::isUnplaced))
        .filter(service -> !problems.of(ProblemIndex.key(service)).isEmpty())
        .forEach(service -> {
          if (blocked.add(service.id()) && !isRunning(service)) {
            state.spec(service.id()).ifPresent(stopped::add);
          }
        });
  }

  /**
   * Returns the current outages. Unplanned ones come first, so that maintenance delays none of
   * their effects.
   */
  static List<NodeOutage> all(ProblemIndex problems) {
    return problems.state().nodesById().stream()
        .filter(node -> isUnavailable(node) || node.isDrained())
        .map(node -> new NodeOutage(problems, node))
        .sorted(Comparator.comparing(NodeOutage::isPlanned))
        .toList();
  }

  private static boolean isUnavailable(Node node) {
    return node.status().isAbsent() || node.isAwaited() || node.status().heldUntil() != null;
  }

  Node node() {
    return node;
  }

  /**
   * Returns whether the node was drained or shut down, or is within the grace period of an
   * announced restart.
   */
  boolean isPlanned() {
    return node.isDrained()
        || (!node.isDown()
            && (node.status().departure() != null || node.restartAnnouncedAt() != null));
  }

  /** Returns whether the outage leaves a service without a running task. */
  boolean stopsService() {
    return stopped.stream().anyMatch(spec -> !spec.isJob());
  }

  boolean explains(Problem problem) {
    HealthView health = problem.health();
    return switch (problems.owner(problem).orElse(null)) {
      case Node other ->
          other.id().equals(node.id())
              && isUnavailable(node)
              && (health.isAny(NODE_REASONS) || health.is(HealthReason.MANAGER_UNREACHABLE));
      case Cluster _ ->
          health.is(HealthReason.QUORUM_AT_RISK) && node.manager() != null && isUnavailable(node);
      case Service service -> explains(service, problem);
      case Volume volume -> hasCopy(volume);
      case ScheduledBackup backup ->
          !health.is(HealthReason.SECRET_NOT_FOUND)
              && isUnavailable(node)
              && BackupTargets.of(state, backup.spec()).stream()
                  .flatMap(target -> BackupTargets.locate(state, target).stream())
                  .anyMatch(it -> it.id().equals(node.id()));
      // An address without a holder is a separate outage, which maintenance must not delay.
      case FloatingAddress address ->
          health.is(HealthReason.FAILOVER_UNAVAILABLE)
              && node.floatingAddress(address.id()).isPresent();
      case null, default -> false;
    };
  }

  private boolean explains(Service service, Problem problem) {
    HealthView health = problem.health();
    boolean failsRequests =
        health.is(HealthReason.SERVICE_UNAVAILABLE) || health.is(HealthReason.REQUESTS_FAILING);
    return blocked.contains(service.id())
        ? failsRequests || !problem.kind().equals(ProblemIndex.ROUTE)
        : (failsRequests || health.isAny(CLIENT_REASONS))
            && isUnchanged(service)
            && usesStoppedService(state.spec(service.id()).orElseThrow());
  }

  /**
   * After a failover, the former primary can be the only node that is suitable for the next
   * standby.
   */
  private boolean hasCopy(Volume volume) {
    Standby standby = Standbys.of(volume);
    return node.id().equals(volume.node())
        || standby.copies().anyMatch(copy -> copy.node().equals(node.id()))
        || (standby.latest() == null
            && volume.diverged().stream().anyMatch(copy -> copy.node().equals(node.id())));
  }

  private boolean usesStoppedService(ServiceSpec client) {
    return stopped.stream()
        .anyMatch(server ->
            client.dependencies().stream().anyMatch(it -> it.service().equals(server.name()))
                || StackDependency.of(client).anyMatch(it -> it.selects(server))
                || !Collections.disjoint(networks(client), networks(server)));
  }

  private static List<String> networks(ServiceSpec spec) {
    return spec.task().networks().stream().map(TaskSpec.NetworkAttachment::network).toList();
  }

  private boolean isUnplaced(Service service) {
    return problems.of(ProblemIndex.key(service)).stream()
        .anyMatch(it -> it.health().isAny(PLACEMENT_REASONS));
  }

  private boolean isRunning(Service service) {
    return RouteHealth.hasRunningTask(state, service);
  }

  /** A deployment during the outage is the more likely cause of a service's problem. */
  private boolean isUnchanged(Service service) {
    Instant start =
        Objects.requireNonNullElse(
            node.status().downSince(),
            isUnavailable(node) ? problems.now() : node.meta().updatedAt());
    return state
        .serviceRevision(service.revision())
        .filter(it -> !it.meta().createdAt().isAfter(start))
        .isPresent();
  }
}

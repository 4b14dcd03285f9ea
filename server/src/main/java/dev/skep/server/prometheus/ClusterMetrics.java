package dev.skep.server.prometheus;

import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.HealthReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Service;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.AddressReports;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.ManagerAlarm;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.api.wire.rest.RouteView;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.controllers.health.TaskCounts;
import dev.skep.server.metrics.GaugeBuilder;
import dev.skep.server.ops.view.NodeViews;
import dev.skep.server.ops.view.ObjectViews;
import dev.skep.server.ops.view.ServiceViews;
import dev.skep.server.ops.view.StackViews;
import dev.skep.server.ops.view.StandbyViews;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Derives metrics for dashboards and alerts from the cluster state. It has no side effects. */
final class ClusterMetrics {
  /**
   * Maximum number of exported services, selected in name order. At five series per service, this
   * amounts to about 650 KB per scrape.
   */
  static final int MAX_SERVICES = 2_000;

  private static final String[] SERVICE_LABELS = {"stack", "service", "mode"};

  private final GaugeBuilder desired =
      new GaugeBuilder(
          "skep_service_replicas_desired",
          "Desired number of tasks of the service.",
          SERVICE_LABELS);
  private final GaugeBuilder running =
      new GaugeBuilder(
          "skep_service_replicas_running",
          "Number of running tasks of the service, excluding tasks on nodes that are down.",
          SERVICE_LABELS);
  private final GaugeBuilder updating =
      new GaugeBuilder(
          "skep_service_update_in_progress",
          "Whether an update or rollback of the service is in progress (1) or not (0).",
          SERVICE_LABELS);
  private final GaugeBuilder paused =
      new GaugeBuilder(
          "skep_service_update_paused",
          "Whether an update or rollback of the service is paused because of failures (1) or not"
              + " (0).",
          SERVICE_LABELS);

  private final GaugeBuilder serviceHealth =
      healthGauge("service", "stack", "service", "state", "reason");

  private ClusterMetrics() {}

  private static GaugeBuilder healthGauge(String kind, String... labels) {
    return new GaugeBuilder(
        "skep_" + kind + "_health",
        "A metric with a constant value of 1, labeled with the " + kind + "'s health condition.",
        labels);
  }

  /** Returns all metrics for a cluster state. */
  static List<GaugeSnapshot> of(ClusterHealth health, List<ManagerAlarm> alarms) {
    ClusterState state = health.state();
    return Stream.concat(
            Stream.of(
                nodes(state),
                nodeHealth(health, alarms),
                stackHealth(health),
                networkConditions(state.nodesById()),
                GaugeBuilder.single(
                    "skep_stacks", "Number of stacks in the cluster.", state.count(Kind.STACK)),
                GaugeBuilder.single(
                    "skep_services",
                    "Number of services in the cluster.",
                    state.count(Kind.SERVICE)),
                GaugeBuilder.single(
                    "skep_tasks_unassigned",
                    "Number of tasks waiting to be assigned to a node.",
                    state.unassignedTasks().count())),
            Stream.of(
                    new ClusterMetrics().services(health),
                    gitSources(health),
                    backups(health),
                    floatingAddresses(health),
                    standbys(health))
                .flatMap(gauges -> gauges))
        .toList();
  }

  private static Stream<GaugeSnapshot> gitSources(ClusterHealth health) {
    GaugeBuilder conditions = healthGauge("gitsource", "source", "state", "reason");
    GaugeBuilder commits =
        new GaugeBuilder(
            "skep_gitsource_commit_info",
            "A metric with a constant value of 1, labeled with the source's latest commit and its outcome.",
            "source",
            "commit",
            "outcome");
    GaugeBuilder drift =
        new GaugeBuilder(
            "skep_gitsource_drift",
            "Number of manual changes to the objects of the source.",
            "source");
    for (GitSource source : health.state().gitSources().toList()) {
      String name = source.meta().name();
      HealthView condition = health.of(source);
      conditions.addSeries(1, name, condition.state(), condition.reason());
      source
          .latest()
          .ifPresent(
              sync -> commits.addSeries(1, name, sync.commit().id(), sync.outcome().wireName()));
      drift.addSeries(source.drift().size(), name);
    }
    return Stream.of(conditions, commits, drift).map(GaugeBuilder::snapshot);
  }

  private static Stream<GaugeSnapshot> backups(ClusterHealth health) {
    GaugeBuilder conditions = healthGauge("backup", "backup", "state", "reason");
    GaugeBuilder successes =
        new GaugeBuilder(
            "skep_backup_last_success_timestamp_seconds",
            "Time at which the backup last succeeded, in seconds since the epoch, or 0 if it never has.",
            "backup");
    GaugeBuilder verifications =
        new GaugeBuilder(
            "skep_backup_last_verification_timestamp_seconds",
            "Time at which a verification of the backup last succeeded, in seconds since the epoch, or 0 if none has.",
            "backup");
    for (ScheduledBackup backup : health.state().backups().toList()) {
      String name = backup.meta().name();
      HealthView condition = health.of(backup);
      conditions.addSeries(1, name, condition.state(), condition.reason());
      @Nullable Instant success = backup.lastSuccess();
      successes.addSeries(success == null ? 0 : success.getEpochSecond(), name);
      @Nullable Instant verified = backup.verification().lastSuccess();
      verifications.addSeries(verified == null ? 0 : verified.getEpochSecond(), name);
    }
    return Stream.of(conditions.snapshot(), successes.snapshot(), verifications.snapshot());
  }

  private static Stream<GaugeSnapshot> floatingAddresses(ClusterHealth health) {
    GaugeBuilder conditions = healthGauge("floatingaddress", "name", "address", "state", "reason");
    GaugeBuilder standbys =
        new GaugeBuilder(
            "skep_floatingaddress_standby_nodes",
            "Number of nodes that are ready to take over the floating address.",
            "name");
    for (FloatingAddress address : health.state().floatingAddresses().toList()) {
      String name = address.meta().name();
      HealthView condition = health.of(address);
      conditions.addSeries(
          1, name, address.spec().address(), condition.state(), condition.reason());
      standbys.addSeries(AddressReports.of(health.state(), address).standbys().size(), name);
    }
    return Stream.of(conditions.snapshot(), standbys.snapshot());
  }

  private static Stream<GaugeSnapshot> standbys(ClusterHealth health) {
    GaugeBuilder conditions = healthGauge("standby", "volume", "state", "reason");
    GaugeBuilder captures =
        new GaugeBuilder(
            "skep_standby_capture_timestamp_seconds",
            "Time before which the standby copy has every write, in seconds since the epoch, or 0 if there is no complete copy.",
            "volume",
            "node");
    GaugeBuilder pauses =
        new GaugeBuilder(
            "skep_standby_last_pause_seconds",
            "Time for which the writers were frozen for the standby copy.",
            "volume");
    GaugeBuilder skipped =
        new GaugeBuilder(
            "skep_standby_skipped_rounds",
            "Number of rounds that were skipped or failed since the standby was set up.",
            "volume");
    StandbyViews.all(health.state(), health.now())
        .forEach((volume, standby) -> {
          conditions.addSeries(1, volume, standby.health().state(), standby.health().reason());
          @Nullable Instant captured = standby.capturedAt();
          captures.addSeries(
              captured == null ? 0 : captured.getEpochSecond(), volume, standby.node());
          if (standby.pauseMillis() != null) {
            pauses.addSeries(standby.pauseMillis() / 1000.0, volume);
          }
          skipped.addSeries(standby.skippedRounds(), volume);
        });
    return Stream.of(conditions, captures, pauses, skipped).map(GaugeBuilder::snapshot);
  }

  /** Returns the status of routes and the expiry of their certificates. */
  static List<GaugeSnapshot> routes(List<RouteView> routes) {
    GaugeBuilder conditions = healthGauge("route", "route", "service", "state", "reason");
    GaugeBuilder expiry =
        new GaugeBuilder(
            "skep_route_certificate_expiry_timestamp_seconds",
            "Time at which the certificate of a routed host expires, in seconds since the epoch.",
            "host");
    Set<String> hosts = new HashSet<>();
    for (RouteView route : routes) {
      conditions.addSeries(1, route.name(), route.service(), route.state(), route.reason());
      String host = route.name().split("/", 2)[0];
      @Nullable Instant expiresAt = route.expiresAt();
      if (expiresAt != null && hosts.add(host)) {
        expiry.addSeries(expiresAt.getEpochSecond(), host);
      }
    }
    return List.of(conditions.snapshot(), expiry.snapshot());
  }

  private static GaugeSnapshot nodes(ClusterState state) {
    GaugeBuilder nodes =
        new GaugeBuilder(
            "skep_nodes", "Number of nodes in the cluster, by role and state.", "role", "state");
    List<Node> all = state.nodesById();
    for (Node.Role role : Node.Role.values()) {
      for (Node.State nodeState : Node.State.values()) {
        long count =
            all.stream()
                .filter(node -> node.role() == role && node.status().state() == nodeState)
                .count();
        nodes.addSeries(count, NodeViews.apiName(role), NodeViews.apiName(nodeState));
      }
    }
    return nodes.snapshot();
  }

  private static GaugeSnapshot nodeHealth(ClusterHealth health, List<ManagerAlarm> alarms) {
    GaugeBuilder gauge = healthGauge("node", "node", "node_id", "state", "reason");
    for (Node node : health.state().nodesById()) {
      HealthView condition = health.of(node, alarms);
      gauge.addSeries(
          1, node.meta().name(), node.id().toString(), condition.state(), condition.reason());
    }
    return gauge.snapshot();
  }

  private static GaugeSnapshot stackHealth(ClusterHealth health) {
    GaugeBuilder gauge = healthGauge("stack", "stack", "state", "reason");
    StackViews.all(health).stream()
        .limit(MAX_SERVICES)
        .forEach(stack ->
            gauge.addSeries(1, stack.name(), stack.health().state(), stack.health().reason()));
    return gauge.snapshot();
  }

  static GaugeSnapshot networkConditions(List<Node> nodes) {
    GaugeBuilder conditions =
        new GaugeBuilder(
            "skep_node_network_condition",
            "A metric with a constant value of 1 for each type of network problem that a node has.",
            "node",
            "node_id",
            "type");
    for (Node node : nodes) {
      node.networkConditions().stream()
          .map(condition -> NodeViews.apiName(condition.type()))
          .distinct()
          .forEach(type -> conditions.addSeries(1, node.meta().name(), node.id().toString(), type));
    }
    return conditions.snapshot();
  }

  private Stream<GaugeSnapshot> services(ClusterHealth health) {
    health
        .state()
        .activeServices()
        .sorted(Comparator.comparing(service -> service.meta().name()))
        .limit(MAX_SERVICES)
        .forEach(service -> add(health, service));
    return Stream.of(desired, running, updating, paused, serviceHealth).map(GaugeBuilder::snapshot);
  }

  private void add(ClusterHealth health, Service service) {
    ClusterState state = health.state();
    HealthView condition = health.of(service);
    serviceHealth.addSeries(
        1,
        ObjectViews.stackOf(service),
        service.meta().name(),
        condition.state(),
        condition.reason());
    String mode = state.spec(service.id()).map(spec -> ServiceViews.mode(spec.mode())).orElse("");
    String[] labels = {ObjectViews.stackOf(service), service.meta().name(), mode};
    TaskCounts count = TaskCounts.of(state, service);
    Optional<UpdateStatus> update = Optional.ofNullable(service.update());
    desired.addSeries(condition.is(HealthReason.COMPLETED) ? 0 : count.desired(), labels);
    running.addSeries(count.running(), labels);
    updating.addSeries(update.filter(UpdateStatus::isInProgress).isPresent() ? 1 : 0, labels);
    paused.addSeries(update.filter(UpdateStatus::isPaused).isPresent() ? 1 : 0, labels);
  }
}

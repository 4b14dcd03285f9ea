package dev.skep.server.prometheus;

import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.server.metrics.GaugeBuilder;
import dev.skep.server.ops.view.NodeViews;
import dev.skep.server.ops.view.ObjectViews;
import dev.skep.server.ops.view.ServiceViews;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Derives metrics for dashboards and alerts from the cluster state. It has no side effects. */
final class ClusterMetrics {
  /**
   * Maximum number of exported services, selected in name order. At four series per service, this
   * amounts to about 500 KB per scrape.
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

  private ClusterMetrics() {}

  /** Returns all metrics for a cluster state. */
  static List<GaugeSnapshot> of(ClusterState state) {
    return Stream.concat(
            Stream.of(
                nodes(state),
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
            new ClusterMetrics().services(state))
        .toList();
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

  private Stream<GaugeSnapshot> services(ClusterState state) {
    state
        .activeServices()
        .sorted(Comparator.comparing(service -> service.meta().name()))
        .limit(MAX_SERVICES)
        .forEach(service -> add(state, service));
    return Stream.of(desired, running, updating, paused).map(GaugeBuilder::snapshot);
  }

  private void add(ClusterState state, Service service) {
    String mode = state.spec(service.id()).map(spec -> ServiceViews.mode(spec.mode())).orElse("");
    String[] labels = {ObjectViews.stackOf(service), service.meta().name(), mode};
    ServiceViews.TaskCounts count = ServiceViews.count(state, service);
    Optional<UpdateStatus> update = Optional.ofNullable(service.update());
    desired.addSeries(count.desired(), labels);
    running.addSeries(count.running(), labels);
    updating.addSeries(update.filter(UpdateStatus::isInProgress).isPresent() ? 1 : 0, labels);
    paused.addSeries(update.filter(UpdateStatus::isPaused).isPresent() ? 1 : 0, labels);
  }
}

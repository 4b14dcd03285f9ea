package dev.skep.server.ops.usage;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.Rejection;
import dev.skep.agent.history.HistoryQuery;
import dev.skep.api.Id;
import dev.skep.api.model.Service;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.rest.DiskUsageView;
import dev.skep.api.wire.rest.MetricHistoryView;
import dev.skep.api.wire.rest.TaskUsageView;
import dev.skep.api.wire.rest.UsageView;
import dev.skep.server.cluster.membership.NodeInfo;
import dev.skep.server.cluster.membership.NodeLifecycle;
import dev.skep.server.cluster.tunnel.UnreachableException;
import dev.skep.server.leader.image.LocalLayers;
import dev.skep.server.ops.access.Authorizer;
import dev.skep.server.ops.access.Permission;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/** Reports the resource usage of nodes and tasks. */
public final class UsageOperations {
  private final Authorizer authorizer;
  private final ClusterUsage usage;
  private final Optional<LocalLayers> layers;
  private final InstantSource clock;

  public UsageOperations(
      Authorizer authorizer,
      ClusterUsage usage,
      Optional<LocalLayers> layers,
      InstantSource clock) {
    this.clock = clock;
    this.layers = layers;
    this.authorizer = authorizer;
    this.usage = usage;
  }

  /** Returns the usage of all nodes, optionally without the potentially large per-task data. */
  public CompletionStage<UsageView> ofCluster(boolean withTasks) {
    return usage.collect(state()).thenApply(all -> withTasks ? all : UsageViews.withoutTasks(all));
  }

  /** Returns the last hour's usage of a task on any node. */
  public CompletionStage<TaskUsageView> ofTask(String task) {
    return usage.taskHistory(state(), task);
  }

  /** Returns the past usage of a node, and the traffic of its proxy. */
  public CompletionStage<MetricHistoryView> nodeHistory(String node, Duration range) {
    return usage.history(
        Stream.of(ObjectLookup.node(state(), node)),
        new HistoryQuery("", "", clock.instant(), range));
  }

  /**
   * Returns the past usage and traffic of a service on all nodes.
   *
   * @param route the name of the service's route whose traffic to return, or empty for all its
   *     routes
   */
  public CompletionStage<MetricHistoryView> serviceHistory(
      String reference, String route, Duration range) {
    ClusterState state = state();
    Service service = ObjectLookup.service(state, reference);
    String name = service.meta().name();
    if (!route.isEmpty()
        && state.routes().stream()
            .noneMatch(
                it -> it.service().equals(service.id()) && it.route().name().equals(route))) {
      throw Rejection.notFound(
          "service %s has no route %s; see 'skep route ls'".formatted(name, route));
    }
    HistoryQuery query = new HistoryQuery(name, route, clock.instant(), range);
    // Any node may have run a task or a proxy during the period.
    return usage.history(state.nodes(), query);
  }

  /**
   * Returns this node's part of a graph. A worker cannot check stacks, so this requires an
   * administrator.
   */
  public CompletionStage<MetricHistoryView> localHistory(HistoryQuery query) {
    return authorizer
        .node(Permission.NODE_ENGINE)
        .history()
        .flatMap(history -> history.query(query))
        .orElseThrow(() ->
            new UnreachableException("the node's metric history is busy or closed; try again"));
  }

  /** Returns what uses the disks of any node. */
  public CompletionStage<DiskUsageView> ofDisks(String node) {
    return usage.diskUsage(ObjectLookup.node(state(), node));
  }

  /** Returns what uses the disks of this node. */
  public CompletionStage<DiskUsageView> ofLocalDisks() {
    return authorizer
        .node(Permission.NODE_READ)
        .diskUsage()
        .thenApplyAsync(this::withLayerStore, Thread::startVirtualThread);
  }

  private DiskUsageView withLayerStore(DiskUsageView view) {
    long bytes = layerStoreBytes().orElse(0);
    return bytes == 0
        ? view
        : view.with(
            new DiskUsageView.Item("layer store", "pushed images", bytes, "see 'skep image ls'"));
  }

  /** Returns the size of this node's layer store in bytes, or empty if it is unknown. May block. */
  public OptionalLong layerStoreBytes() {
    authorizer.node(Permission.NODE_READ);
    try {
      return layers.isEmpty()
          ? OptionalLong.empty()
          : OptionalLong.of(layers.get().store().sizeBytes());
    } catch (IOException e) {
      return OptionalLong.empty();
    }
  }

  private ClusterState state() {
    return authorizer.cluster(Permission.CLUSTER_READ).store().state();
  }

  /** Returns the usage of this node. May block while the meter reads its files. */
  public UsageView.Node ofLocalNode() {
    NodeLifecycle node = authorizer.node(Permission.NODE_READ);
    NodeInfo info = node.info();
    return UsageViews.node(
        info.node().map(Id::toString).orElse(""),
        info.host().hostname(),
        node.usage().latest(),
        node.disks());
  }

  /** Returns the last hour's usage of a task on this node. May block. */
  public TaskUsageView ofLocalTask(String task) {
    NodeLifecycle node = authorizer.node(Permission.NODE_READ);
    Id id = ObjectLookup.taskId(task);
    return UsageViews.history(id.toString(), node.usage().samplesOf(id));
  }
}

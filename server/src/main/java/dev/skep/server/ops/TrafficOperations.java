package dev.skep.server.ops;

import dev.skep.agent.proxy.ProxyTraffic;
import dev.skep.api.store.Leadership;
import dev.skep.api.wire.rest.RecentRequestsView;
import dev.skep.api.wire.rest.RouteTrafficView;
import dev.skep.api.wire.rest.RouteView;
import dev.skep.server.ops.access.Authorizer;
import dev.skep.server.ops.access.Permission;
import dev.skep.server.ops.daemons.NodeApiClient;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Reports the recent requests for the routes. */
public final class TrafficOperations {
  /** Short, because the traffic is an optional part of other responses. */
  private static final Duration LEADER_TIMEOUT = Duration.ofSeconds(1);

  private final Authorizer authorizer;
  private final NodeApiClient daemons;

  TrafficOperations(Authorizer authorizer, NodeApiClient daemons) {
    this.authorizer = authorizer;
    this.daemons = daemons;
  }

  /** Adds the traffic of all proxies to routes. It remains unknown if the leader is unreachable. */
  public CompletionStage<List<RouteView>> addTo(List<RouteView> routes) {
    return routes.isEmpty()
        ? CompletableFuture.completedStage(routes)
        : ofCluster()
            .thenApplyAsync(traffic ->
                routes.stream()
                    .map(route -> route.withTraffic(traffic.routes().get(route.name())))
                    .toList());
  }

  private CompletionStage<RouteTrafficView> ofCluster() {
    Leadership.View leadership =
        authorizer.cluster(Permission.CLUSTER_READ).store().leadership().view();
    var query =
        new NodeApiClient.Query<>(
            "/node/route-traffic", RouteTrafficView.class, "traffic", LEADER_TIMEOUT);
    return leadership
        .leader()
        .filter(_ -> !leadership.isSelf())
        .map(leader -> daemons.get(leader, query).exceptionally(_ -> RouteTrafficView.NONE))
        .orElseGet(() -> CompletableFuture.completedStage(collected()));
  }

  /** Returns the traffic that this manager has collected as the leader. */
  public RouteTrafficView collected() {
    return authorizer.node(Permission.CLUSTER_READ).routeTraffic();
  }

  /** Returns the requests of this node's proxy, which are empty if it has none. */
  public RecentRequestsView ofLocalNode() {
    return authorizer
        .node(Permission.NODE_READ)
        .traffic()
        .map(ProxyTraffic::recent)
        .orElse(RecentRequestsView.NONE);
  }
}

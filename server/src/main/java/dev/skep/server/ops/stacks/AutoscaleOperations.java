package dev.skep.server.ops.stacks;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.agent.proxy.ProxyTraffic;
import dev.skep.agent.proxy.RouteCounts;
import dev.skep.api.Id;
import dev.skep.api.model.Autoscale;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.Leadership;
import dev.skep.api.store.Store;
import dev.skep.api.wire.rest.AutoscaleView;
import dev.skep.api.wire.rest.RequestCountsView;
import dev.skep.server.ops.access.Authorizer;
import dev.skep.server.ops.access.Permission;
import dev.skep.server.ops.daemons.NodeApiClient;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Reports the autoscaler's status, and the request counters that it reads from each node. */
public final class AutoscaleOperations {
  private static final Duration LEADER_TIMEOUT = Duration.ofSeconds(3);

  private final Authorizer authorizer;
  private final NodeApiClient daemons;
  private final InstantSource clock;

  public AutoscaleOperations(Authorizer authorizer, NodeApiClient daemons, InstantSource clock) {
    this.authorizer = authorizer;
    this.daemons = daemons;
    this.clock = clock;
  }

  /**
   * Returns the status of a service. If the leader is unreachable, it has only the bounds.
   *
   * @param local whether to use this manager's memory even if it is not the leader
   */
  public CompletionStage<AutoscaleView> status(String reference, boolean local) {
    Store store = authorizer.cluster(Permission.CLUSTER_READ).store();
    ClusterState state = store.state();
    Id service = ObjectLookup.service(state, reference).id();
    @Nullable Autoscale settings = state.spec(service).orElseThrow().autoscale();
    if (settings == null) {
      return CompletableFuture.completedStage(
          new AutoscaleView(0, 0, "", "the service is not autoscaled", List.of()));
    }
    Leadership.View leadership = store.leadership().view();
    if (local || leadership.isSelf()) {
      Optional<AutoscaleView> status =
          authorizer.node(Permission.CLUSTER_READ).autoscaleStatus(service);
      return CompletableFuture.completedStage(
          status.orElseGet(() -> boundsOnly(settings, "waiting for the first measurements")));
    }
    AutoscaleView unknown = boundsOnly(settings, "unknown, because the leader is unreachable");
    var query =
        new NodeApiClient.Query<>(
            "/services/" + service + "/autoscale?local=true",
            AutoscaleView.class,
            "autoscaling status",
            LEADER_TIMEOUT);
    return leadership
        .leader()
        .map(leader -> daemons.get(leader, query).exceptionally(_ -> unknown))
        .orElseGet(() -> CompletableFuture.completedStage(unknown));
  }

  private static AutoscaleView boundsOnly(Autoscale settings, String message) {
    return new AutoscaleView(settings.min(), settings.max(), "", message, List.of());
  }

  /** Returns the request counters of this node's proxy, which are empty if it has none. */
  public RequestCountsView localRequests() {
    Optional<ProxyTraffic> traffic = authorizer.node(Permission.NODE_READ).traffic();
    Map<String, Long> services = new HashMap<>();
    for (ProxyTraffic.RouteTraffic route : traffic.map(ProxyTraffic::routes).orElse(List.of())) {
      RouteCounts counts = route.counts();
      long total =
          counts.status2xx() + counts.status3xx() + counts.status4xx() + counts.status5xx();
      services.merge(route.service(), total, Long::sum);
    }
    return new RequestCountsView(clock.instant(), services);
  }
}

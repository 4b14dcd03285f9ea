package dev.skep.agent.proxy;

import dev.skep.api.wire.rest.NodeSuspensionsView;
import dev.skep.api.wire.rest.RecentRequestsView;
import dev.skep.api.wire.rest.UpdateCountsView;
import java.time.Duration;
import java.util.List;

/**
 * The traffic of a node's proxy, accumulated across reloads.
 *
 * @param reloads the number of reloads that this agent process has performed
 * @param updates the responses of the services whose update compares error rates
 * @param recent the responses of the last minutes
 * @param suspensions the hosts whose requests the proxy does not forward
 */
public record ProxyTraffic(
    List<RouteTraffic> routes,
    long reloads,
    List<UpdateCountsView.Update> updates,
    RecentRequestsView recent,
    NodeSuspensionsView suspensions) {
  public ProxyTraffic {
    updates = List.copyOf(updates);
    routes = List.copyOf(routes);
  }

  /** Creates traffic that has no recent requests. */
  public ProxyTraffic(
      List<RouteTraffic> routes, long reloads, List<UpdateCountsView.Update> updates) {
    this(routes, reloads, updates, RecentRequestsView.NONE, NodeSuspensionsView.UNKNOWN);
  }

  /**
   * The traffic of one route.
   *
   * @param route the route's host and path
   * @param service the name of the route's service
   * @param responseTime the average response time of the last 1,024 requests
   */
  public record RouteTraffic(
      String route, String service, RouteCounts counts, Duration responseTime) {}
}

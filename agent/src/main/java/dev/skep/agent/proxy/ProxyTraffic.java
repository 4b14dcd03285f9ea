package dev.skep.agent.proxy;

import dev.skep.api.wire.rest.UpdateCountsView;
import java.time.Duration;
import java.util.List;

/**
 * The traffic of a node's proxy, accumulated across reloads.
 *
 * @param reloads the number of reloads that this agent process has performed
 * @param updates the responses of the services whose update compares error rates
 */
public record ProxyTraffic(
    List<RouteTraffic> routes, long reloads, List<UpdateCountsView.Update> updates) {
  public ProxyTraffic {
    updates = List.copyOf(updates);
    routes = List.copyOf(routes);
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

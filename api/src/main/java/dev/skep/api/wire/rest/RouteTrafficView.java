package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.util.Map;

/**
 * The leader's latest measurement of the routes.
 *
 * @param routes the traffic by route name; empty if no proxy has reported
 */
public record RouteTrafficView(Map<String, RouteView.Traffic> routes) {
  /** The traffic is unknown. */
  public static final RouteTrafficView NONE = new RouteTrafficView(Map.of());

  public RouteTrafficView {
    routes = Immutable.map(routes);
  }
}

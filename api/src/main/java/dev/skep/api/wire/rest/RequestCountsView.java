package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.time.Instant;
import java.util.Map;

/**
 * The number of requests that a node's proxy has served since the node's daemon started.
 *
 * @param at the time of the response, according to the node's clock
 * @param services the number of requests over all routes, by service name
 */
public record RequestCountsView(Instant at, Map<String, Long> services) {
  public RequestCountsView {
    services = Immutable.map(services);
  }
}

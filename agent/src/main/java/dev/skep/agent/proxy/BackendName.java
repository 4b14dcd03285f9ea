package dev.skep.agent.proxy;

import dev.skep.api.Id;
import dev.skep.api.model.Route;
import dev.skep.api.wire.agent.ProxyConfig;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The name of a route's HAProxy backend. It contains everything that is needed to derive the
 * backend's servers, so the agent can update a worker process without knowing its configuration.
 *
 * @param route the {@link #routeKey} of the route
 * @param port the port of the tasks, or 0 for a redirect
 * @param http2 whether the tasks use HTTP/2
 */
record BackendName(String route, Id service, int port, boolean http2) {
  private static final int KEY_LENGTH = 16;
  private static final Pattern FORMAT =
      Pattern.compile("([0-9a-f]{16})_([0-9a-z]+)_([0-9]{1,5})_h([12])");

  static BackendName of(ProxyConfig.ProxyRoute entry) {
    Route route = entry.route();
    return new BackendName(
        routeKey(route),
        entry.service(),
        route.port(),
        route.protocol() == Route.BackendProtocol.GRPC);
  }

  /** Returns a hash of the route's host and path. */
  static String routeKey(Route route) {
    return RenderedConfig.hash(route.name()).substring(0, KEY_LENGTH);
  }

  /** Returns empty if the name does not belong to a route. */
  static Optional<BackendName> parse(String name) {
    Matcher parts = FORMAT.matcher(name);
    if (!parts.matches()) {
      return Optional.empty();
    }
    int port = Integer.parseInt(parts.group(3));
    return Id.tryParse(parts.group(2))
        .map(service -> new BackendName(parts.group(1), service, port, parts.group(4).equals("2")));
  }

  @Override
  public String toString() {
    return route + "_" + service + "_" + port + (http2 ? "_h2" : "_h1");
  }
}

package dev.skep.agent.proxy;

import dev.skep.api.Id;
import dev.skep.api.model.Route;
import dev.skep.api.wire.agent.ProxyConfig;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The name of a route's HAProxy backend. It contains everything that is needed to derive the
 * backend's servers, so the agent can update a worker process without knowing its configuration.
 *
 * @param route the {@link #routeKey} of the route
 * @param port the port of the tasks, or 0 for a redirect
 * @param transport how the proxy connects to the tasks
 */
record BackendName(String route, Id service, int port, BackendName.Transport transport) {
  private static final int KEY_LENGTH = 16;
  private static final Pattern FORMAT =
      Pattern.compile("([0-9a-f]{16})_([0-9a-z]+)_([0-9]{1,5})_(h1|tls|h2|h2shared|direct)");

  /** How a backend produces its responses. */
  enum Transport {
    H1(""),
    /** A connection is reused only for the host that it has sent as the server name. */
    TLS(",concat(/,txn.host) ssl verify none sni var(txn.host)"),
    /** HTTP/2 has no header that closes a connection, so no idle connection is kept. */
    H2(" proto h2 ws h1 pool-max-conn 0"),
    /** HTTP/2 for a route whose requests are all idempotent. */
    H2SHARED(" proto h2 ws h1"),
    /** A redirect that needs no HTTPS first, which saves the client one request. */
    DIRECT("");

    private final String options;

    Transport(String options) {
      this.options = options;
    }

    static Transport of(Route route) {
      if (!route.forwards()) {
        return route.basicAuth() == null && !route.hsts() ? DIRECT : H1;
      }
      return switch (route.protocol()) {
        case HTTP -> H1;
        case HTTPS -> TLS;
        case GRPC -> route.idempotent() ? H2SHARED : H2;
      };
    }

    /**
     * Returns the options of a server. Each attempt uses the next connection pool, so a retry does
     * not get another connection that the task is about to close. {@link BackendSection} selects
     * the first pool. Hashing by address gives all nodes the same result.
     */
    String serverOptions() {
      return "hash-key addr pool-conn-name var(txn.pool,0),add(1),set-var(txn.pool)" + options;
    }

    /** Returns the end of the names of the backends that use this transport. */
    String suffix() {
      return "_" + name().toLowerCase(Locale.ROOT);
    }
  }

  static BackendName of(ProxyConfig.ProxyRoute entry) {
    Route route = entry.route();
    return new BackendName(routeKey(route), entry.service(), route.port(), Transport.of(route));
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
    Transport transport = Transport.valueOf(parts.group(4).toUpperCase(Locale.ROOT));
    return Id.tryParse(parts.group(2))
        .map(service -> new BackendName(parts.group(1), service, port, transport));
  }

  @Override
  public String toString() {
    return route + "_" + service + "_" + port + transport.suffix();
  }
}

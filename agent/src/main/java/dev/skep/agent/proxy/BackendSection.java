package dev.skep.agent.proxy;

import dev.skep.api.model.Route;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.PasswordFile;
import dev.skep.api.wire.agent.ProxyConfig.ProxyRoute;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Renders the backend of one valid route, without servers. */
final class BackendSection {
  /** The name of the section through which a reload passes on stick tables. */
  static final String PEERS = "reloads";

  /** Number of addresses that a rate limit remembers. The least recent ones are dropped first. */
  private static final int MAX_LIMITED_CLIENTS = 50_000;

  /** One year, which is what browsers require of a preloaded host. */
  private static final Duration HSTS_MAX_AGE = Duration.ofDays(365);

  /** Event streams are not listed, and most other types are compressed already. */
  private static final String COMPRESSION =
      """
        compression algo gzip
        compression minsize-res 1024
        compression type text/html text/plain text/css text/csv text/xml text/javascript \
      application/javascript application/json application/xml application/wasm image/svg+xml
      """;

  /**
   * If a reused connection fails, HAProxy signals to the client that a repetition is safe. A
   * request that is not idempotent (RFC 9110, section 9.2.2) therefore gets pools that no other
   * request has, and so a new connection. It is retried only while no connection has been
   * established.
   */
  private static final String AT_MOST_ONCE =
      """
        acl idempotent method GET HEAD OPTIONS PUT DELETE
        http-request disable-l7-retry if !idempotent
        http-request set-retries 3 if !idempotent
        http-request set-var(txn.pool) txn.id32,add(1),mul(8) if !idempotent
        http-request set-header Connection close if !idempotent !{ req.hdr(upgrade) -m found }
      """;

  private BackendSection() {}

  /**
   * Returns the route's backend section, which can refer to its {@link #userList}.
   *
   * @param mesh the subnets of the ingress network
   * @param page the path of the response with the route's maintenance page, or empty
   */
  static String render(ProxyRoute entry, List<Cidr> mesh, ProxyLayout layout, String page) {
    Route route = entry.route();
    String name = BackendName.of(entry).toString();
    String users = users(entry);
    String access =
        responseHeaders(route)
            + allowList(route, mesh)
            + rateLimit(route.rateLimit())
            + basicAuth(
                route,
                users.isEmpty()
                    ? " if TRUE"
                    : " unless { http_auth(" + RenderedConfig.hash(users) + ") }");
    String suspended =
        "\nbackend %s\n%s  http-request return status 503 errorfile %s\n"
            .formatted(pageBackend(BackendName.of(entry)), access, page);
    return (page.isEmpty() ? "" : suspended)
        + "\nbackend %s\n  # %s\n".formatted(name, route.name())
        + (page.isEmpty() ? "" : "  errorfile 503 " + page + "\n")
        + access
        + (route.forwards() ? BackendCounters.rules(timeout(route)) : "")
        + (entry.checksUpdates() && route.forwards() ? BrokenRequests.RULES : "")
        + stripPrefix(route)
        + (route.forwards()
            ? (route.idempotent() ? "" : AT_MOST_ONCE)
                + forward(route, name, layout)
                + (route.compress() ? COMPRESSION : "")
                + sticky(route)
            : "  http-request redirect prefix " + route.redirect() + " code 308\n");
  }

  /** Returns the backend for a route's page during a suspension. Its responses are not counted. */
  static String pageBackend(BackendName route) {
    return route + "_page";
  }

  /** Returns how long a task may send nothing during a request. */
  static Duration timeout(Route route) {
    return Objects.requireNonNullElse(route.timeout(), Route.DEFAULT_TIMEOUT);
  }

  /**
   * Returns the section with a route's users, or an empty string if it has none. Routes with the
   * same users get the same section, because HAProxy computes each hash when it loads one.
   */
  static String userList(ProxyRoute entry) {
    String users = users(entry);
    return users.isEmpty() ? "" : "\nuserlist " + RenderedConfig.hash(users) + "\n" + users;
  }

  private static String users(ProxyRoute entry) {
    PasswordFile file = entry.route().basicAuth() == null ? PasswordFile.EMPTY : entry.users();
    return new TreeMap<>(file.hashes())
        .entrySet().stream()
            .filter(user -> PasswordFile.isValid(user.getKey(), user.getValue()))
            .map(user -> "  user %s password '%s'\n".formatted(user.getKey(), user.getValue()))
            .collect(Collectors.joining());
  }

  private static String allowList(Route route, List<Cidr> mesh) {
    if (route.allow().isEmpty()) {
      return "";
    }
    AddressAcl allowed = new AddressAcl("allowed", route.allow(), mesh);
    return allowed.declare("var(txn.client)")
        + "  http-request return status 403 content-type text/plain string \"403 forbidden\\n\""
        + " unless %s\n".formatted(allowed.condition());
  }

  /** The rules also apply to the responses that the proxy generates for the route. */
  private static String responseHeaders(Route route) {
    StringBuilder rules = new StringBuilder();
    if (route.hsts()) {
      rules.append(setHeader("Strict-Transport-Security", "max-age=" + HSTS_MAX_AGE.toSeconds()));
    }
    route.responseHeaders().forEach((name, value) -> rules.append(setHeader(name, value)));
    if (route.sticky() == Route.Sticky.COOKIE && !route.responseHeaders().isEmpty()) {
      // A shared cache must not give all clients the same cookie.
      rules.append(
          "  http-after-response set-header Cache-Control private if { res.cook(skep_%s) -m found }\n"
              .formatted(BackendName.routeKey(route)));
    }
    return rules.toString();
  }

  /** Within single quotes, only a quote and the percent sign of a log format have a meaning. */
  private static String setHeader(String name, String value) {
    return value.isBlank()
        ? "  http-after-response del-header %s\n".formatted(name)
        : "  http-after-response set-header %s '%s'\n"
            .formatted(name, value.strip().replace("%", "%%").replace("'", "'\\''"));
  }

  /**
   * Counts only the accepted requests, so a client that keeps sending still gets its share. An IPv6
   * client controls at least a /64 network.
   */
  private static String rateLimit(Route.@Nullable RateLimit limit) {
    if (limit == null) {
      return "";
    }
    long millis = limit.period().toMillis();
    return """
      stick-table type ipv6 size %s expire %sms peers %s store gpc0_rate(%sms)
      http-request track-sc0 var(txn.client),ipmask(32,64)
      http-request return status 429 content-type text/plain string "429 too many requests\\n" \
    hdr Retry-After %s if { sc_gpc0_rate(0) ge %s }
      http-request sc-inc-gpc0(0)
    """
        .formatted(
            MAX_LIMITED_CLIENTS,
            2 * millis,
            PEERS,
            millis,
            Math.ceilDiv(millis, 1_000),
            limit.requests());
  }

  /** The cookie's value is a hash of the task's address, so every node understands it. */
  private static String sticky(Route route) {
    String key = BackendName.routeKey(route);
    return switch (route.sticky()) {
      case null -> "";
      case ADDRESS -> "  balance hash var(txn.client)\n  hash-type consistent\n";
      case COOKIE ->
          """
            cookie skep_%1$s insert indirect nocache dynamic httponly%2$s attr SameSite=Lax
            dynamic-cookie-key %1$s
          """
              .formatted(key, route.issuer() == Route.Issuer.NONE ? "" : " secure");
    };
  }

  private static String basicAuth(Route route, String condition) {
    return route.basicAuth() == null
        ? ""
        : "  http-request auth realm %s%s\n  http-request del-header Authorization\n"
            .formatted(route.host(), condition);
  }

  /**
   * A prefix that matched only after normalization cannot be removed reliably, so it is rejected.
   */
  private static String stripPrefix(Route route) {
    if (!route.stripPrefix()) {
      return "";
    }
    return """
      http-request return status 400 content-type text/plain string "400 invalid path\\n" \
    if { var(txn.special) -m found } !{ path %1$s } !{ path_beg %1$s/ }
      http-request replace-path '^.{%2$s}/?(.*)$' '/\\1'
      http-request set-header X-Forwarded-Prefix %1$s
    """
        .formatted(route.path(), route.path().length());
  }

  /** See {@link ServerSync} for the rules that apply to a stopping worker process. */
  private static String forward(Route route, String name, ProxyLayout layout) {
    Duration tunnel =
        Objects.requireNonNullElse(route.websocketTimeout(), Route.DEFAULT_WEBSOCKET_TIMEOUT);
    return """
      timeout server %sms
      timeout tunnel %sms
      force-persist if { stopping }
      use-server %%[str(%s),map_str(%s)] if { stopping }
    """
        .formatted(
            timeout(route).toMillis(),
            tunnel.toMillis(),
            name,
            layout.path(ServerSync.OVERRIDES_FILE));
  }
}

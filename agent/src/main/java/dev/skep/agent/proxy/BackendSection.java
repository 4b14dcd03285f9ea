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

/** Renders the backend of one valid route, without servers. */
final class BackendSection {
  private BackendSection() {}

  /**
   * Returns the route's sections.
   *
   * @param mesh the subnets of the ingress network
   */
  static String render(ProxyRoute entry, List<Cidr> mesh, ProxyLayout layout) {
    Route route = entry.route();
    String name = BackendName.of(entry).toString();
    String users = route.basicAuth() == null ? "" : users(entry.users());
    return (users.isEmpty() ? "" : "\nuserlist " + name + "\n" + users)
        + "\nbackend %s\n  # %s\n".formatted(name, route.name())
        + allowList(route, mesh)
        + basicAuth(route, users.isEmpty() ? " if TRUE" : " unless { http_auth(" + name + ") }")
        + stripPrefix(route)
        + (route.forwards()
            ? forward(route, name, layout)
            : "  http-request redirect prefix " + route.redirect() + " code 308\n");
  }

  /** Returns how long a task may send nothing during a request. */
  static Duration timeout(Route route) {
    return Objects.requireNonNullElse(route.timeout(), Route.DEFAULT_TIMEOUT);
  }

  private static String users(PasswordFile file) {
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
      http-request disable-l7-retry unless { method GET HEAD OPTIONS PUT DELETE }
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

package dev.skep.api.wire.compose;

import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.Route;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Converts a route to its long syntax under {@code x-skep.routes}. */
public final class ComposeRoutes {
  private ComposeRoutes() {}

  /**
   * Returns the keys of a route, including those that have their default value. Secrets have their
   * names in the cluster.
   */
  public static Map<String, Object> of(Route route) {
    Map<String, Object> keys = new LinkedHashMap<>();
    keys.put("host", route.host());
    keys.put("path", route.path());
    if (route.forwards()) {
      keys.put("port", route.port());
    } else {
      keys.put("redirect", route.redirect());
    }
    keys.put("protocol", route.protocol().name().toLowerCase(Locale.ROOT));
    keys.put("strip_prefix", route.stripPrefix());
    if (!route.allow().isEmpty()) {
      keys.put("allow", route.allow());
    }
    keys.put("timeout", duration(route.timeout(), Route.DEFAULT_TIMEOUT));
    keys.put(
        "websocket_timeout", duration(route.websocketTimeout(), Route.DEFAULT_WEBSOCKET_TIMEOUT));
    keys.put("tls", route.tls().name().toLowerCase(Locale.ROOT));
    keys.put("idempotent", route.idempotent());
    if (route.sticky() != null) {
      keys.put("sticky", route.sticky().name().toLowerCase(Locale.ROOT));
    }
    keys.put("hsts", route.hsts());
    if (!route.responseHeaders().isEmpty()) {
      keys.put("response_headers", route.responseHeaders());
    }
    keys.put("compress", route.compress());
    if (route.rateLimit() != null) {
      Map<String, Object> limit = new LinkedHashMap<>();
      limit.put("requests", route.rateLimit().requests());
      limit.put("period", ComposeValues.of("period", route.rateLimit().period()));
      keys.put("rate_limit", limit);
    }
    files(route).forEach((key, file) -> keys.put(key, file.name()));
    return keys;
  }

  /** Returns the secrets and configs of a route by the key that refers to them. */
  public static Map<String, FileReference> files(Route route) {
    Map<String, FileReference> files = new LinkedHashMap<>();
    Optional.ofNullable(route.basicAuth()).ifPresent(it -> files.put("basic_auth", it));
    Optional.ofNullable(route.tlsCertificate()).ifPresent(it -> files.put("tls_certificate", it));
    Optional.ofNullable(route.tlsKey()).ifPresent(it -> files.put("tls_key", it));
    Optional.ofNullable(route.maintenancePage()).ifPresent(it -> files.put("maintenance_page", it));
    return files;
  }

  private static String duration(@Nullable Duration value, Duration defaultValue) {
    return ComposeValues.of("timeout", Objects.requireNonNullElse(value, defaultValue));
  }
}

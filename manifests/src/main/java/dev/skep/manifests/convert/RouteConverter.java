package dev.skep.manifests.convert;

import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.Route;
import dev.skep.manifests.docker.Namespace;
import dev.skep.manifests.tree.Fields;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Converts the items of a service's {@code x-skep.routes}.
 *
 * @param secrets the file's top-level {@code secrets} section
 * @param configs the file's top-level {@code configs} section
 */
record RouteConverter(Namespace namespace, Fields secrets, Fields configs) {
  /** Converts a route in long syntax. The rules of the model are checked later. */
  Route convert(Fields route) {
    String redirect = route.text("redirect");
    String path = route.text("path");
    return new Route(
        route.text("host"),
        path.isEmpty() ? "/" : path,
        route.count("port", Integer.MAX_VALUE, redirect.isEmpty() ? Route.DEFAULT_PORT : 0),
        choice(route, "protocol", Route.BackendProtocol.HTTP),
        route.isSet("strip_prefix"),
        redirect,
        reference(secrets, route, "basic_auth"),
        route.texts("allow"),
        route.duration("timeout").orElse(null),
        route.duration("websocket_timeout").orElse(null),
        choice(route, "tls", Route.Tls.AUTO),
        reference(secrets, route, "tls_certificate"),
        reference(secrets, route, "tls_key"),
        route.isSet("idempotent"),
        route.text("sticky").isEmpty() ? null : choice(route, "sticky", Route.Sticky.COOKIE),
        route.isSet("hsts"),
        route.pairs("response_headers"),
        route.isSet("compress"),
        route.inner("rate_limit").map(RouteConverter::rateLimit).orElse(null),
        reference(configs, route, "maintenance_page"));
  }

  private static Route.RateLimit rateLimit(Fields limit) {
    return new Route.RateLimit(
        limit.count("requests", Integer.MAX_VALUE, 0),
        limit.duration("period").orElse(Route.RateLimit.DEFAULT_PERIOD));
  }

  private static <E extends Enum<E>> E choice(Fields route, String key, E defaultValue) {
    String name = route.text(key).toUpperCase(Locale.ROOT);
    return name.isEmpty() ? defaultValue : Enum.valueOf(defaultValue.getDeclaringClass(), name);
  }

  private @Nullable FileReference reference(Fields declared, Fields route, String key) {
    String source = route.text(key);
    return source.isEmpty()
        ? null
        : Route.secret(namespace.nameOf(source, declared.within(source)));
  }
}

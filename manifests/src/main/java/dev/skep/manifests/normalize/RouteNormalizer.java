package dev.skep.manifests.normalize;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.tree.Problems;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Normalizes the {@code x-skep.routes} of a service to long syntax. */
record RouteNormalizer(Problems problems) {
  private static final Pattern SHORT_SYNTAX =
      Pattern.compile("([^:/]+)(?::([0-9]{1,9}))?(/.*)?", Pattern.DOTALL);

  /** Returns the service with the routes in long syntax and their values in canonical form. */
  Mapping normalize(Mapping service) {
    return service.at("x-skep") instanceof Mapping extension
            && extension.at("routes") instanceof Sequence routes
        ? service.with("x-skep", extension.with("routes", routes.mapItems(this::route)))
        : service;
  }

  private Tree route(Tree item) {
    Mapping route = item instanceof Scalar text ? parse(text) : (Mapping) item;
    checkHost(route.at("host"));
    return route
        .mapValue("host", RouteNormalizer::host)
        .mapValue("path", path -> withoutSuffix(path, "/"))
        .mapValue("redirect", url -> withoutSuffix(url, "/"));
  }

  /** Rejects a {@code host} that is written like the short syntax. */
  private void checkHost(Tree host) {
    Matcher parts = SHORT_SYNTAX.matcher(host.text());
    if (!parts.matches()) {
      return;
    }
    List<String> fixes = new ArrayList<>();
    if (parts.group(2) != null) {
      fixes.add("the port to 'port:'");
    }
    if (parts.group(3) != null) {
      fixes.add("the path to 'path:'");
    }
    if (!fixes.isEmpty()) {
      problems.error(
          host.position(),
          "a route's 'host' must contain only the DNS name; move " + String.join(" and ", fixes));
    }
  }

  /** Parses the short syntax {@code HOST[:PORT][/PATH]}. */
  private Mapping parse(Scalar text) {
    Position at = text.position();
    Matcher parts = SHORT_SYNTAX.matcher(text.text());
    if (!parts.matches()) {
      problems.error(
          at,
          text.text().contains("://")
              ? "a route must not start with a scheme; remove it, as in shop.example.com:8000."
                  + " Routes use HTTPS unless they set 'tls: none'"
              : "a route must have the form HOST[:PORT][/PATH], such as shop.example.com:8000/api,"
                  + " where PORT is the port on which the service listens");
      return Mapping.empty(at).with("host", text);
    }
    Mapping route = Mapping.empty(at).with("host", Scalar.text(at, parts.group(1)));
    if (parts.group(3) != null) {
      route = route.with("path", Scalar.text(at, parts.group(3)));
    }
    return parts.group(2) == null
        ? route
        : route.with("port", Scalar.integer(at, Integer.parseInt(parts.group(2))));
  }

  private static Tree host(Tree host) {
    return withoutSuffix(Scalar.text(host.position(), host.text().toLowerCase(Locale.ROOT)), ".");
  }

  private static Tree withoutSuffix(Tree value, String suffix) {
    String text = value.text();
    return text.endsWith(suffix) && !text.equals(suffix)
        ? Scalar.text(value.position(), text.substring(0, text.length() - suffix.length()))
        : value;
  }
}

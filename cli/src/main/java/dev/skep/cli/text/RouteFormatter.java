package dev.skep.cli.text;

import dev.skep.api.model.HealthReason;
import dev.skep.api.wire.rest.RouteView;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Formats routes and their status. */
public final class RouteFormatter {
  /** Maximum number of routes that the heading of a problem names. */
  private static final int MAX_NAMED_ROUTES = 3;

  private RouteFormatter() {}

  /**
   * Builds the table of routes. Problems follow the table, because they are too long for a column.
   * A wide table has them in its last column instead.
   */
  public static TextTable table(List<RouteView> routes, boolean wide, Instant now) {
    List<String> header =
        new ArrayList<>(
            List.of(
                "URL", "SERVICE", "CERTIFICATE", "STATUS", "REQUESTS (5M)", "ERRORS", "LATENCY"));
    if (wide) {
      header.addAll(List.of("TARGET", "ISSUER", "PROBLEM"));
    }
    TextTable table = TextTable.of(header);
    for (RouteView route : routes) {
      List<String> row =
          List.of(
              route.url(),
              route.service(),
              certificate(route, now),
              status(route),
              requests(route),
              errors(route),
              latency(route),
              target(route),
              route.issuer(),
              route.message());
      table.addRow(row.subList(0, header.size()));
    }
    return wide ? table : table.addFooter(problems(routes));
  }

  /** Returns each distinct problem once, below the names of the routes that have it. */
  private static String problems(List<RouteView> routes) {
    Map<String, List<String>> namesByMessage = new LinkedHashMap<>();
    routes.stream()
        .filter(route -> !route.message().isEmpty())
        .forEach(route ->
            namesByMessage
                .computeIfAbsent(route.message(), _ -> new ArrayList<>())
                .add(route.name()));
    StringBuilder out = new StringBuilder();
    namesByMessage.forEach((message, names) -> {
      int named = Math.min(names.size(), MAX_NAMED_ROUTES);
      out.append('\n')
          .append(String.join(", ", names.subList(0, named)))
          .append(named < names.size() ? " and " + (names.size() - named) + " more" : "")
          .append(":\n  ")
          .append(message)
          .append('\n');
    });
    return out.toString();
  }

  /** Returns the URLs after an apply, with the status of each route that is not ready. */
  public static String summary(List<RouteView> routes) {
    if (routes.isEmpty()) {
      return "";
    }
    LineBuilder out = new LineBuilder();
    out.add("Routes:");
    routes.forEach(route ->
        out.add(
            "  "
                + route.url()
                + (isReady(route) ? "" : " (" + route.state() + "): " + route.message())));
    out.addIf(
        !routes.stream().allMatch(RouteFormatter::isReady),
        "To check their status, run 'skep route ls'.");
    return out.text();
  }

  /** Adds the routes to the details of a service. */
  static void describe(List<RouteView> routes, Instant now, LineBuilder out) {
    out.addIf(!routes.isEmpty(), "Routes:");
    for (RouteView route : routes) {
      out.add(" URL:\t\t" + route.url());
      out.add("  Target:\t" + target(route));
      out.add("  Certificate:\t" + certificate(route, now));
      out.add("  Status:\t" + status(route) + (isReady(route) ? "" : ": " + route.message()));
      out.addIf(
          route.traffic() != null, "  Requests:\t" + requests(route) + " in the last 5 minutes");
      out.addIf(served(route).isPresent(), "  Errors:\t" + errors(route));
      out.addIf(served(route).isPresent(), "  Latency:\t" + latency(route));
    }
  }

  private static String requests(RouteView route) {
    return route.traffic() == null ? "-" : String.valueOf(route.traffic().requests());
  }

  private static String errors(RouteView route) {
    return served(route)
        .map(it -> {
          long percent = 100 * it.errors() / it.requests();
          return it.errors() == 0
              ? "0"
              : "%s (%s%%)".formatted(it.errors(), percent == 0 ? "<1" : percent);
        })
        .orElse("-");
  }

  private static String latency(RouteView route) {
    return served(route).map(it -> it.latencyMillis() + "ms").orElse("-");
  }

  private static Optional<RouteView.Traffic> served(RouteView route) {
    return Optional.ofNullable(route.traffic()).filter(it -> it.requests() > 0);
  }

  private static boolean isReady(RouteView route) {
    return route.state().equals(RouteView.READY);
  }

  private static String status(RouteView route) {
    return route.state()
        + (route.reason().isEmpty() || route.is(HealthReason.SUSPENDED)
            ? ""
            : " (" + route.reason() + ")");
  }

  private static String target(RouteView route) {
    return route.redirect().isEmpty() ? "port " + route.port() : route.redirect();
  }

  private static String certificate(RouteView route, Instant now) {
    @Nullable Instant expiresAt = route.expiresAt();
    if (expiresAt == null) {
      return route.tls().equals("none") ? "none" : route.tls() + ", not issued";
    } else if (!expiresAt.isAfter(now)) {
      return route.tls() + ", expired";
    }
    Duration left = Duration.between(now, expiresAt);
    // Weeks and months are too coarse for certificates that last 90 days.
    return route.tls()
        + ", expires in "
        + (left.toDays() > 1
            ? left.toDays() + " days"
            : HumanDuration.format(left).toLowerCase(Locale.ROOT));
  }
}

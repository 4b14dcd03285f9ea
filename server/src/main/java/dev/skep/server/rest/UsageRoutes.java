package dev.skep.server.rest;

import static io.vertx.core.http.HttpMethod.GET;

import dev.skep.admission.decision.Rejection;
import dev.skep.agent.history.HistoryQuery;
import dev.skep.manifests.values.GoDuration;
import dev.skep.manifests.values.InvalidValueException;
import dev.skep.server.rest.ApiRoute.Command;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** API routes for the resource usage of nodes and tasks, and for the autoscaler. */
final class UsageRoutes {
  private UsageRoutes() {}

  static List<ApiRoute> all() {
    return List.of(
        new Command(GET, "/usage", UsageRoutes::clusterUsage),
        new Command(GET, "/services/{ref}/metric-history", UsageRoutes::serviceHistory),
        new Command(
            GET,
            "/nodes/{ref}/metric-history",
            context -> context.ops().usage().nodeHistory(context.ref(), range(context))),
        new Command(GET, "/node/metric-history", UsageRoutes::localHistory),
        new Command(
            GET, "/tasks/{ref}/usage", context -> context.ops().usage().ofTask(context.ref())),
        new Command(
            GET, "/nodes/{ref}/disk", context -> context.ops().usage().ofDisks(context.ref())),
        new Command(GET, "/node/disk", context -> context.ops().usage().ofLocalDisks()),
        new Command(GET, "/services/{ref}/autoscale", UsageRoutes::autoscale),
        new Command(
            GET,
            "/node/requests",
            context -> CompletableFuture.completedStage(context.ops().autoscale().localRequests())),
        new Command(
            GET,
            "/node/updates",
            context ->
                CompletableFuture.completedStage(context.ops().services().localUpdateCounts())),
        new Command(
            GET,
            "/node/usage",
            context -> CompletableFuture.completedStage(context.ops().usage().ofLocalNode())),
        new Command(
            GET,
            "/node/usage/{task}",
            context ->
                CompletableFuture.completedStage(
                    context.ops().usage().ofLocalTask(context.pathParam("task")))));
  }

  private static CompletionStage<?> serviceHistory(RequestContext context) {
    return context
        .ops()
        .usage()
        .serviceHistory(context.ref(), context.queryParam("route").orElse(""), range(context));
  }

  private static CompletionStage<?> localHistory(RequestContext context) {
    return context
        .ops()
        .usage()
        .localHistory(
            new HistoryQuery(
                context.queryParam("service").orElse(""),
                context.queryParam("route").orElse(""),
                until(context),
                range(context)));
  }

  private static Instant until(RequestContext context) {
    String text = context.queryParam("until").orElse("");
    try {
      return OffsetDateTime.parse(text).toInstant();
    } catch (DateTimeParseException e) {
      throw Rejection.invalid("invalid until '" + text + "': expected an RFC 3339 time");
    }
  }

  private static Duration range(RequestContext context) {
    String text = context.queryParam("range").orElse("24h");
    String message =
        "invalid range '%s': expected a duration from 1m to %dh"
            .formatted(text, HistoryQuery.RETENTION.toHours());
    try {
      Duration range = GoDuration.parse(text);
      if (range.toMinutes() < 1 || range.compareTo(HistoryQuery.RETENTION) > 0) {
        throw Rejection.invalid(message);
      }
      return range.truncatedTo(ChronoUnit.MINUTES);
    } catch (InvalidValueException e) {
      throw Rejection.invalid(message);
    }
  }

  private static CompletionStage<?> autoscale(RequestContext context) {
    boolean local = context.queryParam("local").equals(Optional.of("true"));
    return context.ops().autoscale().status(context.ref(), local);
  }

  private static CompletionStage<?> clusterUsage(RequestContext context) {
    boolean withTasks = !context.queryParam("tasks").equals(Optional.of("false"));
    return context.ops().usage().ofCluster(withTasks);
  }
}

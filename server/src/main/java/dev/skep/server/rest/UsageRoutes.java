package dev.skep.server.rest;

import static io.vertx.core.http.HttpMethod.GET;

import dev.skep.server.rest.ApiRoute.Command;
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

  private static CompletionStage<?> autoscale(RequestContext context) {
    boolean local = context.queryParam("local").equals(Optional.of("true"));
    return context.ops().autoscale().status(context.ref(), local);
  }

  private static CompletionStage<?> clusterUsage(RequestContext context) {
    boolean withTasks = !context.queryParam("tasks").equals(Optional.of("false"));
    return context.ops().usage().ofCluster(withTasks);
  }
}

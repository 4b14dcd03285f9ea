package dev.skep.server.rest;

import io.vertx.core.http.HttpMethod;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** API routes for the resource usage of nodes and tasks. */
final class UsageRoutes {
  private UsageRoutes() {}

  static List<ApiRoute> all() {
    return List.of(
        get(
            "/usage",
            context ->
                context
                    .ops()
                    .usage()
                    .ofCluster(
                        context.principal(),
                        !context.queryParam("tasks").equals(Optional.of("false")))),
        get(
            "/tasks/{ref}/usage",
            context -> context.ops().usage().ofTask(context.principal(), context.ref())),
        get(
            "/node/usage",
            context ->
                CompletableFuture.completedStage(
                    context.ops().usage().ofLocalNode(context.principal()))),
        get(
            "/node/usage/{task}",
            context ->
                CompletableFuture.completedStage(
                    context
                        .ops()
                        .usage()
                        .ofLocalTask(context.principal(), context.pathParam("task")))));
  }

  private static ApiRoute get(String path, ApiRoute.Action action) {
    return ApiRoute.Command.of(HttpMethod.GET, path, action);
  }
}

package dev.skep.server.rest;

import static io.vertx.core.http.HttpMethod.GET;

import dev.skep.server.rest.ApiRoute.Command;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** API routes for the cluster's status summary. */
final class StatusRoutes {
  private StatusRoutes() {}

  static List<ApiRoute> all() {
    return List.of(
        new Command(GET, "/status", context -> context.ops().status().ofCluster()),
        new Command(
            GET,
            "/node/status",
            context -> CompletableFuture.completedStage(context.ops().status().ofLocalNode())),
        new Command(
            GET,
            "/node/http-proxy",
            context -> CompletableFuture.completedStage(context.ops().status().localHttpProxy())));
  }
}

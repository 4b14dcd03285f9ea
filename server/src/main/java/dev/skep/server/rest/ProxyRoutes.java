package dev.skep.server.rest;

import static dev.skep.server.rest.NativeApi.MAX_BODY_BYTES;
import static io.vertx.core.http.HttpMethod.GET;
import static io.vertx.core.http.HttpMethod.POST;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.api.model.Service;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.rest.RouteView;
import dev.skep.api.wire.rest.SuspendRouteRequest;
import dev.skep.controllers.health.RouteHealth;
import dev.skep.server.ops.view.ObjectViews;
import dev.skep.server.ops.view.RouteViews;
import dev.skep.server.rest.ApiRoute.Command;
import dev.skep.server.rest.ApiRoute.Read;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** API routes for the HTTP routes that the proxy serves. */
final class ProxyRoutes {
  private ProxyRoutes() {}

  static List<ApiRoute> all() {
    return List.of(
        new Read(
            "/routes", (state, context) -> context.ops().traffic().addTo(list(state, context))),
        new Command(
            GET,
            "/node/traffic",
            context -> CompletableFuture.completedStage(context.ops().traffic().ofLocalNode())),
        new Command(
            GET,
            "/node/route-traffic",
            context -> CompletableFuture.completedStage(context.ops().traffic().collected())),
        new Command(
            GET,
            "/node/suspensions",
            context -> CompletableFuture.completedStage(context.ops().routes().localSuspensions())),
        new Read(
            "/routes/{host}/suspension",
            (state, context) -> context.ops().routes().suspension(state, host(context))),
        new Command(
            POST,
            "/routes/{host}/suspend",
            MAX_BODY_BYTES,
            context ->
                context
                    .ops()
                    .routes()
                    .suspend(host(context), context.body(SuspendRouteRequest.class).allow())),
        new Command(
            POST, "/routes/{host}/resume", context -> context.ops().routes().resume(host(context))),
        new Command(POST, "/routes/{host}/renew", ProxyRoutes::renew));
  }

  private static String host(RequestContext context) {
    return context.pathParam("host").toLowerCase(Locale.ROOT);
  }

  private static List<RouteView> list(ClusterState state, RequestContext context) {
    Optional<String> stack = context.queryParam("stack");
    Optional<Service> selected =
        context.queryParam("service").map(ref -> ObjectLookup.service(state, ref));
    return RouteViews.all(
        context.routeHealth(state),
        service ->
            stack.map(ObjectViews.stackOf(service)::equals).orElse(true)
                && selected.map(service::equals).orElse(true));
  }

  private static CompletionStage<List<RouteView>> renew(RequestContext context) {
    String host = host(context);
    return context
        .ops()
        .routes()
        .renew(host)
        .thenApplyAsync(state -> {
          RouteHealth health = context.routeHealth(state);
          return state.routes(host).stream().map(entry -> RouteViews.of(health, entry)).toList();
        });
  }
}

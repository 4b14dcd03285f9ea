package dev.skep.server.ops.usage;

import dev.skep.agent.usage.NodeUsage;
import dev.skep.api.Id;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.rest.UsageView;
import dev.skep.server.cluster.membership.NodeInfo;
import dev.skep.server.cluster.membership.NodeLifecycle;
import dev.skep.server.rest.AuthorizedRoute;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpMethod;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;

/** The native API routes for the resource usage of nodes and tasks. */
public final class UsageApi {
  private final Vertx vertx;
  private final NodeLifecycle lifecycle;
  private final ClusterUsage usage;

  /** Creates the routes for cluster-wide and local resource usage. */
  public UsageApi(
      Vertx vertx, NodeLifecycle lifecycle, DaemonAddressResolver daemons, InstantSource clock) {
    this.vertx = vertx;
    this.lifecycle = lifecycle;
    this.usage = new ClusterUsage(vertx, daemons, clock);
  }

  /** Returns all resource usage routes. */
  public static List<AuthorizedRoute<UsageApi>> routes() {
    return List.of(
        route("/usage", (api, context) -> api.toFuture(api.all(context))),
        route(
            "/tasks/{ref}/usage",
            (api, context) ->
                api.toFuture(api.usage.taskHistory(api.state(), context.pathParam("ref")))),
        route("/node/usage", (api, _) -> api.runBlocking(api::node)),
        route("/node/usage/{task}", (api, context) -> api.runBlocking(() -> api.task(context))));
  }

  private static AuthorizedRoute<UsageApi> route(
      String path, BiFunction<UsageApi, RoutingContext, Future<?>> handler) {
    return new AuthorizedRoute<>(
        HttpMethod.GET, path, (api, context) -> api.respond(context, handler.apply(api, context)));
  }

  /** Registers the routes with a router, ahead of its existing routes. */
  public void addTo(Router router) {
    routes().forEach(route -> route.addTo(router, this));
  }

  private ClusterState state() {
    return lifecycle.cluster().store().state();
  }

  /**
   * Returns the resource usage of all nodes. With {@code tasks=false}, the potentially large
   * per-task data is omitted.
   */
  private CompletionStage<UsageView> all(RoutingContext context) {
    boolean tasks = !"false".equals(context.request().getParam("tasks"));
    return usage.collect(state()).thenApply(all -> tasks ? all : UsageViews.withoutTasks(all));
  }

  private Future<?> toFuture(CompletionStage<?> stage) {
    return Future.fromCompletionStage(stage, vertx.getOrCreateContext());
  }

  /** Returns the resource usage of the local node. */
  private Object node() {
    NodeUsage latest = lifecycle.usage().latest();
    NodeInfo info = lifecycle.info();
    String id = info.node().map(Id::toString).orElse("");
    return UsageViews.node(id, info.host().hostname(), latest);
  }

  private Object task(RoutingContext context) {
    Id task = ClusterUsage.parseTaskId(context.pathParam("task"));
    return UsageViews.history(task.toString(), lifecycle.usage().samplesOf(task));
  }

  /**
   * Runs a query on a worker thread, because the usage meter may block while it reads its files.
   */
  private Future<?> runBlocking(Callable<Object> query) {
    return vertx.executeBlocking(query, false);
  }

  private void respond(RoutingContext context, Future<?> result) {
    result
        .compose(found -> vertx.executeBlocking(() -> ApiCodec.encode(found), false))
        .onSuccess(json ->
            context.response().putHeader("Content-Type", "application/json").end(json + "\n"))
        .onFailure(context::fail);
  }
}

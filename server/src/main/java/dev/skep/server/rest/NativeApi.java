package dev.skep.server.rest;

import dev.skep.api.state.ClusterState;
import dev.skep.api.store.Store;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.server.cluster.membership.NodeLifecycle;
import dev.skep.server.ops.images.ImageLookup;
import dev.skep.server.ops.logs.ClusterLogs;
import dev.skep.server.ops.watch.EventSink;
import dev.skep.server.ops.watch.ObjectFeed;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.handler.BodyHandler;
import java.util.ArrayList;
import java.util.List;

/** The daemon's native HTTP API. */
public final class NativeApi {
  /** The path prefix of all routes. */
  public static final String PREFIX = "/skep/v1";

  /**
   * Response header with the store revision that the response reflects. A client can start a watch
   * from this revision.
   */
  static final String REVISION_HEADER = "Skep-Revision";

  /** Default limit for request bodies. It is ample for any request that does not contain files. */
  static final long MAX_BODY_BYTES = 64 * 1024;

  private static final int TOO_LARGE = 413;

  private final Vertx vertx;
  private final NodeLifecycle lifecycle;
  private final ImageLookup images;
  private final ApiRoute.Sources sources;

  /**
   * Creates the API for a node.
   *
   * @param images resolves the images referenced by requests
   * @param logs provides the logs of all tasks
   */
  public NativeApi(Vertx vertx, NodeLifecycle lifecycle, ImageLookup images, ClusterLogs logs) {
    this.vertx = vertx;
    this.lifecycle = lifecycle;
    this.images = images;
    this.sources =
        new ApiRoute.Sources(vertx, lifecycle, logs, new WatchEventCache(), new ObjectFeed(vertx));
  }

  /** Returns all routes. */
  static List<ApiRoute> routes() {
    List<ApiRoute> routes = new ArrayList<>();
    routes.addAll(SwarmRoutes.all());
    routes.addAll(StackRoutes.all());
    routes.addAll(ServiceRoutes.all());
    routes.addAll(NodeRoutes.all());
    routes.addAll(ApplySetRoutes.all());
    routes.addAll(ObjectRoutes.all());
    routes.add(new ApiRoute.Read("/events", EventViews::of));
    routes.add(new ApiRoute.Stream("/watch", WatchStream::open));
    routes.add(new ApiRoute.Stream("/logs", LogEvents::open));
    return List.copyOf(routes);
  }

  /**
   * Creates a router with the API mounted under {@link #PREFIX}. Callers may add further routes to
   * it.
   */
  public Router router() {
    Router api = Router.router(vertx);
    api.route().handler(NativeApi::requireManager);
    for (ApiRoute route : routes()) {
      var mounted =
          api.route(route.method(), route.path().replaceAll("\\{(\\w+)}", ":$1"))
              .failureHandler(NativeApi::handleFailure);
      switch (route) {
        case ApiRoute.Read read -> mounted.handler(context -> read(context, read.view()));
        case ApiRoute.Command command ->
            mounted
                .handler(BodyHandler.create(false).setBodyLimit(command.maxBodyBytes()))
                .handler(context -> execute(context, command.action()));
        case ApiRoute.Stream stream ->
            mounted
                .handler(NativeApi::requireSameOrigin)
                .handler(context -> stream.opener().open(sources, context));
      }
    }
    api.route().handler(NativeApi::noSuchRoute);
    Router router = Router.router(vertx);
    router.route(PREFIX + "/*").subRouter(api);
    return router;
  }

  /** Rejects callers that are not allowed to manage the cluster. */
  public static void requireManager(RoutingContext context) {
    if (Caller.of(context.request()).canManage()) {
      context.next();
    } else {
      String message = "this endpoint is only available on the local socket and to managers";
      fail(context, new ApiException(403, ErrorResponse.of(ErrorResponse.REJECTED, message)));
    }
  }

  /** Rejects cross-origin WebSocket requests, which browsers do not block. */
  private static void requireSameOrigin(RoutingContext context) {
    if (!EventSink.isWebSocketRequest(context.request())
        || Caller.isSameOrigin(context.request())) {
      context.next();
    } else {
      String message =
          "cross-origin WebSocket requests are not allowed; if you use a proxy, it must forward the"
              + " Host header";
      fail(context, new ApiException(403, ErrorResponse.of(ErrorResponse.REJECTED, message)));
    }
  }

  private static void noSuchRoute(RoutingContext context) {
    String message =
        "no such route: " + context.request().method() + " " + context.request().path();
    fail(context, new ApiException(404, ErrorResponse.of(ErrorResponse.NO_SUCH_ROUTE, message)));
  }

  private void read(RoutingContext context, ApiRoute.View view) {
    RequestContext requestContext = new RequestContext(context, lifecycle, images);
    onWorker(() -> lifecycle.cluster().store())
        .compose(store ->
            readState(store, requestContext.isSet("fresh") || isBehind(store, requestContext)))
        .compose(state ->
            onWorker(() -> ApiCodec.encode(view.render(state, requestContext)))
                .onSuccess(json -> {
                  context.response().putHeader(REVISION_HEADER, state.revision().toString());
                  send(context.response(), json);
                }))
        .onFailure(failure -> fail(context, failure));
  }

  /**
   * Returns whether the local state does not yet include the commit that the request refers to.
   * Such a request must not be served from the local state.
   */
  private static boolean isBehind(Store store, RequestContext requestContext) {
    return requestContext.changeRevision().orElse(0) > store.state().revision().value();
  }

  private Future<ClusterState> readState(Store store, boolean fresh) {
    return fresh
        ? Future.fromCompletionStage(store.latest(), vertx.getOrCreateContext())
        : Future.succeededFuture(store.state());
  }

  private void execute(RoutingContext context, ApiRoute.Action action) {
    RequestContext requestContext = new RequestContext(context, lifecycle, images);
    onWorker(() -> action.handle(requestContext))
        .compose(stage -> Future.fromCompletionStage(stage, vertx.getOrCreateContext()))
        .compose(result -> onWorker(() -> ApiCodec.encode(result)))
        .onSuccess(json -> send(context.response(), json))
        .onFailure(failure -> fail(context, failure));
  }

  private <T> Future<T> onWorker(java.util.concurrent.Callable<T> work) {
    return vertx.executeBlocking(work, false);
  }

  private static void send(HttpServerResponse response, String json) {
    if (!response.closed()) {
      response.putHeader("Content-Type", "application/json").end(json + "\n");
    }
  }

  /**
   * Sends the error response for a failed request. A request rejected by the router itself has a
   * status code but no exception.
   */
  public static void handleFailure(RoutingContext context) {
    Throwable failure = context.failure();
    if (context.statusCode() == TOO_LARGE) {
      String message = "request body is too large for this route";
      fail(
          context, new ApiException(TOO_LARGE, ErrorResponse.of(ErrorResponse.TOO_LARGE, message)));
    } else if (failure == null) {
      fail(context, ApiException.invalid("request rejected with status " + context.statusCode()));
    } else {
      fail(context, failure);
    }
  }

  /** Sends the error response that {@link ApiErrors} defines for the failure. */
  public static void fail(RoutingContext context, Throwable failure) {
    ApiErrors.HttpError error = ApiErrors.of(failure);
    HttpServerResponse response = context.response();
    if (!response.headWritten() && !response.closed()) {
      response.setStatusCode(error.status());
      send(response, ApiCodec.encode(error.body()));
    }
  }
}

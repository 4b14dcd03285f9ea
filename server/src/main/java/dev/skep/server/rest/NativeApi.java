package dev.skep.server.rest;

import static io.vertx.core.http.HttpMethod.GET;

import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Quantities;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.server.engineproxy.BrowserTerminal;
import dev.skep.server.engineproxy.EngineProxy;
import dev.skep.server.http.Authentication;
import dev.skep.server.http.HttpExchanges;
import dev.skep.server.http.LargeBodyQueue;
import dev.skep.server.http.RequestAuditor;
import dev.skep.server.ops.ClusterReader;
import dev.skep.server.ops.Operations;
import dev.skep.server.rest.ApiRoute.Command;
import dev.skep.server.rest.ApiRoute.Read;
import dev.skep.server.rest.ApiRoute.Stream;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.handler.BodyHandler;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.regex.Pattern;

/** The daemon's native HTTP API. */
public final class NativeApi implements AutoCloseable {
  /** The path prefix of all routes. */
  public static final String PREFIX = "/skep/v1";

  /**
   * Response header with the store revision that the response reflects. A client can start a watch
   * from this revision.
   */
  static final String REVISION_HEADER = "Skep-Revision";

  /** Default limit for request bodies. It is ample for any request that does not contain files. */
  static final long MAX_BODY_BYTES = 64 * 1024;

  private static final Pattern FORM_TYPE = Pattern.compile("(?i)multipart/|form-urlencoded");

  private record NoFields() {}

  private final Vertx vertx;
  private final Operations.Factory operations;
  private final WatchEventCache watchEvents = new WatchEventCache();
  private final EngineProxy proxy = new EngineProxy();
  private final BrowserTerminal terminals;

  /** Creates the API for a node. */
  public NativeApi(Vertx vertx, Operations.Factory operations) {
    this.vertx = vertx;
    this.operations = operations;
    this.terminals = new BrowserTerminal(vertx);
  }

  /** Closes the connections that are being relayed. */
  @Override
  public void close() {
    proxy.close();
  }

  /** Returns all routes. */
  static List<ApiRoute> routes() {
    List<ApiRoute> routes = new ArrayList<>();
    routes.addAll(SwarmRoutes.all());
    routes.addAll(StatusRoutes.all());
    routes.addAll(StackRoutes.all());
    routes.addAll(ServiceRoutes.all());
    routes.addAll(NodeRoutes.all());
    routes.addAll(ApplySetRoutes.all());
    routes.addAll(GitSourceRoutes.all());
    routes.addAll(ProxyRoutes.all());
    routes.addAll(JobRoutes.all());
    routes.addAll(ObjectRoutes.all());
    routes.addAll(VolumeRoutes.all());
    routes.addAll(ImageRoutes.all());
    routes.addAll(BackupRoutes.all());
    routes.addAll(ContainerRoutes.all());
    routes.addAll(AuditRoutes.all());
    routes.addAll(UsageRoutes.all());
    routes.addAll(TokenRoutes.all());
    routes.addAll(NetworkCheckRoutes.all());
    routes.add(new Read("/events", EventViews::of));
    routes.add(new Stream(GET, "/watch", WatchStream::open));
    routes.addAll(LogRoutes.all());
    return List.copyOf(routes);
  }

  /**
   * Creates a router with the API mounted under {@link #PREFIX}. Callers may add further routes to
   * it.
   */
  public Router router() {
    Router api = Router.router(vertx);
    api.route().handler(Authentication::requireAccess);
    api.route().handler(NativeApi::ignoreFormType);
    LargeBodyQueue largeBodies = new LargeBodyQueue();
    for (ApiRoute route : routes()) {
      var mounted =
          api.route(route.method(), route.path().replaceAll("\\{(\\w+)}", ":$1"))
              .failureHandler(context -> handleFailure(context, route));
      switch (route) {
        case Read read -> mounted.handler(context -> read(context, read.view()));
        case Command command ->
            mounted
                .handler(largeBodies)
                .handler(BodyHandler.create(false).setBodyLimit(command.bodyLimit()))
                .handler(
                    context -> LargeBodyQueue.process(context, () -> execute(context, command)));
        case Stream stream -> {
          if (stream.maxBodyBytes() > 0) {
            mounted.handler(BodyHandler.create(false).setBodyLimit(stream.maxBodyBytes()));
          }
          mounted.handler(this::requireSameOrigin).handler(context -> open(context, stream));
        }
      }
    }
    api.route().handler(this::noSuchRoute);
    Router router = Router.router(vertx);
    router.route().handler(this::requireValidUrl);
    router.route(PREFIX + "/*").subRouter(api);
    return router;
  }

  /** Rejects an invalid escape sequence, on which each later use of the URL would throw. */
  private void requireValidUrl(RoutingContext context) {
    try {
      context.normalizedPath();
      context.request().params();
    } catch (IllegalArgumentException e) {
      fail(context, ApiException.invalid("malformed URL: write a literal % as %25"));
      return;
    }
    context.next();
  }

  /**
   * Keeps the router from decoding or discarding a body as a form. The API has no forms, and {@code
   * curl -d} sends JSON with the type of one.
   */
  private static void ignoreFormType(RoutingContext context) {
    MultiMap headers = context.request().headers();
    if (FORM_TYPE.matcher(String.valueOf(headers.get(HttpHeaders.CONTENT_TYPE))).find()) {
      headers.remove(HttpHeaders.CONTENT_TYPE);
    }
    context.next();
  }

  /**
   * Rejects cross-origin WebSocket requests, which browsers do not block. The check covers all
   * upgrade requests, because the Upgrade header can list several protocols.
   */
  private void requireSameOrigin(RoutingContext context) {
    if (!context.request().headers().contains("Upgrade")
        || Authentication.isSameOrigin(context.request())) {
      context.next();
    } else {
      String message =
          "cross-origin WebSocket requests are not allowed; if you use a proxy, it must forward the"
              + " Host header";
      fail(context, new ApiException(403, ErrorResponse.REJECTED, message));
    }
  }

  private void noSuchRoute(RoutingContext context) {
    String message =
        "no such route: " + context.request().method() + " " + context.request().path();
    fail(context, new ApiException(404, ErrorResponse.NO_SUCH_ROUTE, message));
  }

  private RequestAuditor auditor(RoutingContext context) {
    return RequestAuditor.of(context, operations);
  }

  private RequestContext request(RoutingContext context) {
    Operations ops = auditor(context).operations();
    return new RequestContext(context, ops, watchEvents, proxy, terminals);
  }

  private void read(RoutingContext context, ApiRoute.View view) {
    RequestContext request = request(context);
    onWorker(request::reader)
        .compose(reader -> readState(reader, request))
        .compose(state ->
            render(view, state, request)
                .onSuccess(json ->
                    send(
                        context.response().putHeader(REVISION_HEADER, state.revision().toString()),
                        json)))
        .onFailure(failure -> fail(context, failure));
  }

  /**
   * Returns the local state, unless the request needs the latest state or a commit that is missing
   * locally.
   */
  private Future<ClusterState> readState(ClusterReader reader, RequestContext request) {
    ClusterState local = reader.state();
    return request.isSet("fresh") || request.changeRevision().orElse(0) > local.revision().value()
        ? Future.fromCompletionStage(reader.latest(), vertx.getOrCreateContext())
        : Future.succeededFuture(local);
  }

  private Future<String> render(ApiRoute.View view, ClusterState state, RequestContext request) {
    return onWorker(
            () -> {
              Object body = view.render(state, request);
              return body instanceof CompletionStage<?> pending
                  ? pending.thenApplyAsync(ApiCodec::encode)
                  : CompletableFuture.completedStage(ApiCodec.encode(body));
            })
        .compose(json -> Future.fromCompletionStage(json, vertx.getOrCreateContext()));
  }

  /** Sends a successful response. */
  private static void send(HttpServerResponse response, String json) {
    HttpExchanges.sendJson(response, HttpResponseStatus.OK.code(), json);
  }

  private Future<?> execute(RoutingContext context, Command command) {
    RequestContext requestContext = request(context);
    return onWorker(
            () -> {
              checkOptions(command, requestContext);
              if (!command.readsBody()) {
                requestContext.body(NoFields.class);
              }
              return command.action().handle(requestContext);
            })
        .compose(stage -> Future.fromCompletionStage(stage, vertx.getOrCreateContext()))
        .compose(result -> {
          if (!(result instanceof ChangeReport report && report.dryRun())) {
            auditor(context).completed(HttpResponseStatus.OK.code());
          }
          return onWorker(() -> ApiCodec.encode(result));
        })
        .onSuccess(json -> send(context.response(), json))
        .onFailure(failure -> fail(context, failure));
  }

  private void open(RoutingContext context, Stream stream) {
    RequestContext request = request(context);
    checkOptions(stream, request);
    stream.handler().accept(request);
    if (!context.failed()) {
      auditor(context).relayed();
    }
  }

  /** Rejects a change if its route would ignore an option. */
  private static void checkOptions(ApiRoute route, RequestContext request) {
    if (route.makesChanges()) {
      route.parameters().check(request.routing().queryParams(), route.dryRun());
      route.dryRun().checkBody(request);
    }
  }

  private <T> Future<T> onWorker(Callable<T> work) {
    return vertx.executeBlocking(work, false);
  }

  /**
   * Sends the error response for a failed request. A request rejected by the router itself has a
   * status code but no exception.
   */
  private void handleFailure(RoutingContext context, ApiRoute route) {
    if (context.statusCode() == HttpResponseStatus.REQUEST_ENTITY_TOO_LARGE.code()) {
      String message =
          "request body is too large for this route"
              + (route instanceof Command command
                  ? "; the limit is " + Quantities.bytes(command.bodyLimit())
                  : "");
      fail(context, new ApiException(context.statusCode(), ErrorResponse.TOO_LARGE, message));
    } else {
      fail(
          context,
          HttpExchanges.handlerFailure(context)
              .orElseGet(() -> ApiException.invalid("malformed request")));
    }
  }

  /** Sends the error response that {@link ApiErrors} defines for the failure. */
  private void fail(RoutingContext context, Throwable failure) {
    ApiException error = ApiErrors.of(failure);
    auditor(context).failed(error.status(), failure);
    HttpExchanges.sendJson(context.response(), error.status(), ApiCodec.encode(error.body()));
  }
}

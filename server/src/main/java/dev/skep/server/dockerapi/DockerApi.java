package dev.skep.server.dockerapi;

import dev.skep.api.wire.docker.ApiVersion;
import dev.skep.api.wire.docker.ApiVersionRange;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Tree;
import dev.skep.server.engineproxy.EngineAddress;
import dev.skep.server.engineproxy.EngineProxy;
import dev.skep.server.engineproxy.EngineRelay;
import dev.skep.server.http.Authentication;
import dev.skep.server.http.HttpExchanges;
import dev.skep.server.http.LargeBodyQueue;
import dev.skep.server.http.RequestAuditor;
import dev.skep.server.httpclient.BufferedResponse;
import dev.skep.server.ops.ClusterReader;
import dev.skep.server.ops.Operations;
import dev.skep.server.ops.access.Authorizer;
import dev.skep.server.ops.access.Permission;
import dev.skep.server.ops.logs.LogQuery;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.handler.BodyHandler;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** Serves the Docker Engine API for one daemon. */
public final class DockerApi implements AutoCloseable {

  /**
   * Maximum size of a request body that is handled on the event loop, in bytes. Larger bodies would
   * delay other requests on the same thread.
   */
  private static final int MAX_INLINE_BODY_BYTES = 16 * 1024;

  private final Vertx vertx;
  private final Operations.Factory operations;
  private final EngineRelay engine;
  private final EngineProxy proxy = new EngineProxy();
  private final NetworkIdMap.History networkIds = new NetworkIdMap.History();
  private final ServiceJsonCache serviceJsonCache = new ServiceJsonCache();

  /**
   * Creates the API for a node.
   *
   * @param engine the address of the node's container engine, or empty if it has none
   */
  public DockerApi(Vertx vertx, Operations.Factory operations, Optional<EngineAddress> engine) {
    this.vertx = vertx;
    this.operations = operations;
    this.engine = new EngineRelay(vertx, engine);
  }

  /**
   * Returns all routes that are not simply proxied to the engine. More specific routes come first.
   */
  static List<DockerRoute> routes() {
    List<DockerRoute> routes = new ArrayList<>();
    routes.addAll(SystemHandlers.routes());
    routes.addAll(SwarmHandlers.routes());
    routes.addAll(NodeHandlers.routes());
    routes.addAll(ServiceHandlers.routes());
    routes.addAll(TaskHandlers.routes());
    routes.addAll(PayloadHandlers.routes());
    routes.addAll(NetworkHandlers.routes());
    routes.addAll(NetworkConnectHandlers.routes());
    routes.addAll(VolumeHandlers.routes());
    return List.copyOf(routes);
  }

  /** Registers the API's routes with the daemon's router. */
  public void addTo(Router router) {
    router.route().handler(this::checkAccess).failureHandler(this::handleFailure);
    router.routeWithRegex("(?:/v[0-9.]+)?/_ping").handler(this::ping);
    router.routeWithRegex(HttpMethod.GET, "(?:/v[0-9.]+)?/events").handler(this::events);
    router.routeWithRegex(HttpMethod.GET, LogHandlers.PATH).handler(this::logs);
    LargeBodyQueue largeBodies = new LargeBodyQueue();
    for (DockerRoute route : routes()) {
      router
          .routeWithRegex(route.method(), route.pattern())
          .handler(largeBodies)
          .handler(BodyHandler.create(false).setBodyLimit(DockerRoute.MAX_BODY_BYTES))
          .handler(context -> LargeBodyQueue.process(context, () -> handle(context, route)));
    }
    for (DockerRoute route : EngineSubstitutes.routes()) {
      router
          .routeWithRegex(route.method(), route.pattern())
          .handler(context -> substitute(context, route));
    }
    router.route().handler(this::passThrough);
  }

  @Override
  public void close() {
    proxy.close();
  }

  /**
   * Checks that the client may use the API, and that its API version is supported. A version that
   * is too old for the engine is rejected on every route, as in Docker Swarm. Otherwise, a client
   * would work only until it needs the engine.
   */
  private void checkAccess(RoutingContext context) {
    Authorizer.require(Authentication.principalOf(context.request()), Permission.NODE_READ);
    Optional<ApiVersion> version = ApiVersion.of(context.request().path());
    if (version.isEmpty()) {
      context.next();
      return;
    }
    CompletableFuture<Optional<ApiVersionRange>> versions = engine.versions().toCompletableFuture();
    if (versions.isDone()) {
      checkVersion(context, version.get(), versions.join());
      return;
    }
    // Pause the request so that its body is not discarded while the engine is queried.
    context.request().pause();
    Future.fromCompletionStage(versions, vertx.getOrCreateContext())
        .onSuccess(range -> {
          context.request().resume();
          checkVersion(context, version.get(), range);
        });
  }

  private void checkVersion(
      RoutingContext context, ApiVersion version, Optional<ApiVersionRange> engineVersions) {
    ApiVersionRange advertised = engineVersions.orElse(ApiVersionRange.DEFAULT).advertised();
    // The cluster's routes also accept newer clients than an old engine does.
    new ApiVersionRange(advertised.min(), advertised.max().atLeast(ApiVersion.NEWEST_TESTED))
        .unsupportedReason(version)
        .ifPresentOrElse(reason -> fail(context, DockerException.invalid(reason)), context::next);
  }

  private RequestAuditor auditor(RoutingContext context) {
    return RequestAuditor.of(context, operations);
  }

  private DockerRequest request(RoutingContext context) {
    Operations ops = auditor(context).operations();
    return new DockerRequest(context, ops, engine, networkIds, serviceJsonCache);
  }

  private void passThrough(RoutingContext context) {
    DockerRequest request = request(context);
    proxy.forward(context.request(), request.ops().containers().localEngine(), request.uri());
    auditor(context).relayed();
  }

  private void substitute(RoutingContext context, DockerRoute route) {
    if (request(context).hasEngineAccess()) {
      passThrough(context);
    } else {
      handle(context, route);
    }
  }

  private Future<?> handle(RoutingContext context, DockerRoute route) {
    DockerRequest request = request(context);
    return invokeHandler(
            request, route, context.body().length() <= MAX_INLINE_BODY_BYTES && route.inline())
        .compose(stage -> Future.fromCompletionStage(stage, vertx.getOrCreateContext()))
        .compose(response -> {
          auditor(context).completed(response.status());
          return serializeBody(response).onSuccess(json -> send(context, response.status(), json));
        })
        .onFailure(failure -> fail(context, failure));
  }

  /**
   * Invokes the route's handler. Fast handlers run on the event loop, because dispatching to a
   * worker would take longer than the handler itself.
   */
  private Future<CompletionStage<DockerResponse>> invokeHandler(
      DockerRequest request, DockerRoute route, boolean inline) {
    return inline
        ? Future.succeededFuture(request).map(route.handler()::handle)
        : vertx.executeBlocking(() -> route.handler().handle(request), false);
  }

  private Future<Optional<String>> serializeBody(DockerResponse response) {
    return response.isSmall()
        ? Future.succeededFuture(response.body().map(Supplier::get))
        : vertx.executeBlocking(() -> response.body().map(Supplier::get), false);
  }

  private void fail(RoutingContext context, Throwable failure) {
    DockerException error = DockerErrors.of(failure);
    auditor(context).failed(error.status(), failure);
    Tree body = DockerResponse.error(String.valueOf(error.getMessage()));
    send(context, error.status(), Optional.of(JsonWriter.compact(body)));
  }

  private static void send(RoutingContext context, int status, Optional<String> json) {
    HttpServerResponse response = context.response();
    if (response.headWritten() || response.closed()) {
      return;
    }
    response
        .setStatusCode(status)
        .putHeader("Api-Version", ApiVersion.NEWEST_TESTED.toString())
        .putHeader("Docker-Experimental", "false")
        .putHeader("Ostype", "linux");
    if (json.isPresent()) {
      response.putHeader("Content-Type", "application/json").end(json.get() + "\n");
    } else {
      response.end();
    }
  }

  /**
   * Handles routing failures. Requests that the router rejects may have only a status code and no
   * exception.
   */
  private void handleFailure(RoutingContext context) {
    fail(
        context,
        context.statusCode() == HttpResponseStatus.REQUEST_ENTITY_TOO_LARGE.code()
            ? new DockerException(context.statusCode(), "request body is too large")
            : HttpExchanges.handlerFailure(context)
                .orElseGet(() -> DockerException.invalid("malformed request")));
  }

  private void events(RoutingContext context) {
    DockerRequest request = request(context);
    request.requireEngineAccess();
    Optional<ClusterReader> reader =
        request.status().controlAvailable() ? Optional.of(request.reader()) : Optional.empty();
    MergedEvents merged =
        new MergedEvents(
            vertx.getOrCreateContext(),
            context.response(),
            new ClusterEvents(DockerFilters.parse(request.query("filters"))),
            MergedEvents.parseTime(request.query("since")),
            MergedEvents.parseTime(request.query("until")));
    EngineProxy.disableIdleTimeout(context.request());
    engine
        .openStream(context.request().uri())
        .onFailure(failure -> fail(context, failure))
        .onSuccess(response -> {
          if (response.statusCode() != HttpResponseStatus.OK.code()) {
            BufferedResponse.read(response)
                .onSuccess(reply ->
                    send(context, reply.status(), Optional.of(reply.body().toString().strip())))
                .onFailure(failure -> fail(context, failure));
            return;
          }
          merged.start(response, reader);
        });
  }

  private void logs(RoutingContext context) {
    DockerRequest request = request(context);
    LogQuery query = LogHandlers.query(request);
    Future.fromCompletionStage(request.latestState(), vertx.getOrCreateContext())
        .map(state -> {
          LogHandlers.stream(request, query, state);
          return state;
        })
        .onFailure(failure -> fail(context, failure));
  }

  /**
   * Handles {@code /_ping}. The advertised API version is capped at the engine's version, because
   * proxied requests must be valid for the engine.
   */
  private void ping(RoutingContext context) {
    CompletableFuture<Optional<ApiVersionRange>> versions = engine.versions().toCompletableFuture();
    versions
        .thenCompose(_ -> engine.send(HttpMethod.GET, "/_ping", Buffer.buffer()))
        .whenComplete((reply, _) -> {
          HttpServerResponse response = context.response();
          Optional<ApiVersionRange> range = versions.join();
          if (reply != null) {
            response.headers().setAll(reply.headers()).remove("Content-Length");
            range = range.or(() -> rangeOfPing(reply));
          } else {
            response.putHeader("Ostype", "linux");
          }
          response.putHeader(
              "Api-Version", range.orElse(ApiVersionRange.DEFAULT).advertised().max().toString());
          response.putHeader("Swarm", SystemHandlers.swarmHeader(request(context).status()));
          response.end(context.request().method().equals(HttpMethod.HEAD) ? "" : "OK");
        });
  }

  private static Optional<ApiVersionRange> rangeOfPing(BufferedResponse reply) {
    return ApiVersion.parse(reply.headers().get("Api-Version"))
        .map(max -> new ApiVersionRange(ApiVersion.MIN_SUPPORTED, max));
  }
}

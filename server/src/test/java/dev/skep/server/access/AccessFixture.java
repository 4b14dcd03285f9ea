package dev.skep.server.access;

import dev.skep.api.model.Access;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.dashboard.DashboardFiles;
import dev.skep.server.dockerapi.DockerApi;
import dev.skep.server.engineproxy.EngineAddress;
import dev.skep.server.http.UnixListener;
import dev.skep.server.ops.Operations;
import dev.skep.server.ops.Principal;
import dev.skep.server.ops.images.ImageLookup;
import dev.skep.server.prometheus.MetricsHandler;
import dev.skep.server.prometheus.ScrapeTargets;
import dev.skep.server.rest.InMemoryManager;
import dev.skep.server.rest.NativeApi;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.SocketAddress;
import io.vertx.ext.web.Router;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Serves all of the daemon's routes on an in-memory manager, to clients with any rights. */
final class AccessFixture implements AutoCloseable {
  static final Access SHOP_DEPLOYER = Access.deployer(List.of("shop", "shop-*"));

  private static final long TIMEOUT_SECONDS = 30;

  /** The headers of the requests that were relayed to another node's daemon. */
  final BlockingQueue<MultiMap> relayed = new LinkedBlockingQueue<>();

  final Vertx vertx = Vertx.vertx();
  final Router router;

  private final InMemoryManager manager = new InMemoryManager();
  private final HttpClientAgent client = vertx.createHttpClient();
  private final Context loop = vertx.getOrCreateContext();
  private final SocketAddress local;
  private final SocketAddress network;
  private volatile Access access = Access.NONE;

  record Response(int status, String body) {}

  AccessFixture(Path directory) {
    Path peer = directory.resolve("peer.sock");
    UnixListener.listen(
            vertx,
            peer,
            request -> {
              relayed.add(request.headers());
              request.response().setStatusCode(503).end();
            })
        .await();
    EngineAddress daemon = new EngineAddress("peer", UnixDomainSocketAddress.of(peer));
    Operations.Factory all =
        manager.operations(
            vertx,
            ImageLookup.none(),
            InMemoryManager.noLogs(vertx),
            _ -> CompletableFuture.completedStage(daemon));
    // Clients of the local socket get the rights of the current request.
    Operations.Factory ops =
        caller -> all.forPrincipal(new Principal(caller.name(), access, caller.address()));
    router = new NativeApi(vertx, ops).router();
    ScrapeTargets targets = ScrapeTargets.of(vertx, all.forPrincipal(Principal.METRICS));
    new MetricsHandler(vertx, new PrometheusRegistry(), targets).addTo(router);
    new DashboardFiles().addTo(router);
    new DockerApi(vertx, ops, Optional.empty()).addTo(router);
    Path socket = directory.resolve("skep.sock");
    UnixListener.listen(vertx, socket, router).await();
    local = SocketAddress.domainSocketAddress(socket.toString());
    int port =
        vertx.createHttpServer().requestHandler(router).listen(0, "127.0.0.1").await().actualPort();
    network = SocketAddress.inetSocketAddress(port, "127.0.0.1");
    manager.init(InitRequest.defaults()).toCompletableFuture().join();
  }

  ClusterState state() {
    return manager.store().state();
  }

  /** Sends a request such as {@code GET /info}. The body of an event stream is not read. */
  Response send(Access as, String request, String body) {
    return send(
        as,
        request,
        Map.of(),
        body,
        response -> {
          if (String.valueOf(response.getHeader("Content-Type")).contains("event-stream")) {
            response.exceptionHandler(_ -> {}).request().reset();
            return Future.succeededFuture("");
          }
          return response.body().map(Object::toString);
        });
  }

  /** Sends a request with additional headers, and reads the response with the given function. */
  Response send(
      Access as,
      String request,
      Map<String, String> headers,
      String body,
      Function<HttpClientResponse, Future<String>> read) {
    access = as;
    String[] line = request.split(" ", 2);
    RequestOptions options =
        new RequestOptions()
            .setServer(as.equals(Access.NONE) ? network : local)
            .setHost("skep")
            .setMethod(HttpMethod.valueOf(line[0]))
            .setURI(line[1])
            .putHeader("Content-Type", "application/json");
    headers.forEach(options::putHeader);
    CompletableFuture<Response> result = new CompletableFuture<>();
    loop.runOnContext(_ ->
        client
            .request(options)
            .compose(sending -> body.isEmpty() ? sending.send() : sending.send(body))
            .compose(reply -> read.apply(reply).map(text -> new Response(reply.statusCode(), text)))
            .onComplete(result::complete, result::completeExceptionally));
    return result.orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
  }

  /** Sends a request that must succeed, and returns the response body. */
  String require(Access as, String request, String body) {
    Response response = send(as, request, body);
    if (response.status() >= 300) {
      throw new AssertionError(request + ": " + response);
    }
    return response.body();
  }

  /** Applies a stack as an administrator. */
  void apply(String stack, String compose) {
    require(Access.ADMIN, "POST /skep/v1/stacks/" + stack, files(compose, false));
  }

  /** Returns the body of an apply request, in which {@code $SECRET} is {@code canary-secret}. */
  static String files(String manifest, boolean dryRun) {
    Map<String, Object> file =
        Map.of("name", "stack.yml", "path", "/app/stack.yml", "text", manifest, "named", true);
    return ApiCodec.encode(
        Map.of(
            "files",
            List.of(file),
            "directory",
            "/app",
            "environment",
            Map.of("SECRET", "canary-secret"),
            "dryRun",
            dryRun));
  }

  /** Waits until a task of a service's current revision runs, and returns its ID. */
  String awaitTask(String service) {
    CompletableFuture<String> running = new CompletableFuture<>();
    ClusterState before = state();
    runningTask(before, service).ifPresent(running::complete);
    try (var _ =
        manager
            .store()
            .watch(
                before.revision(),
                commit -> runningTask(commit.state(), service).ifPresent(running::complete))) {
      return running.orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
    }
  }

  private static Optional<String> runningTask(ClusterState state, String name) {
    return state.serviceByName(name).stream()
        .flatMap(service ->
            state
                .tasksOfService(service.id())
                .filter(task -> task.revision().equals(service.revision())))
        .filter(task -> task.state() == TaskState.RUNNING)
        .map(task -> task.id().toString())
        .findFirst();
  }

  @Override
  public void close() {
    vertx.close().await();
    manager.close();
  }
}

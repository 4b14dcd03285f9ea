package dev.skep.server.access;

import dev.skep.admission.images.ImagePinning;
import dev.skep.admission.images.ResolvedImage;
import dev.skep.api.model.Access;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.rest.AuditRecord;
import dev.skep.api.wire.rest.QuotaView;
import dev.skep.api.wire.rest.TokenView;
import dev.skep.server.audit.AuditQuery;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.dashboard.DashboardFiles;
import dev.skep.server.dockerapi.DockerApi;
import dev.skep.server.engineproxy.EngineAddress;
import dev.skep.server.engineproxy.EngineAddressResolver;
import dev.skep.server.http.TokenAuthenticator;
import dev.skep.server.http.UnixListener;
import dev.skep.server.ops.Operations;
import dev.skep.server.ops.access.Principal;
import dev.skep.server.ops.images.ImageLookup;
import dev.skep.server.ops.logs.ClusterLogs;
import dev.skep.server.prometheus.MetricsHandler;
import dev.skep.server.prometheus.ScrapeTargets;
import dev.skep.server.rest.InMemoryManager;
import dev.skep.server.rest.NativeApi;
import dev.skep.store.atomix.transport.RejectionLogger;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.SocketAddress;
import io.vertx.ext.web.Router;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Serves all of the daemon's routes on an in-memory manager, to clients with any rights. */
final class AccessFixture implements AutoCloseable {
  static final Access SHOP_DEPLOYER = Access.deployer(List.of("shop", "shop-*"));

  /** The digest of every image whose name contains {@code pushed}. */
  static final String DIGEST = "sha256:" + "a".repeat(64);

  private static final String UNHEALTHY =
      """
      {"State":{"Health":{"Status":"unhealthy","Log":[{"ExitCode":1,"Output":"canary-output"}]}}}\
      """;

  private static final long TIMEOUT_SECONDS = 30;

  /** The headers of the requests that were relayed to another node's daemon. */
  final BlockingQueue<MultiMap> relayed = new LinkedBlockingQueue<>();

  /** The URIs of the requests that read container logs from an engine. */
  final BlockingQueue<String> logRequests = new LinkedBlockingQueue<>();

  /** The images that were looked up with registry credentials. */
  final Set<String> authenticatedLookups = ConcurrentHashMap.newKeySet();

  final Vertx vertx = Vertx.vertx();
  final Router router;

  private final InMemoryManager manager = new InMemoryManager();
  private final Map<Access, Client> clients = new HashMap<>();
  private final Operations.Factory ops;
  private final Context loop = vertx.getOrCreateContext();
  private final SocketAddress local;
  private final SocketAddress network;

  record Response(int status, String body) {}

  /** A client with its own connections. An administrator and an anonymous client have no token. */
  private record Client(HttpClientAgent http, Optional<String> token) {}

  AccessFixture(Path directory) {
    Path peer = directory.resolve("peer.sock");
    UnixListener.listen(
            vertx,
            peer,
            request -> {
              if (request.path().matches(".*/containers/[^/]+/json")) {
                request.response().putHeader("Content-Type", "application/json").end(UNHEALTHY);
                return;
              }
              if (request.path().endsWith("/logs")) {
                logRequests.add(request.uri());
              } else if (request.path().startsWith("/skep/")) {
                relayed.add(request.headers());
              }
              // Clients would retry status 503 after a delay.
              request.response().setStatusCode(502).end();
            })
        .await();
    EngineAddress daemon = new EngineAddress("peer", UnixDomainSocketAddress.of(peer), false);
    EngineAddressResolver toPeer = _ -> CompletableFuture.completedStage(daemon);
    ImageLookup images =
        (client, names, mode, logins) -> {
          names.stream()
              .filter(name -> !logins.apply(ImageName.of(name)).isEmpty())
              .forEach(authenticatedLookups::add);
          Map<String, ResolvedImage> found = new HashMap<>();
          names.stream()
              .filter(name -> name.contains("pushed"))
              .forEach(name ->
                  found.put(name, ResolvedImage.inRegistry(DIGEST, List.of("linux/amd64"))));
          return found.isEmpty()
              ? ImageLookup.none().find(client, names, mode, logins)
              : CompletableFuture.completedStage(new ImagePinning(mode, found));
        };
    ops =
        manager.operations(
            vertx, images, new ClusterLogs(vertx, toPeer, toPeer, InstantSource.system()), toPeer);
    router = new NativeApi(vertx, ops).router();
    ScrapeTargets targets = ScrapeTargets.of(vertx, ops.forPrincipal(Principal.METRICS));
    new MetricsHandler(vertx, new PrometheusRegistry(), targets).addTo(router);
    new DashboardFiles().addTo(router);
    new DockerApi(vertx, ops, Optional.empty()).addTo(router);
    TokenAuthenticator api =
        new TokenAuthenticator(
            manager::store,
            router,
            RejectionLogger.create(),
            manager.auditLog(),
            InstantSource.system(),
            System::nanoTime);
    Path socket = directory.resolve("skep.sock");
    UnixListener.listen(vertx, socket, api).await();
    local = SocketAddress.domainSocketAddress(socket.toString());
    int port =
        vertx.createHttpServer().requestHandler(api).listen(0, "127.0.0.1").await().actualPort();
    network = SocketAddress.inetSocketAddress(port, "127.0.0.1");
    manager.init(InitRequest.defaults()).toCompletableFuture().join();
  }

  List<AuditRecord> auditRecords() {
    return manager.auditLog().read(AuditQuery.ALL).toCompletableFuture().join();
  }

  ClusterState state() {
    return manager.store().state();
  }

  /** Waits until the controllers have done the work that is due. */
  public void awaitControllers() {
    manager.skipTime(Duration.ZERO);
  }

  /** Reports the volumes of the node that serves the requests. */
  void reportVolumes(String... names) {
    manager.reportVolumes(manager.info().node().orElseThrow(), List.of(names));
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
    Client client = clients.computeIfAbsent(as, this::newClient);
    String[] line = request.split(" ", 2);
    RequestOptions options =
        new RequestOptions()
            .setServer(as.equals(Access.NONE) ? network : local)
            .setHost("skep")
            .setMethod(HttpMethod.valueOf(line[0]))
            .setURI(line[1])
            .putHeader("Content-Type", "application/json");
    headers.forEach(options::putHeader);
    client.token().ifPresent(token -> options.putHeader("Authorization", "Bearer " + token));
    CompletableFuture<Response> result = new CompletableFuture<>();
    loop.runOnContext(_ ->
        client
            .http()
            .request(options)
            .compose(sending -> body.isEmpty() ? sending.send() : sending.send(body))
            .compose(reply -> read.apply(reply).map(text -> new Response(reply.statusCode(), text)))
            .onComplete(result::complete, result::completeExceptionally));
    return result.orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
  }

  private Client newClient(Access as) {
    if (as.isAdmin() || as.equals(Access.NONE)) {
      return new Client(vertx.createHttpClient(), Optional.empty());
    }
    return newTokenClient(as);
  }

  /** Makes the administrator's later requests use a token instead of the socket's identity. */
  void authenticateAdminWithToken() {
    clients.put(Access.ADMIN, newTokenClient(Access.ADMIN));
  }

  private Client newTokenClient(Access as) {
    List<String> grants = as.grants().stream().map(Access.Grant::wireName).toList();
    var request =
        new TokenView.CreateRequest(
            "client-" + UUID.randomUUID(),
            as.role().wireName(),
            as.stacks(),
            grants,
            as.domains(),
            QuotaView.Amounts.of(as.quotaOrDefault()),
            0,
            false);
    Operations admin = ops.forPrincipal(new Principal("test", Access.ADMIN, ""));
    String token = admin.tokens().create(request).toCompletableFuture().join().token();
    return new Client(vertx.createHttpClient(), Optional.of(token));
  }

  /**
   * Writes a raw request to the local socket, and another one when the response arrives. Returns
   * all that was received when the connection closes or a second response arrives.
   */
  String sendTwoRaw(String first, String second) {
    CompletableFuture<String> result = new CompletableFuture<>();
    NetClient client = vertx.createNetClient();
    loop.runOnContext(_ ->
        client
            .connect(local)
            .compose(socket -> {
              StringBuilder received = new StringBuilder();
              socket.handler(chunk -> {
                if (received.isEmpty()) {
                  socket.write(second);
                }
                if (received.append(chunk).lastIndexOf("HTTP/1.1") > 0) {
                  result.complete(received.toString());
                }
              });
              socket.exceptionHandler(_ -> socket.close());
              socket.closeHandler(_ -> result.complete(received.toString()));
              return socket.write(first);
            })
            .onFailure(result::completeExceptionally));
    String received = result.orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
    client.close().await();
    return received;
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

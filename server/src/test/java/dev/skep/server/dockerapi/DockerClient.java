package dev.skep.server.dockerapi;

import static org.awaitility.Awaitility.await;

import dev.skep.api.wire.docker.ApiVersion;
import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Tree;
import dev.skep.server.cluster.tunnel.UnreachableException;
import dev.skep.server.engineproxy.EngineAddress;
import dev.skep.server.engineproxy.EngineAddressResolver;
import dev.skep.server.http.UnixListener;
import dev.skep.server.httpclient.BufferedResponse;
import dev.skep.server.leader.git.GitClient;
import dev.skep.server.leader.volume.FakeVolumeTransfer;
import dev.skep.server.ops.NodeEndpoints;
import dev.skep.server.ops.Operations;
import dev.skep.server.ops.images.ImageLookup;
import dev.skep.server.ops.logs.ClusterLogs;
import dev.skep.server.ops.logs.FakeLogsEngine;
import dev.skep.server.rest.InMemoryManager;
import dev.skep.server.rest.NativeApi;
import io.vertx.core.Handler;
import io.vertx.core.MultiMap;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.SocketAddress;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.handler.BodyHandler;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A test client for the Docker-compatible API, served by an in-memory manager and a minimal fake
 * engine.
 */
final class DockerClient implements AutoCloseable {
  private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));
  private final InMemoryManager manager = new InMemoryManager();

  /** The network list that the fake engine returns, as JSON. */
  private volatile String networks =
      """
      [{"Name":"bridge","Labels":{}},{"Name":"back","Labels":{"dev.skep.network":"1"}}]\
      """;

  private volatile String minApiVersion = "1.12";
  private volatile String apiVersion = "1.41";
  private final Set<HttpConnection> engineConnections = ConcurrentHashMap.newKeySet();

  /** The versioned URIs of the GET and DELETE requests that the fake engine has received. */
  private final List<String> engineRequests = new CopyOnWriteArrayList<>();

  /** The IDs of the networks that were deleted from the fake engine. */
  private final List<String> deletedNetworks = new CopyOnWriteArrayList<>();

  private final AtomicInteger networkListCount = new AtomicInteger();
  private volatile boolean tunnelsBroken;
  private volatile String containerList = "[]";
  private final FakeLogsEngine containers = new FakeLogsEngine();
  private final HttpClientAgent client = vertx.createHttpClient();
  private final SocketAddress socket;
  private final Operations.Factory ops;

  /** An HTTP response. The body is empty if the server did not send one. */
  record Response(int status, MultiMap headers, Tree body) {
    /** Returns the message of an error response. */
    String message() {
      return body.at("message").text();
    }
  }

  DockerClient(Path directory) {
    Path engine = directory.resolve("engine.sock");
    UnixListener.listen(vertx, engine, engine()).await();
    Router router = Router.router(vertx);
    EngineAddress address = EngineAddress.parse("unix://" + engine);
    ClusterLogs logs =
        new ClusterLogs(
            vertx,
            node ->
                node.equals(InMemoryManager.SELF)
                    ? CompletableFuture.completedStage(address)
                    : CompletableFuture.failedStage(
                        new IllegalStateException("node is unreachable")),
            _ -> CompletableFuture.completedStage(address),
            InstantSource.system());
    EngineAddressResolver local =
        _ ->
            tunnelsBroken
                ? CompletableFuture.failedStage(new UnreachableException("node is down"))
                : CompletableFuture.completedStage(address);
    this.ops =
        Operations.factory(
            vertx,
            manager,
            ImageLookup.none(),
            new GitClient(),
            logs,
            new NodeEndpoints(local, local, Optional.of(address)),
            FakeVolumeTransfer.unused(),
            InstantSource.system());
    new DockerApi(vertx, ops, Optional.of(address)).addTo(router);
    Path path = directory.resolve("skep.sock");
    UnixListener.listen(vertx, path, router).await();
    this.socket = address(path);
  }

  /** Serves the native API of the same manager on another socket. */
  void serveNativeApi(Path path) {
    UnixListener.listen(vertx, path, new NativeApi(vertx, ops).router()).await();
  }

  private static SocketAddress address(Path socket) {
    return SocketAddress.domainSocketAddress(socket.toString());
  }

  private Router engine() {
    Router engine = Router.router(vertx);
    engine
        .route()
        .handler(context -> {
          engineConnections.add(context.request().connection());
          String uri = context.request().uri();
          if (ApiVersion.of(uri).isPresent()
              && !context.request().method().equals(HttpMethod.POST)) {
            engineRequests.add(uri);
            context.reroute(uri.substring(uri.indexOf('/', 1)));
          } else {
            context.next();
          }
        });
    engine
        .get("/_ping")
        .handler(context ->
            context
                .response()
                .putHeader("Api-Version", apiVersion)
                .putHeader("Ostype", "linux")
                .end());
    engine
        .getWithRegex(".*/info")
        .handler(context ->
            context.response().end("{\"NCPU\":2,\"Swarm\":{\"LocalNodeState\":\"inactive\"}}"));
    engine
        .getWithRegex(".*/version")
        .handler(context ->
            context
                .response()
                .end(
                    "{\"ApiVersion\":\"%s\",\"MinAPIVersion\":\"%s\"}"
                        .formatted(apiVersion, minApiVersion)));
    engine.get("/containers/json").handler(context -> context.response().end(containerList));
    containers.addTo(engine);
    engine
        .postWithRegex(".*/(create|connect)")
        .handler(BodyHandler.create(false))
        .handler(context ->
            context
                .response()
                .setStatusCode(201)
                .end(
                    JsonWriter.compact(
                        new JsonObjectBuilder()
                            .put("Asked", Tree.of(context.request().uri()))
                            .put("Sent", Tree.of(context.body().asString()))
                            .build())));
    engine
        .getWithRegex(".*/networks")
        .handler(context -> {
          networkListCount.incrementAndGet();
          context.response().end(networks);
        });
    engine
        .route("/networks/:id")
        .handler(context -> {
          Tree network =
              JsonReader.read(networks).items().stream()
                  .filter(it -> it.at("Id").text().equals(context.pathParam("id")))
                  .findFirst()
                  .orElse(null);
          if (network == null) {
            context.next();
          } else if (context.request().method().equals(HttpMethod.GET)) {
            context.response().end(JsonWriter.compact(network));
          } else if (network.at("Containers").isPresent()) {
            context.response().setStatusCode(403).end();
          } else {
            deletedNetworks.add(network.at("Id").text());
            context.response().setStatusCode(204).end();
          }
        });
    engine
        .getWithRegex(".*/events")
        .handler(context ->
            context
                .response()
                .end(
                    "{\"Type\":\"node\",\"Action\":\"update\",\"scope\":\"swarm\"}\n"
                        + "{\"Type\":\"container\",\"Action\":\"start\"}\n"));
    return engine;
  }

  /** Replaces the engine with one that has other API versions, and waits until skep notices. */
  void replaceEngine(String min, String max) {
    minApiVersion = min;
    apiVersion = max;
    List.copyOf(engineConnections).forEach(HttpConnection::close);
    await().until(() -> !"1.41".equals(get("/_ping").headers().get("Api-Version")));
  }

  List<String> engineRequests() {
    return List.copyOf(engineRequests);
  }

  List<String> deletedNetworks() {
    return List.copyOf(deletedNetworks);
  }

  /** Makes the engines of all nodes unreachable for the manager's tunnels. */
  void breakTunnels() {
    tunnelsBroken = true;
  }

  void setEngineContainers(String json) {
    containerList = json;
  }

  void setEngineNetworks(String json) {
    networks = json;
  }

  /** Returns how many times the engine's networks have been listed. */
  int networkListCount() {
    return networkListCount.get();
  }

  /** Returns the fake engine that serves the container logs of this node. */
  FakeLogsEngine containers() {
    return containers;
  }

  /** Returns the address of the API as a {@code DOCKER_HOST} value, for use by other clients. */
  String host() {
    return "unix://" + socket.path();
  }

  InMemoryManager manager() {
    return manager;
  }

  /** Sends a POST request with registry credentials in the {@code X-Registry-Auth} header. */
  Response post(String path, String login, String body) {
    return send(HttpMethod.POST, path, login, body);
  }

  Response get(String path) {
    return send(HttpMethod.GET, path, "", "");
  }

  Response post(String path, String body) {
    return send(HttpMethod.POST, path, "", body);
  }

  Response delete(String path) {
    return send(HttpMethod.DELETE, path, "", "");
  }

  private Response send(HttpMethod method, String path, String login, String body) {
    RequestOptions options = options(method, path);
    if (!login.isEmpty()) {
      options.putHeader("X-Registry-Auth", login);
    }
    BufferedResponse response =
        BufferedResponse.send(vertx, client, options, Buffer.buffer(body)).await();
    return new Response(response.status(), response.headers(), body(response));
  }

  /** Sends a GET request and returns the response without parsing its body. */
  BufferedResponse raw(String path) {
    return BufferedResponse.send(vertx, client, options(HttpMethod.GET, path), Buffer.buffer())
        .await();
  }

  /**
   * Sends a GET request and passes the streaming response to the handler. The response is streamed
   * until the receiver closes it.
   */
  void follow(String path, Handler<HttpClientResponse> reader) {
    client
        .request(options(HttpMethod.GET, path))
        .compose(HttpClientRequest::send)
        .onSuccess(reader)
        .await();
  }

  private RequestOptions options(HttpMethod method, String path) {
    return new RequestOptions()
        .setServer(socket)
        .setHost("docker")
        .setMethod(method)
        .setURI(path)
        .putHeader("Content-Type", "application/json");
  }

  private static Tree body(BufferedResponse response) {
    String text = response.body().toString();
    if (text.lines().count() > 1) {
      return Tree.of(text.lines().map(JsonReader::read).toList());
    }
    return "application/json".equals(response.headers().get("Content-Type"))
        ? JsonReader.read(text)
        : Tree.of(text);
  }

  @Override
  public void close() {
    manager.close();
    vertx.close().await();
  }
}

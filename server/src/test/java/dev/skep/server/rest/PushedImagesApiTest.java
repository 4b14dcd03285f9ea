package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.api.Id;
import dev.skep.api.value.PushedImage;
import dev.skep.server.InProcessCli;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.cluster.tunnel.UnreachableException;
import dev.skep.server.engineproxy.EngineAddress;
import dev.skep.server.http.UnixListener;
import dev.skep.server.leader.git.GitClient;
import dev.skep.server.ops.NodeEndpoints;
import dev.skep.server.ops.Operations;
import dev.skep.server.ops.images.ImageLookup;
import dev.skep.testbed.process.ExecResult;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.SocketAddress;
import io.vertx.ext.web.Router;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests pushed images with engines that have lost them, are unreachable, or respond slowly. */
class PushedImagesApiTest {
  private static final PushedImage OLD = new PushedImage("web", "amd64", "a".repeat(64));
  private static final PushedImage NEW = new PushedImage("web", "amd64", "b".repeat(64));
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final Vertx vertx = Vertx.vertx();

  /** A field, because Vert.x closes a client that is garbage-collected. */
  private final HttpClientAgent client = vertx.createHttpClient();

  private final InMemoryManager manager = new InMemoryManager();
  private final Set<PushedImage> stored = ConcurrentHashMap.newKeySet();
  private final AtomicInteger connections = new AtomicInteger();
  private final Path directory;
  private final Router api;
  private volatile Function<Id, CompletionStage<EngineAddress>> engines = this::workingEngine;
  private volatile Instant now = Instant.now();

  PushedImagesApiTest(@TempDir Path directory) {
    this.directory = directory;
    NodeEndpoints endpoints =
        new NodeEndpoints(this::connect, PushedImagesApiTest::unreachable, Optional.empty());
    Operations.Factory operations =
        Operations.factory(
            vertx,
            manager,
            ImageLookup.none(),
            new GitClient(),
            InMemoryManager.noLogs(vertx),
            endpoints,
            () -> now);
    api = new NativeApi(vertx, operations).router();
  }

  @BeforeEach
  void start() {
    Router engine = Router.router(vertx);
    engine
        .route()
        .handler(context -> {
          String path = context.request().path();
          boolean missing =
              path.contains("/images/")
                  && stored.stream().noneMatch(image -> path.contains(image.digest()));
          context.response().setStatusCode(missing ? 404 : 200).end("{\"ApiVersion\": \"1.44\"}");
        });
    UnixListener.listen(vertx, directory.resolve("engine.sock"), engine).await();
    UnixListener.listen(vertx, directory.resolve("skep.sock"), api).await();
    manager.init(InitRequest.defaults()).toCompletableFuture().join();
  }

  @AfterEach
  void stop() {
    vertx.close().await();
    manager.close();
  }

  private CompletionStage<EngineAddress> connect(Id node) {
    connections.incrementAndGet();
    return engines.apply(node);
  }

  private CompletionStage<EngineAddress> workingEngine(Id node) {
    return CompletableFuture.completedStage(
        EngineAddress.parse("unix://" + directory.resolve("engine.sock")));
  }

  private static CompletionStage<EngineAddress> unreachable(Id node) {
    return CompletableFuture.failedStage(new UnreachableException(node + " is unreachable"));
  }

  private ExecResult skep(String... arguments) {
    String socket = directory.resolve("skep.sock").toString();
    return new InProcessCli(directory, Map.of("SKEP_SOCKET", socket)).run(arguments);
  }

  private void deploy(Object... images) throws IOException {
    for (Object image : images) {
      Files.writeString(
          directory.resolve("stack.yml"),
          "services: {web: {image: '%s', deploy: {replicas: 0}}}".formatted(image));
      skep("apply", "-f", "stack.yml", "-s", "shop", "--wait").orThrow();
    }
  }

  private String currentImage() {
    var state = manager.store().state();
    Id service = state.serviceByName("shop_web").orElseThrow().id();
    return state.spec(service).orElseThrow().task().container().image();
  }

  /** Returns the status after the cached result has expired. */
  private String freshStatus() {
    now = now.plusSeconds(10);
    return skep("status").stdout();
  }

  private void awaitLostImage() {
    await().atMost(TIMEOUT).until(() -> freshStatus().contains("(ImageLost)"));
  }

  @Test
  void rollbackToLostImageRequiresForce() throws IOException {
    stored.add(NEW);
    deploy(OLD);
    // Loading the engine client can take longer than the timeout of the rollback check.
    awaitLostImage();
    deploy(NEW);

    assertThat(skep("service", "rollback", "shop_web").stderr())
        .contains("shop_web would use image " + OLD.displayName(), "use --force");
    assertThat(skep("rollback", "stack", "shop", "--to=1").stderr()).contains("use --force");
    assertThat(skep("rollback", "stack", "shop", "--to=1", "--dry-run").stderr())
        .contains("no reachable node has", "requires --force");
    assertThat(currentImage()).isEqualTo(NEW.toString());
    assertThat(freshStatus()).doesNotContain("ImageLost");

    skep("service", "rollback", "--force", "shop_web").orThrow();
    assertThat(currentImage()).isEqualTo(OLD.toString());
  }

  @Test
  void removedStackWithLostImageIsRestoredOnlyAfterAPush() throws IOException {
    deploy(OLD);
    awaitLostImage();
    skep("stack", "rm", "shop").orThrow();
    await().atMost(TIMEOUT).until(() -> manager.store().state().stackByName("shop").isEmpty());
    assertThat(skep("rollback", "stack", "shop").stderr()).contains("no reachable node has");

    stored.add(OLD);

    skep("rollback", "stack", "shop").orThrow();
  }

  @Test
  void rollbackContinuesIfNoEngineIsReachable() throws IOException {
    deploy(OLD, NEW);
    engines = PushedImagesApiTest::unreachable;

    skep("service", "rollback", "shop_web").orThrow();
  }

  @Test
  void rollbackContinuesWithAWarningIfTheCheckFailsOrHangs() throws IOException {
    deploy(OLD, NEW);
    engines =
        _ -> {
          throw new IllegalStateException("injected failure");
        };
    assertThat(skep("service", "rollback", "shop_web").stderr())
        .contains("cannot check", OLD.displayName());
    assertThat(currentImage()).isEqualTo(OLD.toString());

    deploy(NEW);
    CompletableFuture<EngineAddress> hanging = new CompletableFuture<>();
    engines = _ -> hanging;
    assertThat(skep("rollback", "stack", "shop", "--to", "1").stderr()).contains("cannot check");
    assertThat(currentImage()).isEqualTo(OLD.toString());
    hanging.cancel(true);
  }

  @Test
  void registryImagesCauseNoEngineRequests() throws IOException {
    deploy("web:1", "web:2");

    skep("service", "rollback", "shop_web").orThrow();
    freshStatus();

    assertThat(connections).hasValue(0);
  }

  @Test
  void statusReportsLostImageAlthoughOneEngineIsUnreachable() throws IOException {
    engines = node -> node.equals(InMemoryManager.SELF) ? workingEngine(node) : unreachable(node);
    deploy(OLD);
    awaitLostImage();

    assertThat(freshStatus())
        .containsPattern("Services: +1 degraded")
        .containsPattern("Stacks: +1 degraded")
        .contains("image push web'");

    // The clock does not advance, so only a result without problems is reused.
    stored.add(OLD);
    await().atMost(TIMEOUT).until(() -> !skep("status").stdout().contains("ImageLost"));
    connections.set(0);
    skep("status");
    assertThat(connections).hasValue(0);
  }

  @Test
  void statusKeepsItsLastResultIfTheScanFailsOrHangs() throws IOException {
    deploy(OLD);
    awaitLostImage();

    engines =
        _ -> {
          throw new IllegalStateException("injected failure");
        };
    assertThat(freshStatus()).contains("(ImageLost)");

    CompletableFuture<EngineAddress> hanging = new CompletableFuture<>();
    engines = _ -> hanging;
    assertThat(freshStatus()).contains("(ImageLost)");
    hanging.cancel(true);
  }

  @Test
  void uploadOutlastsTheIdleTimeoutOfItsConnection() {
    engines =
        node ->
            CompletableFuture.runAsync(
                    () -> {}, CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS))
                .thenCompose(_ -> unreachable(node));
    SocketAddress socket = SocketAddress.domainSocketAddress(directory + "/idle.sock");
    vertx
        .createHttpServer(new HttpServerOptions().setIdleTimeout(1))
        .requestHandler(api)
        .listen(socket)
        .await();
    RequestOptions upload =
        new RequestOptions()
            .setServer(socket)
            .setHost("skep")
            .setMethod(HttpMethod.PUT)
            .setURI(NativeApi.PREFIX + "/images?name=" + OLD);

    Buffer response =
        client
            .request(upload)
            .compose(request -> request.send("archive").compose(HttpClientResponse::body))
            .await();

    assertThat(response.toString()).contains("no reachable node has a Docker Engine");
  }
}

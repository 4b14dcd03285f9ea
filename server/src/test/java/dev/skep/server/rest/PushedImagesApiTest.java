package dev.skep.server.rest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import dev.skep.agent.data.DataConnection;
import dev.skep.api.Id;
import dev.skep.api.model.Access;
import dev.skep.api.state.Samples;
import dev.skep.api.value.PushedImage;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.rest.DiskUsageView;
import dev.skep.api.wire.rest.ImagePushRequest;
import dev.skep.api.wire.rest.ImageSpaceView;
import dev.skep.api.wire.rest.LayerQuery;
import dev.skep.api.wire.rest.PushedImageView;
import dev.skep.server.InProcessCli;
import dev.skep.server.cluster.data.DataTickets;
import dev.skep.server.cluster.data.InMemoryDataConnections;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.cluster.tunnel.UnreachableException;
import dev.skep.server.engineproxy.EngineAddress;
import dev.skep.server.http.UnixListener;
import dev.skep.server.httpclient.HttpProxySettings;
import dev.skep.server.leader.git.GitClient;
import dev.skep.server.leader.image.FileLayerStore;
import dev.skep.server.leader.image.LayerStore;
import dev.skep.server.leader.image.LayerTransfers;
import dev.skep.server.leader.image.LayerTransfers.Receive;
import dev.skep.server.leader.image.LayerTransfers.Send;
import dev.skep.server.leader.image.RemoteLayerStore;
import dev.skep.server.leader.image.TestImage;
import dev.skep.server.leader.image.TestLayers;
import dev.skep.server.leader.volume.FakeVolumeTransfer;
import dev.skep.server.ops.NodeEndpoints;
import dev.skep.server.ops.Operations;
import dev.skep.server.ops.access.Principal;
import dev.skep.server.ops.images.ImageLookup;
import dev.skep.server.ops.images.ImageOperations;
import dev.skep.server.prometheus.NodeMetrics;
import dev.skep.testbed.process.ExecResult;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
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
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Tests pushed images with nodes that have lost them, are unreachable, or respond slowly. */
@Execution(ExecutionMode.CONCURRENT)
class PushedImagesApiTest {
  private static final TestImage OLD_IMAGE = TestImage.of("web", TestImage.layer(1, 100));
  private static final TestImage NEW_IMAGE = TestImage.of("web", TestImage.layer(2, 600_000));
  private static final PushedImage OLD = OLD_IMAGE.reference();
  private static final PushedImage NEW = NEW_IMAGE.reference();
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final Vertx vertx = Vertx.vertx();

  /** A field, because Vert.x closes a client that is garbage-collected. */
  private final HttpClientAgent client = vertx.createHttpClient();

  private final InMemoryManager manager = new InMemoryManager();
  private final InMemoryDataConnections data = new InMemoryDataConnections();
  private final FileLayerStore stored;
  private final AtomicInteger connections = new AtomicInteger();
  private final Path directory;
  private final Operations.Factory operations;
  private final Router api;
  private volatile Function<Id, CompletionStage<EngineAddress>> daemons = this::workingDaemon;
  private volatile Instant now = Instant.now();

  PushedImagesApiTest(@TempDir Path directory) {
    this.directory = directory;
    this.stored =
        new FileLayerStore(
            directory.resolve("images"),
            () -> new ImageSpaceView(1L << 40, 1L << 40),
            () -> false,
            System::nanoTime,
            Runnable::run);
    // All nodes share this store, and are reached through this daemon's own API.
    NodeEndpoints endpoints =
        new NodeEndpoints(
            PushedImagesApiTest::unreachable,
            this::connect,
            Optional.empty(),
            Optional.of(TestLayers.local(stored, false, data)),
            HttpProxySettings.NONE);
    operations =
        Operations.factory(
            vertx,
            manager,
            ImageLookup.none(),
            new GitClient(),
            InMemoryManager.noLogs(vertx),
            endpoints,
            FakeVolumeTransfer.unused(),
            () -> now);
    api = new NativeApi(vertx, operations).router();
  }

  @BeforeEach
  void start() {
    UnixListener.listen(vertx, directory.resolve("skep.sock"), api).await();
    manager.init(InitRequest.defaults()).toCompletableFuture().join();
  }

  @AfterEach
  void stop() {
    vertx.close().await();
    manager.close();
  }

  private CompletionStage<EngineAddress> connect(Id node) {
    if (!Thread.currentThread().isVirtual()) {
      // The other checks of the status do not block, and are not the subject of these tests.
      return unreachable(node);
    }
    connections.incrementAndGet();
    return daemons.apply(node);
  }

  private CompletionStage<EngineAddress> workingDaemon(Id node) {
    return CompletableFuture.completedStage(
        EngineAddress.parse("unix://" + directory.resolve("skep.sock")));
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

  private String send(HttpMethod method, String path, byte[] body) {
    RequestOptions options =
        new RequestOptions()
            .setServer(SocketAddress.domainSocketAddress(directory + "/skep.sock"))
            .setHost("skep")
            .setMethod(method)
            .setURI(NativeApi.PREFIX + path);
    return client
        .request(options)
        .compose(request -> request.send(Buffer.buffer(body)).compose(HttpClientResponse::body))
        .await()
        .toString();
  }

  private PushedImageView push(byte[] config) {
    String body = ApiCodec.encode(new ImagePushRequest(Base64.getEncoder().encodeToString(config)));
    return ApiCodec.decode(
        send(HttpMethod.PUT, "/images?name=" + NEW, body.getBytes(UTF_8)), PushedImageView.class);
  }

  @Test
  void layersTravelThroughTheNodeApi() throws IOException {
    byte[] layer = NEW_IMAGE.contents().getFirst();
    String digest = TestImage.digest(layer);
    assertThat(push(NEW_IMAGE.config()).missing()).containsExactly(digest);
    assertThat(send(HttpMethod.PUT, "/images/layers/" + digest, new byte[9]))
        .contains("does not match its digest");
    assertThat(send(HttpMethod.PUT, "/images/layers/sha256:..", layer)).contains("invalid diff ID");
    assertThat(send(HttpMethod.PUT, "/images/layers/" + digest, layer)).contains("unpackedBytes");
    assertThat(push(NEW_IMAGE.config()).nodes()).hasSize(2);
    assertThat(push(new byte[0]).nodes()).hasSize(2);

    try (LayerStore remote = new RemoteLayerStore("unix://" + directory + "/skep.sock");
        InputStream content = remote.read(digest)) {
      assertThat(content).hasBinaryContent(layer);
      remote.verify(digest);
      remote.maintain();
      assertThatThrownBy(() -> remote.read(OLD.configDigest()))
          .hasMessageContaining("no longer has");
    }
    assertThat(send(HttpMethod.DELETE, "/images?name=" + NEW, new byte[0])).contains("uniqueBytes");
    assertThat(send(HttpMethod.GET, "/images", new byte[0]).strip()).isEqualTo("[]");
  }

  @Test
  void transferEndsWithTheConnectionOfItsManager() throws Exception {
    DataTickets.Pair tickets = data.issue(Samples.id("a"), Samples.id("b")).orElseThrow();
    try (RemoteLayerStore remote = new RemoteLayerStore("unix://" + directory + "/skep.sock")) {
      FutureTask<Boolean> call =
          new FutureTask<>(() -> {
            remote.send(new Send(tickets.first(), List.of()));
            return true;
          });
      Thread.startVirtualThread(call);
      try (DataConnection peer = data.open(tickets.second())) {
        call.cancel(true);

        assertThat(
                CompletableFuture.supplyAsync(
                    () -> catchThrowable(peer.input()::read), Thread::startVirtualThread))
            .succeedsWithin(TIMEOUT)
            .isInstanceOf(IOException.class);
      }
      assertThatThrownBy(
              () -> remote.receive(new Receive(tickets.first(), LayerStore.Client.CLUSTER, null)))
          .isInstanceOf(LayerTransfers.ConnectionLostException.class)
          .hasMessageContaining("already used");
    }
  }

  @Test
  void deployerRemovesOnlyItsOwnImagesAndNobodyRemovesOneThatARollbackNeeds() throws IOException {
    Access deployer = new Access(Access.Role.DEPLOYER, List.of("shop"), Set.of(), List.of());
    ImageOperations ann = operations.forPrincipal(new Principal("ann", deployer, "")).images();
    OLD_IMAGE.storeIn(stored, new LayerStore.Client("ann", false));
    NEW_IMAGE.storeIn(stored, new LayerStore.Client("ann", false));
    NEW_IMAGE.storeIn(stored, new LayerStore.Client("bob", false));

    assertThatThrownBy(() -> ann.remove(NEW.toString()).toCompletableFuture().join())
        .hasMessageContaining("only an administrator");
    assertThatThrownBy(() -> ann.onLocalStore(store -> store.query(LayerQuery.ALL)))
        .hasMessageContaining("permission denied");
    ann.remove(OLD.toString()).toCompletableFuture().join();

    deploy(NEW, "web:1");
    assertThat(send(HttpMethod.DELETE, "/images?name=" + NEW, new byte[0])).contains("shop_web");
    assertThat(ann.list().toCompletableFuture().join())
        .singleElement()
        .satisfies(image -> assertThat(image.usedBy()).containsExactly("shop_web"));
  }

  @Test
  void imageOfARemovedStackIsReleasedByTheCommandInTheError() throws IOException {
    OLD_IMAGE.storeIn(stored, LayerStore.Client.CLUSTER);
    deploy(OLD);
    assertThat(skep("image", "rm", OLD.toString()).stderr())
        .contains("in use by shop_web")
        .doesNotContain("--purge");

    skep("stack", "rm", "shop").orThrow();
    assertThat(skep("image", "rm", OLD.toString()).stderr())
        .contains("'skep stack rm --purge shop'");
    skep("stack", "rm", "--purge", "shop").orThrow();

    await().atMost(TIMEOUT).until(() -> skep("image", "rm", OLD.toString()).succeeded());
    assertThat(stored.sizeBytes()).isZero();
  }

  @Test
  void nodeIsRemovedOnlyWhenARemainingNodeHasItsImage() throws IOException {
    OLD_IMAGE.storeIn(stored, LayerStore.Client.CLUSTER);
    deploy(OLD);
    daemons = node -> node.equals(InMemoryManager.SELF) ? unreachable(node) : workingDaemon(node);

    // On a busy machine, an earlier step can time out.
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(skep("node", "rm", "--drain", "--timeout=1s", "node-2").stderr())
                .contains("store image " + OLD, "was not removed"));

    daemons = this::workingDaemon;
    assertThat(skep("node", "rm", "--drain", "node-2").orThrow().stdout())
        .contains("node-2: removed");
  }

  @Test
  void backupNamesTheServicesWhoseImagesItOmits() throws IOException {
    String key = skep("backup", "keygen", "-o", "key").orThrow().text();
    deploy("web:1");
    assertThat(skep("cluster", "backup", "-r", key, "-o", "first").orThrow().stderr()).isEmpty();

    deploy(OLD);
    String warning = "the pushed images of shop_web are not saved";
    assertThat(skep("cluster", "backup", "-r", key, "-o", "second").orThrow().stderr())
        .contains(warning);

    Files.writeString(directory.resolve("password"), "secret");
    skep("secret", "create", "pw", "password").orThrow();
    Files.writeString(
        directory.resolve("backup.yml"),
        """
        apiVersion: skep.dev/v1
        kind: Backup
        metadata: {name: nightly}
        spec:
          repository: {url: "s3:host/bucket", secrets: {password: pw}}
          cluster: {recipients: [%s]}
        """
            .formatted(key));
    skep("apply", "-f", "backup.yml").orThrow();
    assertThat(skep("backup", "run", "nightly").orThrow().stderr()).contains(warning);
  }

  @Test
  void nodeReportsTheSizeOfItsLayerStore() throws IOException {
    assertThat(send(HttpMethod.GET, "/node/disk", new byte[0])).doesNotContain("layer store");
    NEW_IMAGE.storeIn(stored, LayerStore.Client.CLUSTER);
    long bytes = (long) NEW_IMAGE.contents().getFirst().length + NEW_IMAGE.config().length;

    DiskUsageView usage =
        ApiCodec.decode(send(HttpMethod.GET, "/node/disk", new byte[0]), DiskUsageView.class);
    assertThat(usage.totals().getLast())
        .isEqualTo(new DiskUsageView.Item("layer store", "", bytes, ""));
    assertThat(usage.largest().getLast().name()).isEqualTo("pushed images");

    PrometheusRegistry registry = new PrometheusRegistry();
    NodeMetrics.register(
        registry, operations.forPrincipal(Principal.METRICS), directory, Optional::empty, "1");
    assertThat(
            registry.scrape().stream()
                .filter(it -> it.getMetadata().getName().equals("skep_layer_store_bytes")))
        .singleElement()
        .isInstanceOfSatisfying(
            GaugeSnapshot.class,
            gauge ->
                assertThat(gauge.getDataPoints().getFirst().getValue()).isEqualTo((double) bytes));
  }

  @Test
  void rollbackToLostImageRequiresForce() throws IOException {
    NEW_IMAGE.storeIn(stored, LayerStore.Client.CLUSTER);
    deploy(OLD);
    // Loading the engine client can take longer than the timeout of the rollback check.
    awaitLostImage();
    deploy(NEW);

    assertThat(skep("service", "rollback", "shop_web").stderr())
        .contains("shop_web would use image " + OLD.displayName(), "rollback --force shop_web");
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

    OLD_IMAGE.storeIn(stored, LayerStore.Client.CLUSTER);

    skep("rollback", "stack", "shop").orThrow();
  }

  @Test
  void rollbackContinuesIfNoNodeIsReachable() throws IOException {
    deploy(OLD, NEW);
    daemons = PushedImagesApiTest::unreachable;

    skep("service", "rollback", "shop_web").orThrow();
  }

  @Test
  void rollbackRequiresForceIfTheCheckFailsOrHangs() throws IOException {
    deploy(OLD, NEW);
    daemons =
        _ -> {
          throw new IllegalStateException("injected failure");
        };
    assertThat(skep("service", "rollback", "shop_web").stderr())
        .contains("cannot check", OLD.displayName(), "--force");
    assertThat(currentImage()).isEqualTo(NEW.toString());
    skep("service", "rollback", "--force", "shop_web").orThrow();
    assertThat(currentImage()).isEqualTo(OLD.toString());

    deploy(NEW);
    CompletableFuture<EngineAddress> hanging = new CompletableFuture<>();
    daemons = _ -> hanging;
    assertThat(skep("rollback", "stack", "shop", "--to", "1").stderr()).contains("cannot check");
    assertThat(currentImage()).isEqualTo(NEW.toString());
    hanging.cancel(true);
  }

  @Test
  void registryImagesCauseNoNodeRequests() throws IOException {
    deploy("web:1", "web:2");

    skep("service", "rollback", "shop_web").orThrow();
    freshStatus();

    assertThat(connections).hasValue(0);
  }

  @Test
  void statusReportsLostImageAlthoughOneNodeIsUnreachable() throws IOException {
    daemons = node -> node.equals(InMemoryManager.SELF) ? workingDaemon(node) : unreachable(node);
    deploy(OLD);
    awaitLostImage();

    assertThat(freshStatus())
        .containsPattern("Services: +1 degraded")
        .containsPattern("Stacks: +1 degraded")
        .contains("image push web'");

    // The clock does not advance, so only a result without problems is reused.
    OLD_IMAGE.storeIn(stored, LayerStore.Client.CLUSTER);
    await().atMost(TIMEOUT).until(() -> !skep("status").stdout().contains("ImageLost"));
    connections.set(0);
    skep("status");
    assertThat(connections).hasValue(0);
  }

  @Test
  void statusKeepsItsLastResultIfTheScanFailsOrHangs() throws IOException {
    deploy(OLD);
    awaitLostImage();

    daemons =
        _ -> {
          throw new IllegalStateException("injected failure");
        };
    assertThat(freshStatus()).contains("(ImageLost)");

    CompletableFuture<EngineAddress> hanging = new CompletableFuture<>();
    daemons = _ -> hanging;
    assertThat(freshStatus()).contains("(ImageLost)");
    hanging.cancel(true);
  }

  @Test
  void uploadOutlastsTheIdleTimeoutOfItsConnection() {
    daemons =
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
            .setURI(NativeApi.PREFIX + "/images/layers/" + OLD_IMAGE.layers().getFirst());

    Buffer response =
        client
            .request(upload)
            .compose(request -> request.send("archive").compose(HttpClientResponse::body))
            .await();

    assertThat(response.toString()).contains("is unreachable");
  }
}

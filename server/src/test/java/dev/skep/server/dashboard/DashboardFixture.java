package dev.skep.server.dashboard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.history.HistoryQuery;
import dev.skep.api.Id;
import dev.skep.api.model.Access;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.Token;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction;
import dev.skep.api.value.AccessToken;
import dev.skep.api.wire.rest.ApplyRequest;
import dev.skep.api.wire.rest.PayloadView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.HijackedConnection;
import dev.skep.server.InProcessCli;
import dev.skep.server.cluster.dispatcher.HostPort;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.engineproxy.EngineAddress;
import dev.skep.server.gateway.DashboardServer;
import dev.skep.server.http.SignInEndpoint;
import dev.skep.server.http.TokenAuthenticator;
import dev.skep.server.http.UnixListener;
import dev.skep.server.httpclient.HttpProxySettings;
import dev.skep.server.leader.backup.BackupTask;
import dev.skep.server.leader.backup.FakeRestic;
import dev.skep.server.leader.git.GitClient;
import dev.skep.server.leader.runtime.LeaderTaskRunner;
import dev.skep.server.leader.volume.FakeVolumeTransfer;
import dev.skep.server.ops.NodeEndpoints;
import dev.skep.server.ops.Operations;
import dev.skep.server.ops.identity.SignInService;
import dev.skep.server.ops.images.ImageLookup;
import dev.skep.server.ops.logs.ClusterLogs;
import dev.skep.server.ops.logs.FakeLogsEngine;
import dev.skep.server.rest.InMemoryManager;
import dev.skep.server.rest.NativeApi;
import dev.skep.server.rest.SyntheticHistory;
import dev.skep.store.atomix.transport.RejectionLogger;
import dev.skep.testbed.process.ExecResult;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.http.HttpServer;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A test fixture with an in-memory manager that serves the dashboard, and {@code skep dashboard} as
 * a proxy in front of it.
 */
final class DashboardFixture implements AutoCloseable {
  /** Route order that takes precedence over the regular API routes. */
  private static final int OVERRIDE_ROUTE_ORDER = -10;

  /** The output of the health check of every failed container. */
  static final String HEALTH_OUTPUT = "curl: (7) Failed to connect to localhost port 8080";

  /** The logs of every failed container. */
  static final List<String> CRASH_LOG =
      List.of(
          "INFO  Loading configuration from /etc/app/config.yml",
          "INFO  Connecting to postgres://db:5432/shop",
          "FATAL password authentication failed for user \"app\"");

  private final Set<String> inspected = ConcurrentHashMap.newKeySet();
  private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));
  private final InMemoryManager manager;
  private final FakeLogsEngine containers = new FakeLogsEngine();
  private final FakeExecEngine shells = new FakeExecEngine();
  private final NativeApi api;
  private final Path directory;
  private final Path socket;
  private final TokenAuthenticator handler;
  private final AtomicInteger failureTimeouts = new AtomicInteger();
  private final DashboardCommandRunner command;
  private HttpServer server;
  private @Nullable LeaderTaskRunner backups;

  DashboardFixture(Path directory) throws IOException {
    this(directory, new InMemoryManager());
  }

  /** Creates a fixture that initializes the given manager and closes it at the end. */
  DashboardFixture(Path directory, InMemoryManager manager) throws IOException {
    this.manager = manager;
    this.directory = directory;
    socket = directory.resolve("skep.sock");
    Path engine = directory.resolve("engine.sock");
    Router engineRouter = Router.router(vertx);
    containers.addTo(engineRouter);
    engineRouter.getWithRegex(".*/containers/(?<id>[^/]+)/json").handler(this::inspect);
    UnixListener.listen(vertx, engine, engineRouter).await();
    EngineAddress address = EngineAddress.parse("unix://" + engine);
    ClusterLogs logs =
        new ClusterLogs(
            vertx,
            _ -> CompletableFuture.completedStage(address),
            _ -> CompletableFuture.completedStage(EngineAddress.parse("unix://" + socket)),
            InstantSource.system());
    EngineAddress shell = EngineAddress.parse(shells.address());
    EngineAddress localAddress = EngineAddress.parse("unix://" + socket);
    NodeEndpoints endpoints =
        new NodeEndpoints(
            _ -> CompletableFuture.completedStage(shell),
            _ -> CompletableFuture.completedStage(localAddress),
            Optional.of(shell),
            manager::volumes,
            Optional.empty(),
            HttpProxySettings.NONE);
    api =
        new NativeApi(
            vertx,
            Operations.factory(
                vertx,
                manager,
                ImageLookup.none(),
                new GitClient(),
                logs,
                endpoints,
                FakeVolumeTransfer.unused(),
                InstantSource.system()));
    Router router = api.router();
    router.get(NativeApi.PREFIX + "/usage").order(OVERRIDE_ROUTE_ORDER).handler(this::usage);
    router
        .get(NativeApi.PREFIX + "/tasks/:task/usage")
        .order(OVERRIDE_ROUTE_ORDER)
        .handler(this::history);

    router
        .get(NativeApi.PREFIX + "/tasks/:task/failure")
        .order(OVERRIDE_ROUTE_ORDER)
        .handler(this::failure);
    new DashboardFiles().addTo(router);
    handler =
        new TokenAuthenticator(
            manager::store,
            router,
            RejectionLogger.create(),
            manager.auditLog(),
            InstantSource.system(),
            System::nanoTime);
    server = UnixListener.listen(vertx, socket, handler).await();
    manager.init(InitRequest.defaults()).toCompletableFuture().join();
    manager.serveHistory(directory.resolve("history"));
    command = new DashboardCommandRunner(socket);
  }

  /** Gives every node a week of samples for a service and its route. */
  void recordWeek(String service, String route) {
    Path files = directory.resolve("history");
    SyntheticHistory.write(files, List.of(service), route, HistoryQuery.RETENTION, Instant.now());
    manager.serveHistory(files);
  }

  /** Describes a failed container. The manager inspects only containers that have failed. */
  private void inspect(RoutingContext context) {
    String container = context.pathParam("id");
    if (inspected.add(container)) {
      CRASH_LOG.forEach(line -> containers.write(container, 2, Instant.now(), line));
    }
    String health = "{\"Log\":[{\"ExitCode\":1,\"Output\":\"" + HEALTH_OUTPUT + "\"}]}";
    context.response().end("{\"State\":{\"Health\":" + health + "}}");
  }

  /** Responds with synthetic resource usage, because the nodes have no real containers. */
  private void usage(RoutingContext context) {
    List<String> nodes =
        manager
            .store()
            .state()
            .nodes()
            .map(node ->
                """
                {"node":"%s","cores":4,"cpu":%d.4,"memoryBytes":%d,"memoryTotalBytes":8589934592,\
                "disks":[{"usedBytes":%d,"freeBytes":%d,"usedPercent":%d}]}\
                """
                    .formatted(
                        node.id(),
                        node.id().hashCode() & 1,
                        (2L + (node.id().hashCode() & 3)) << 30,
                        diskPercent(node) << 30,
                        (100 - diskPercent(node)) << 30,
                        diskPercent(node)))
            .toList();
    context.response().end("{\"nodes\":[" + String.join(",", nodes) + "],\"missing\":[]}");
  }

  private static long diskPercent(Node node) {
    return 20L + (node.id().hashCode() & 31);
  }

  private void history(RoutingContext context) {
    List<String> samples =
        IntStream.range(0, 60)
            .mapToObj(i ->
                """
                {"at":"%s","cpu":%.3f,"memoryBytes":%d,"receivedPerSecond":%d,"sentPerSecond":%d}\
                """
                    .formatted(
                        Instant.now().minusSeconds(10L * (60 - i)),
                        0.3 + 0.2 * Math.sin(i / 7.0),
                        (90L + i + i % 7) << 20,
                        40_000 + 9_000 * (i % 5),
                        90_000 + 7_000 * (i % 9)))
            .toList();
    context.response().end("{\"samples\":[" + String.join(",", samples) + "]}");
  }

  private void failure(RoutingContext context) {
    if (failureTimeouts.getAndUpdate(count -> Math.max(0, count - 1)) > 0) {
      context.response().end("{\"logLines\":[],\"note\":\"the engine is not responding\"}");
    } else {
      context.next();
    }
  }

  /** Responds to the next requests for the cause of a failure as if the engine had timed out. */
  void timeOutFailureRequests(int count) {
    failureTimeouts.set(count);
  }

  /** Runs backups and restores on the manager's in-memory volumes, and returns the repository. */
  FakeRestic startBackups() {
    FakeRestic restic = new FakeRestic(Instant.now());
    state().nodes().forEach(node -> restic.install(manager.volumes(node.id())));
    BackupTask.Manager self =
        new BackupTask.Manager(
            InMemoryManager.SELF,
            InstantSource.system(),
            _ -> manager.backup().toCompletableFuture().join());
    backups = manager.run(new BackupTask(manager::volumes, manager.captures(), self));
    return restic;
  }

  /** Runs a CLI command that must succeed, and returns its output. Spaces separate arguments. */
  String skep(String arguments) {
    InProcessCli cli = new InProcessCli(directory, Map.of("SKEP_SOCKET", socket.toString()));
    ExecResult result = cli.run(arguments.split(" ", -1));
    assertThat(result.exitCode()).as("%s: %s", arguments, result.stderr()).isZero();
    return result.stdout();
  }

  /** Applies manifests of any kind as an apply set. */
  void applySet(String name, String manifests) throws IOException {
    Files.writeString(directory.resolve(name + ".yml"), manifests);
    skep("apply -f %1$s.yml --set %1$s".formatted(name));
  }

  /** Creates an access token and returns its text. */
  String createToken(String name, Access access) {
    SecureRandom random = new SecureRandom();
    AccessToken token = AccessToken.generate("0".repeat(50), random);
    Instant expiresAt = Instant.now().plusSeconds(3_600);
    Metadata meta = Metadata.of(token.id(), name, Map.of());
    commit(new Mutation.Put(new Token(meta, access, token.hash(), "", "", expiresAt)));
    return token.text();
  }

  ClusterState state() {
    return manager.store().state();
  }

  /** Commits a change directly to the store, without admission. */
  void commit(Mutation mutation) {
    manager
        .store()
        .commit(Transaction.of(Id.random(new SecureRandom()), List.of(mutation)))
        .toCompletableFuture()
        .join();
  }

  InMemoryManager manager() {
    return manager;
  }

  /** Returns the socket on which the manager serves its API. */
  Path socket() {
    return socket;
  }

  FakeLogsEngine containers() {
    return containers;
  }

  FakeExecEngine shells() {
    return shells;
  }

  /** Returns the next dashboard URL that {@code skep dashboard} printed. */
  String link() throws IOException {
    return command.link();
  }

  /** Sends Enter to {@code skep dashboard} to generate a new dashboard URL, and returns the URL. */
  String newLink() throws IOException {
    return command.newLink();
  }

  /** Creates an object of the given kind, which is {@code secret} or {@code config}. */
  void createPayload(String kind, String name, String content) {
    String encoded = Base64.getEncoder().encodeToString(content.getBytes(StandardCharsets.UTF_8));
    new DaemonClient(socket)
        .post("/" + kind + "s", new PayloadView.CreateRequest(name, Map.of(), "", encoded));
  }

  void apply(String stack, String text) {
    new DaemonClient(socket)
        .post(
            DaemonClient.stackPath(stack),
            new ApplyRequest(
                List.of(new ApplyRequest.File(stack + ".yml", text, "", false)),
                "/",
                "",
                Map.of(),
                List.of(),
                false,
                false,
                false,
                false,
                false,
                List.of(),
                List.of(),
                "",
                "",
                List.of(),
                Map.of(),
                0,
                List.of()));
  }

  /**
   * Sends a WebSocket upgrade request for the host {@code skep.example} from the given origin, and
   * returns the start of the status line.
   */
  String upgrade(String path, String origin) throws IOException {
    String head =
        """
        GET %s HTTP/1.1
        Host: skep.example
        Origin: %s
        Connection: Upgrade
        Upgrade: websocket
        Sec-WebSocket-Version: 13
        Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==

        """
            .formatted(path, origin)
            .replace("\n", "\r\n");
    try (HijackedConnection connection =
        new DaemonClient(socket).hijack(head.getBytes(StandardCharsets.US_ASCII))) {
      return new String(
          connection.input().readNBytes("HTTP/1.1 101 ".length()), StandardCharsets.US_ASCII);
    }
  }

  /** Creates the manager's HTTPS server, which listens on loopback once it is updated. */
  DashboardServer createServer() {
    return new DashboardServer(
        new DashboardServer.Dependencies(
            vertx,
            handler,
            () ->
                new SignInEndpoint(
                    new SignInService(
                        manager::cluster, HttpProxySettings.NONE, InstantSource.system()),
                    manager.auditLog()),
            manager.auditLog(),
            Optional.empty(),
            InstantSource.system(),
            new SecureRandom()),
        InMemoryManager.SELF,
        List.of(new HostPort("127.0.0.1", 0)),
        manager.cluster());
  }

  /** Makes the manager unavailable to all clients until {@link #resumeServing} is called. */
  void stopServing() {
    server.close().await();
  }

  void resumeServing() {
    server = UnixListener.listen(vertx, socket, handler).await();
  }

  @Override
  public void close() throws IOException {
    if (backups != null) {
      backups.close();
    }
    shells.close();
    api.close();
    vertx.close().await();
    manager.close();
  }
}

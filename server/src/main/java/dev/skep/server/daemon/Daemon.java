package dev.skep.server.daemon;

import dev.skep.agent.data.DataConnection;
import dev.skep.agent.data.DataTicket;
import dev.skep.agent.disk.ImageSpace;
import dev.skep.agent.docker.DockerImageArchiveStore;
import dev.skep.agent.docker.DockerVolumeLocator;
import dev.skep.agent.docker.TaskSocket;
import dev.skep.agent.runtime.ImageArchiveStore;
import dev.skep.agent.runtime.ImageStore.DiskUsage;
import dev.skep.agent.runtime.VolumeStore;
import dev.skep.agent.transfer.TransferServer;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.util.Futures;
import dev.skep.api.value.SkepVersion;
import dev.skep.api.wire.rest.ImageSpaceView;
import dev.skep.api.wire.rest.SignIn;
import dev.skep.server.audit.AuditLog;
import dev.skep.server.audit.FileAuditLog;
import dev.skep.server.cluster.data.DataTickets;
import dev.skep.server.cluster.membership.MemberFiles;
import dev.skep.server.cluster.membership.NodeEnvironment;
import dev.skep.server.cluster.membership.lifecycle.NodeDaemon;
import dev.skep.server.cluster.membership.manager.HandshakeLimitingTransport;
import dev.skep.server.cluster.tunnel.NodeTunnels;
import dev.skep.server.dashboard.DashboardFiles;
import dev.skep.server.dockerapi.DockerApi;
import dev.skep.server.engineproxy.EngineAddress;
import dev.skep.server.engineproxy.NodeSockets;
import dev.skep.server.gateway.DashboardServer;
import dev.skep.server.http.SignInEndpoint;
import dev.skep.server.http.TokenAuthenticator;
import dev.skep.server.http.UnixListener;
import dev.skep.server.httpclient.HttpProxySettings;
import dev.skep.server.leader.StandardLeaderTasks;
import dev.skep.server.leader.alert.ProblemSource;
import dev.skep.server.leader.git.GitClient;
import dev.skep.server.leader.image.FileLayerStore;
import dev.skep.server.leader.image.ImageConnector;
import dev.skep.server.leader.image.ImageNode;
import dev.skep.server.leader.image.LocalLayers;
import dev.skep.server.leader.volume.FencingTokens;
import dev.skep.server.leader.volume.NodeCaptures;
import dev.skep.server.leader.volume.RsyncStandbyCopies;
import dev.skep.server.leader.volume.RsyncTransfer;
import dev.skep.server.ops.NodeEndpoints;
import dev.skep.server.ops.Operations;
import dev.skep.server.ops.access.Principal;
import dev.skep.server.ops.containers.HostTunnelTarget;
import dev.skep.server.ops.daemons.NodeApiClient;
import dev.skep.server.ops.git.ManifestSynchronizer;
import dev.skep.server.ops.identity.SignInService;
import dev.skep.server.ops.logs.ClusterLogs;
import dev.skep.server.ops.usage.NodeLoadSource;
import dev.skep.server.prometheus.MetricsHandler;
import dev.skep.server.prometheus.NodeMetrics;
import dev.skep.server.prometheus.ScrapeTargets;
import dev.skep.server.rest.NativeApi;
import dev.skep.store.atomix.transport.RejectionLogger;
import io.netty.channel.EventLoopGroup;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.file.FileSystemOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.internal.VertxInternal;
import io.vertx.ext.web.Router;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates and owns all components of a running daemon. */
final class Daemon implements AutoCloseable {
  private static final int EVENT_LOOPS = 2;
  private static final int BLOCKING_THREADS = 4;
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);

  /**
   * Long enough for an overloaded host, such as one that starts all its services after a reboot.
   */
  private static final Duration LISTEN_TIMEOUT = Duration.ofMinutes(2);

  /**
   * Interval of the Vert.x blocked-thread check. Shorter stalls may go unnoticed, but every check
   * wakes up a thread.
   */
  private static final long BLOCKED_THREAD_CHECK_INTERVAL_MILLIS = 10_000;

  private static final Logger LOG = LoggerFactory.getLogger(Daemon.class);

  private final TokenAuthenticator api;
  private final Supplier<SignInEndpoint> signIn;
  private @Nullable SignInEndpoint signInEndpoint;
  private final NodeEndpoints endpoints;
  private final Operations monitor;
  private final NodeDaemon node;
  private final NodeSockets transfers;

  /** Resources to close on shutdown, in reverse order of creation. */
  private final Deque<AutoCloseable> resources = new ArrayDeque<>();

  /**
   * Starts all components and resumes from the state in the data directory.
   *
   * @throws StartupException if the daemon cannot start
   */
  Daemon(Settings settings) throws StartupException {
    this(settings, hostNetworks(settings));
  }

  /**
   * Starts the daemon with a custom implementation of host networking.
   *
   * @throws StartupException if the daemon cannot start
   */
  Daemon(Settings settings, HostNetwork.Factory networks) throws StartupException {
    try {
      DataDirectory.checkFeatureLevel(settings.dataDir());
      resources.push(DataDirectory.lock(settings.dataDir()));
      FileAuditLog auditLog =
          new FileAuditLog(settings.dataDir().resolve("audit"), InstantSource.system());
      resources.push(auditLog);
      RejectionLogger rejections = RejectionLogger.create();
      Vertx vertx = vertx(rejections);
      resources.push(() -> await(vertx.close().toCompletionStage(), CLOSE_TIMEOUT));
      PrometheusRegistry metrics = new PrometheusRegistry();
      HostRuntime runtime = HostRuntime.of(settings, networks, metrics);
      resources.push(runtime.images());
      EngineAddress daemonAddress =
          EngineAddress.parse("unix://" + settings.socket().toAbsolutePath());
      Path transferSocket = settings.socket().toAbsolutePath().resolveSibling("transfer/sock");
      EngineAddress transferAddress = EngineAddress.parse("unix://" + transferSocket);
      EngineMonitor engineMonitor =
          new EngineMonitor(runtime.probe(), networks, HostRuntime.unknownHost());
      resources.push(engineMonitor);
      if (!settings.simulated()) {
        RaftReserve reserve =
            new RaftReserve(new MemberFiles(settings.dataDir()).store(), runtime.evictionPending());
        resources.push(reserve);
        reserve.start();
      }
      GitClient git = new GitClient(settings.httpProxy());
      SecureRandom random = new SecureRandom();
      Optional<LocalLayers> layers =
          Optional.of(
              new LocalLayers(
                  layerStore(settings),
                  this::isSelf,
                  () -> runtime.engineAddress().map(this::localImages),
                  this::openData,
                  this::issueTickets));
      RsyncTransfer transfer = volumeTransfer();
      StandardLeaderTasks tasks =
          new StandardLeaderTasks(
              vertx,
              settings.httpProxy(),
              this::volumesOf,
              transfer,
              new NodeCaptures(transfer),
              new RsyncStandbyCopies(transfer),
              new ImageConnector(this::layersOf, this::imagesOf, layers),
              runtime.images().tags(),
              cluster -> new ManifestSynchronizer(cluster, git, runtime.images(), auditLog),
              new NodeLoadSource(() -> daemonClient(vertx)),
              this::problems,
              new MemberFiles(settings.dataDir()).lastQuorum(),
              metrics,
              random);
      this.signIn = () -> signIn(settings.httpProxy(), auditLog);
      this.node =
          new NodeDaemon(
              new NodeEnvironment(
                  vertx,
                  settings.dataDir(),
                  settings.listen(),
                  settings.raftListen(),
                  engineMonitor,
                  runtime.agents(),
                  new HostTunnelTarget(runtime.engineAddress(), daemonAddress, transferAddress),
                  (id, cluster, clock, backups) -> {
                    WarmUp.schedule(SampleDeployment::run);
                    return tasks.start(id, cluster, clock, backups);
                  },
                  this::serve,
                  (id, listen, secrets) ->
                      new DashboardServer(
                          new DashboardServer.Dependencies(
                              vertx,
                              authenticator(),
                              signIn,
                              auditLog,
                              settings.metrics(),
                              InstantSource.system(),
                              random),
                          id,
                          listen,
                          secrets),
                  rejections,
                  auditLog,
                  metrics,
                  InstantSource.system(),
                  random));
      resources.push(node);
      EventLoopGroup loops = ((VertxInternal) vertx).nettyEventLoopGroup();
      NodeSockets engines =
          new NodeSockets(
              node,
              runtime.engineAddress(),
              settings.socket().resolveSibling("engines"),
              loops,
              NodeTunnels::toEngine);
      resources.push(engines);
      NodeSockets daemons =
          new NodeSockets(
              node,
              Optional.of(daemonAddress),
              settings.socket().resolveSibling("daemons"),
              loops,
              NodeTunnels::toDaemon);
      resources.push(daemons);
      this.transfers =
          new NodeSockets(
              node,
              runtime.engineAddress().map(_ -> transferAddress),
              settings.socket().resolveSibling("transfers"),
              loops,
              NodeTunnels::toTransfers);
      resources.push(transfers);

      ClusterLogs logs = new ClusterLogs(vertx, engines, daemons, InstantSource.system());
      this.endpoints =
          new NodeEndpoints(
              engines, daemons, runtime.engineAddress(), layers, settings.httpProxy());
      Operations.Factory ops =
          Operations.factory(
              vertx,
              node,
              runtime.images(),
              git,
              logs,
              endpoints,
              volumeTransfer(),
              InstantSource.system());
      NativeApi rest = new NativeApi(vertx, ops);
      resources.push(rest);
      Router router = rest.router();
      this.api =
          new TokenAuthenticator(
              () -> node.cluster().store(),
              router,
              rejections,
              auditLog,
              InstantSource.system(),
              System::nanoTime);
      this.monitor = ops.forPrincipal(Principal.METRICS);
      NodeMetrics.register(
          metrics, monitor, settings.dataDir(), engineMonitor::imageDisk, SkepVersion.current());
      MetricsHandler metricsHandler =
          new MetricsHandler(vertx, metrics, ScrapeTargets.of(vertx, monitor));
      metricsHandler.addTo(router);

      new DashboardFiles().addTo(router);
      DockerApi docker = new DockerApi(vertx, ops, runtime.engineAddress());
      resources.push(docker);
      docker.addTo(router);
      // The agent can start a task that mounts this socket as soon as the node resumes.
      if (!settings.simulated()) {
        listenForTasks(vertx, settings.taskSocket().path());
        TransferServer transferServer = listenForTransfers(settings, transferSocket);
        transferServer.sweepCaptures(runtime.assignedVolumes());
        runtime.setSpareFiles().accept(transferServer.spareFiles());
      }
      resume(node);
      listen(vertx, settings.socket(), settings.socketGroup());
      networks.logProblems();
      if (!settings.simulated()) {
        remountInBackground(settings.taskSocket());
      }
      linkIdentity(settings);
      settings
          .metrics()
          .ifPresent(address -> metricsHandler.listen(address.host(), address.port()));
    } catch (StartupException | RuntimeException e) {
      close();
      throw e;
    }
    LOG.atInfo()
        .addKeyValue("version", SkepVersion.current())
        .addKeyValue("socket", settings.socket())
        .addKeyValue("data", settings.dataDir())
        .log("skepd is ready");
  }

  /** Returns the host networking that is selected in the settings. */
  static HostNetwork.Factory hostNetworks(Settings settings) {
    return settings.simulated()
        ? address -> HostNetwork.none()
        : HostNetwork.forLocalHost(
            settings.socket().resolveSibling("networks"),
            socketMarkers(settings),
            settings.metrics());
  }

  /** Returns the directory for the marker files of the socket holders. */
  static Path socketMarkers(Settings settings) {
    return settings.socket().resolveSibling("sockets");
  }

  private static Vertx vertx(RejectionLogger rejections) {
    VertxOptions options =
        new VertxOptions()
            .setEventLoopPoolSize(EVENT_LOOPS)
            .setWorkerPoolSize(BLOCKING_THREADS)
            .setInternalBlockingPoolSize(BLOCKING_THREADS)
            .setBlockedThreadCheckInterval(BLOCKED_THREAD_CHECK_INTERVAL_MILLIS)
            // Vert.x serves nothing from the class path, so it does not need to copy files to /tmp.
            .setFileSystemOptions(
                new FileSystemOptions()
                    .setFileCachingEnabled(false)
                    .setClassPathResolvingEnabled(false));
    return Vertx.builder()
        .with(options)
        .withTransport(new HandshakeLimitingTransport(rejections))
        .build();
  }

  private void serve(HttpServerRequest request) {
    if (SignIn.isPath(request.path())) {
      signIn.get().handle(request);
    } else {
      api.handle(request);
    }
  }

  /** Creates the endpoint for the first sign-in, because most clusters have no provider. */
  private synchronized SignInEndpoint signIn(HttpProxySettings httpProxy, AuditLog auditLog) {
    if (signInEndpoint == null) {
      signInEndpoint =
          new SignInEndpoint(
              new SignInService(node::cluster, httpProxy, InstantSource.system()), auditLog);
    }
    return signInEndpoint;
  }

  private ProblemSource problems() {
    return monitor.status();
  }

  private TokenAuthenticator authenticator() {
    return api;
  }

  private VolumeStore volumesOf(Id node) {
    return endpoints.volumes().connect(node);
  }

  private ImageArchiveStore imagesOf(Id node) {
    return endpoints.engineImages(node);
  }

  private ImageArchiveStore localImages(EngineAddress engine) {
    return new DockerImageArchiveStore(
        engine.toUri(), () -> Optional.ofNullable(node.localStatus().imageSpace()));
  }

  private ImageNode layersOf(Id node) {
    return endpoints.remoteLayers(node);
  }

  private DataConnection openData(DataTicket ticket) throws IOException, InterruptedException {
    return node.dataConnector().open(ticket);
  }

  private Optional<DataTickets.Pair> issueTickets(Id first, Id second) {
    return node.dataTickets().issue(first, second);
  }

  private boolean isSelf(Id id) {
    return node.info().node().equals(Optional.of(id));
  }

  /**
   * The store is outside the membership files, so a host keeps its layers for a restored cluster.
   */
  private FileLayerStore layerStore(Settings settings) {
    return new FileLayerStore(
        settings.dataDir().resolve("images"),
        () ->
            DiskUsage.of(settings.dataDir())
                .map(disk -> ImageSpace.of(disk, settings.diskLimit()))
                .orElse(new ImageSpaceView(0, 0)),
        () -> node.isLeaving(),
        System::nanoTime,
        Thread::startVirtualThread);
  }

  /** Returns the transfer that copies volumes between any two nodes. */
  private RsyncTransfer volumeTransfer() {
    return new RsyncTransfer(
        id -> transfers.addressOf(id).thenApply(EngineAddress::socket),
        id ->
            node.cluster()
                .store()
                .state()
                .node(id)
                .map(it -> it.meta().name())
                .orElse(id.toString()),
        FencingTokens.of(() -> node.cluster().store().state()),
        (first, second) -> node.dataTickets().issue(first, second));
  }

  private NodeApiClient daemonClient(Vertx vertx) {
    return new NodeApiClient(vertx, endpoints.daemons());
  }

  private static void resume(NodeDaemon node) throws StartupException {
    try {
      node.resume();
    } catch (IOException e) {
      throw StartupException.failure(
          "the data directory is corrupt: "
              + e.getMessage()
              + "; restore it from a backup, or move it aside and rejoin the cluster");
    }
  }

  private void listen(Vertx vertx, Path socket, Optional<GroupPrincipal> group)
      throws StartupException {
    try {
      await(UnixListener.listen(vertx, socket, group, api).toCompletionStage(), LISTEN_TIMEOUT);
    } catch (ExecutionException e) {
      throw StartupException.failure(
          "cannot listen on " + socket + ": " + Futures.unwrap(e).getMessage());
    } catch (TimeoutException | InterruptedException e) {
      throw StartupException.failure("cannot listen on " + socket + ": timed out");
    }
  }

  private void listenForTasks(Vertx vertx, Path socket) throws StartupException {
    Path directory = socket.resolveSibling("");
    try {
      Files.createDirectories(directory);
      Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx------"));
    } catch (IOException e) {
      throw StartupException.failure(
          "cannot create "
              + directory
              + ": "
              + e
              + "; run skepd as root, or use another path with --socket");
    }
    listen(vertx, socket, Optional.empty());
  }

  private TransferServer listenForTransfers(Settings settings, Path socket)
      throws StartupException {
    try {
      TransferServer server =
          TransferServer.listen(
              socket,
              new DockerVolumeLocator(
                  settings.engine(), container -> node.logArchiver().archiveLog(container)),
              ticket -> node.dataConnector().open(ticket),
              settings.diskLimit());
      resources.push(server);
      return server;
    } catch (IOException e) {
      throw StartupException.failure("cannot listen on " + socket + ": " + e.getMessage());
    }
  }

  private void remountInBackground(TaskSocket socket) {
    Thread thread =
        Thread.startVirtualThread(() -> {
          try {
            socket.remount();
          } catch (InterruptedException e) {
            // The daemon is shutting down.
          }
        });
    resources.push(thread::interrupt);
  }

  /**
   * Creates a symbolic link to the node's credentials next to the socket. Long-running CLI commands
   * that run as root use the credentials to fail over to another manager if this one stops.
   */
  private static void linkIdentity(Settings settings) {
    Path link = settings.socket().resolveSibling("identity");
    try {
      new MemberFiles(settings.dataDir()).createLink(link);
    } catch (IOException e) {
      LOG.warn("CLI commands will not be able to fail over to other managers: {}", e.toString());
    }
  }

  private static <T> T await(CompletionStage<T> stage, Duration timeout)
      throws ExecutionException, InterruptedException, TimeoutException {
    return stage.toCompletableFuture().get(timeout.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** See {@link NodeDaemon#handOverAddresses}. */
  void handOverAddresses() {
    node.handOverAddresses();
  }

  /** Prepares the cluster for a planned exit. See {@link NodeDaemon#depart}. */
  void depart(Node.Departure.Kind kind) throws InterruptedException {
    node.depart(kind);
  }

  /** Stops all components in order, blocking for at most a few seconds. Containers keep running. */
  @Override
  public void close() {
    while (!resources.isEmpty()) {
      try {
        resources.pop().close();
      } catch (Exception e) {
        LOG.warn("failed to close a daemon component", e);
      }
    }
  }
}

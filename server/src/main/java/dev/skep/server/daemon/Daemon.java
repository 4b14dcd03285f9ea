package dev.skep.server.daemon;

import dev.skep.server.containers.ContainerApi;
import dev.skep.server.containers.HostDestination;
import dev.skep.server.dashboard.DashboardFiles;
import dev.skep.server.docker.DockerApi;
import dev.skep.server.docker.proxy.EngineAddress;
import dev.skep.server.docker.proxy.NodeSockets;
import dev.skep.server.http.NativeApi;
import dev.skep.server.http.UnixListener;
import dev.skep.server.images.ImageSearch;
import dev.skep.server.logs.ClusterLogs;
import dev.skep.server.monitoring.MetricsPage;
import dev.skep.server.monitoring.NodeMetrics;
import dev.skep.server.monitoring.ScrapeTargets;
import dev.skep.server.node.MemberFiles;
import dev.skep.server.node.NodeEnvironment;
import dev.skep.server.node.lifecycle.NodeDaemon;
import dev.skep.server.node.manager.WatchedTransport;
import dev.skep.server.tunnel.NodeTunnels;
import dev.skep.server.usage.UsageApi;
import dev.skep.store.atomix.transport.Refusals;
import io.netty.channel.EventLoopGroup;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.file.FileSystemOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.internal.VertxInternal;
import io.vertx.ext.web.Router;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** All parts of a running daemon. */
final class Daemon implements AutoCloseable {
  private static final int EVENT_LOOPS = 2;
  private static final int WORKERS = 4;
  private static final long PATIENCE_SECONDS = 10;

  /** A thread of Vert.x that hangs for less may go unnoticed; each look wakes a thread. */
  private static final long BLOCKED_CHECK_MILLIS = 10_000;

  private static final Logger LOG = LoggerFactory.getLogger(Daemon.class);

  private final Router router;

  /** What to close, the last opened first. */
  private final Deque<AutoCloseable> opened = new ArrayDeque<>();

  /**
   * Opens everything and goes on where the last process was.
   *
   * @throws StartException if it cannot
   */
  Daemon(Settings settings) throws StartException {
    this(
        settings,
        settings.simulated()
            ? address -> HostNetwork.none()
            : HostNetwork.ofThisHost(settings.socket().resolveSibling("networks")));
  }

  /**
   * The same with another way to the kernel's part of the networks.
   *
   * @throws StartException if it cannot
   */
  Daemon(Settings settings, HostNetwork.Factory networks) throws StartException {
    try {
      opened.push(DataDirectory.lock(settings.dataDir()));
      Refusals refusals = Refusals.logged();
      Vertx vertx = vertx(refusals);
      opened.push(() -> await(vertx.close().toCompletionStage()));
      PrometheusRegistry metrics = new PrometheusRegistry();
      Runtimes runtimes = Runtimes.of(settings, networks, metrics);
      EngineAddress own = EngineAddress.parse("unix://" + settings.socket().toAbsolutePath());
      HostWatch host = new HostWatch(runtimes.probe(), Runtimes.unknown());
      opened.push(host);
      NodeDaemon node =
          new NodeDaemon(
              new NodeEnvironment(
                  vertx,
                  settings.dataDir(),
                  settings.listen(),
                  settings.raftListen(),
                  host,
                  runtimes.agents(),
                  new HostDestination(vertx, runtimes.engineAddress(), own),
                  this::serve,
                  refusals,
                  metrics,
                  InstantSource.system(),
                  new SecureRandom()));
      opened.push(node);
      EventLoopGroup loops = ((VertxInternal) vertx).nettyEventLoopGroup();
      NodeSockets engines =
          new NodeSockets(
              node,
              runtimes.engineAddress(),
              settings.socket().resolveSibling("engines"),
              loops,
              NodeTunnels::toEngine);
      opened.push(engines);
      NodeSockets daemons =
          new NodeSockets(
              node,
              Optional.of(own),
              settings.socket().resolveSibling("daemons"),
              loops,
              NodeTunnels::toDaemon);
      opened.push(daemons);
      ImageSearch images = runtimes.images();
      opened.push(images);
      ClusterLogs logs =
          new ClusterLogs(
              vertx,
              id -> engines.of(id).thenApply(EngineAddress::toVertx),
              InstantSource.system());
      this.router = new NativeApi(vertx, node, images, logs).router();
      opened.push(new NodeMetrics(metrics, node, settings.dataDir(), host::images, Skepd.VERSION));
      MetricsPage page = new MetricsPage(vertx, metrics, ScrapeTargets.of(vertx, node));
      page.addTo(router);
      ContainerApi containers =
          new ContainerApi(vertx, node, engines::of, daemons::of, runtimes.engineAddress());
      opened.push(containers);
      containers.addTo(router);
      new UsageApi(vertx, node, daemons::of, InstantSource.system()).addTo(router);
      new DashboardFiles().addTo(router);
      DockerApi docker = new DockerApi(vertx, node, runtimes.engineAddress(), logs);
      opened.push(docker);
      docker.addTo(router);
      resume(node);
      listen(vertx, settings);
      showIdentity(settings);
      settings.metrics().ifPresent(address -> page.listen(address.host(), address.port()));
    } catch (StartException | RuntimeException e) {
      close();
      throw e;
    }
    LOG.atInfo()
        .addKeyValue("version", Skepd.VERSION)
        .addKeyValue("socket", settings.socket())
        .addKeyValue("data", settings.dataDir())
        .log("skepd is ready");
  }

  private static Vertx vertx(Refusals refusals) {
    VertxOptions options =
        new VertxOptions()
            .setEventLoopPoolSize(EVENT_LOOPS)
            .setWorkerPoolSize(WORKERS)
            .setInternalBlockingPoolSize(WORKERS)
            .setBlockedThreadCheckInterval(BLOCKED_CHECK_MILLIS)
            // Nothing is served from the class path, so nothing need be copied to /tmp.
            .setFileSystemOptions(
                new FileSystemOptions()
                    .setFileCachingEnabled(false)
                    .setClassPathResolvingEnabled(false));
    return Vertx.builder().with(options).withTransport(new WatchedTransport(refusals)).build();
  }

  private void serve(HttpServerRequest request) {
    router.handle(request);
  }

  private static void resume(NodeDaemon node) throws StartException {
    try {
      node.resume();
    } catch (IOException e) {
      throw StartException.failure(
          "the data directory is broken: "
              + e.getMessage()
              + "; restore it, or move it away and join the cluster anew");
    }
  }

  private void listen(Vertx vertx, Settings settings) throws StartException {
    try {
      await(UnixListener.listen(vertx, settings.socket(), router).toCompletionStage());
    } catch (ExecutionException e) {
      throw StartException.failure("cannot listen on " + settings.socket() + ": " + words(e));
    } catch (TimeoutException | InterruptedException e) {
      throw StartException.failure("cannot listen on " + settings.socket() + " in time");
    }
  }

  /** With it root's long-lived commands go on at another manager when this one dies. */
  private static void showIdentity(Settings settings) {
    Path link = settings.socket().resolveSibling("identity");
    try {
      new MemberFiles(settings.dataDir()).linkFrom(link);
    } catch (IOException e) {
      LOG.warn("commands will not find other managers when this one dies: {}", e.toString());
    }
  }

  private static String words(ExecutionException failure) {
    @Nullable Throwable cause = failure.getCause();
    return String.valueOf(cause == null ? failure.getMessage() : cause.getMessage());
  }

  private static <T> T await(java.util.concurrent.CompletionStage<T> stage)
      throws ExecutionException, InterruptedException, TimeoutException {
    return stage.toCompletableFuture().get(PATIENCE_SECONDS, TimeUnit.SECONDS);
  }

  /** Ends everything in order; containers go on. Blocks for some seconds at most. */
  @Override
  public void close() {
    while (!opened.isEmpty()) {
      try {
        opened.pop().close();
      } catch (Exception e) {
        LOG.warn("a part did not close well", e);
      }
    }
  }
}

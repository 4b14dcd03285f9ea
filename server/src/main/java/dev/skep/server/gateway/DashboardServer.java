package dev.skep.server.gateway;

import dev.skep.api.Id;
import dev.skep.api.model.DashboardSpec;
import dev.skep.api.model.HealthReason;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.util.Futures;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.DashboardView;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.server.audit.AuditLog;
import dev.skep.server.cluster.dispatcher.HostPort;
import dev.skep.server.cluster.membership.DashboardService;
import dev.skep.server.cluster.pki.ClusterTls;
import dev.skep.server.cluster.pki.Pem;
import dev.skep.server.cluster.pki.UserRequests;
import dev.skep.server.cluster.store.Decryptor;
import dev.skep.server.cluster.tunnel.ConnectionGuard;
import dev.skep.server.cluster.tunnel.TcpKeepAlive;
import dev.skep.server.http.SignInEndpoint;
import dev.skep.server.http.TokenAuthenticator;
import dev.skep.server.leader.certificate.ServerCertificate;
import dev.skep.store.atomix.transport.CipherSuites;
import dev.skep.store.atomix.transport.UnauthenticatedConnections;
import io.netty.channel.Channel;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.net.JdkSSLEngineOptions;
import io.vertx.core.net.PemKeyCertOptions;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The HTTPS listener on which a manager serves the dashboard. It is not thread-safe. */
public final class DashboardServer implements DashboardService {
  /** Maximum number of connections that have not presented a token. A browser opens six. */
  private static final int MAX_ANONYMOUS_CONNECTIONS = 256;

  /** The lifetime of such a connection, which is long enough to download any file. */
  private static final Duration ANONYMOUS_TIMEOUT = Duration.ofSeconds(60);

  /** Maximum size of the headers, which include the cookies of other ports of the host. */
  private static final int MAX_HEADER_BYTES = 64 * 1024;

  /** The time for opening or closing the port, which is long enough for an overloaded host. */
  private static final Duration LISTEN_TIMEOUT = Duration.ofSeconds(60);

  private static final Logger LOG = LoggerFactory.getLogger(DashboardServer.class);

  private final Dependencies daemon;
  private final Id node;
  private final List<HostPort> listen;
  private final DashboardCertificate certificates;
  private final BrowserSessions sessions;
  private final BrowserGateway gateway;
  private final UnauthenticatedConnections<HttpConnection> connections =
      new UnauthenticatedConnections<>(MAX_ANONYMOUS_CONNECTIONS, DashboardServer::closeAnonymous);
  private @Nullable Listener listener;
  private @Nullable HealthView health;

  /**
   * The parts of the daemon that the server uses.
   *
   * @param api authenticates requests, and passes them to the API
   * @param signIn returns the endpoint for identity providers
   * @param metrics the address of the metrics listener, if the daemon has one
   * @param clock the host's clock
   */
  public record Dependencies(
      Vertx vertx,
      TokenAuthenticator api,
      Supplier<SignInEndpoint> signIn,
      AuditLog auditLog,
      Optional<HostPort> metrics,
      InstantSource clock,
      SecureRandom random) {}

  private record Listener(HttpServer server, int port, ServerCertificate certificate) {}

  /** Creates a server, as described for {@link DashboardService.Factory#create}. */
  public DashboardServer(Dependencies daemon, Id node, List<HostPort> listen, Decryptor secrets) {
    this.daemon = daemon;
    this.node = node;
    this.listen = listen;
    this.certificates = new DashboardCertificate(secrets, daemon.random());
    this.sessions = new BrowserSessions(daemon.clock(), daemon.random());
    this.gateway = new BrowserGateway(daemon.api(), daemon.signIn(), sessions, daemon.auditLog());
  }

  @Override
  public DashboardView update(ClusterState state) {
    sessions.endInvalid(token -> state.resource(Kind.TOKEN, token).isPresent());
    DashboardSpec spec = state.settings().effectiveDashboard();
    String name = state.node(node).map(it -> it.meta().name()).orElse(node.toString());
    long version = state.cluster().orElseThrow().meta().version();
    Instant now = daemon.clock().instant();
    List<String> hosts = hosts(state, spec);
    try {
      ServerCertificate certificate = certificates.current(state, hosts, now);
      gateway.setHosts(hosts);
      serve(spec.port(), certificate);
      List<String> urls =
          hosts.stream().map(host -> "https://" + new HostPort(host, spec.port())).toList();
      HealthView condition =
          DashboardCertificate.findProblem(spec, certificate, now)
              .orElse(HealthView.healthy(HealthReason.SERVING, "", now));
      return new DashboardView(name, version, urls, report(condition));
    } catch (IOException | RuntimeException e) {
      close();
      String message = "manager %s cannot serve the dashboard: %s".formatted(name, e.getMessage());
      HealthView condition = HealthView.degraded(HealthReason.DASHBOARD_UNAVAILABLE, message, now);
      return new DashboardView(name, version, List.of(), report(condition));
    }
  }

  /** Returns the names of this manager. A user's certificate covers only the configured ones. */
  private List<String> hosts(ClusterState state, DashboardSpec spec) {
    Stream<String> advertised =
        state.node(node).filter(_ -> spec.secrets().isEmpty()).stream()
            .flatMap(it -> Stream.ofNullable(it.manager()))
            .map(Node.Manager::apiAddress)
            .map(address -> HostPort.parse(address, 0).host());
    return Stream.concat(spec.hosts().stream(), advertised).distinct().toList();
  }

  /** Logs a new problem, and keeps the start time of a condition that has not changed. */
  private HealthView report(HealthView condition) {
    if (health == null || !health.message().equals(condition.message())) {
      health = condition;
      if (!condition.is(HealthView.HEALTHY)) {
        LOG.warn("{}", condition.message());
      }
    }
    return health;
  }

  private void serve(int port, ServerCertificate certificate) throws IOException {
    if (listener == null || listener.port() != port) {
      close();
      listener = new Listener(bind(port, certificate), port, certificate);
      LOG.atInfo().addKeyValue("port", port).log("serving the dashboard");
    } else if (!listener.certificate().chain().equals(certificate.chain())) {
      await(listener.server().updateSSLOptions(options(certificate).getSslOptions(), true));
      listener = new Listener(listener.server(), port, certificate);
    }
  }

  private HttpServer bind(int port, ServerCertificate certificate) throws IOException {
    String remedy = "; choose another port with 'skep swarm update --dashboard-port PORT'";
    // Vert.x would not fail, but distribute the port's connections between both servers.
    if (Stream.concat(listen.stream(), daemon.metrics().stream())
        .anyMatch(address -> address.port() == port)) {
      throw new IOException("skepd uses port " + port + " for metrics or for the cluster" + remedy);
    }
    HttpServer server =
        daemon
            .vertx()
            .createHttpServer(options(certificate))
            .connectionHandler(this::onConnected)
            .requestHandler(gateway);
    HostPort address = new HostPort(listen.getFirst().host(), port);
    try {
      return await(server.listen(address.port(), address.host()));
    } catch (IOException e) {
      server.close();
      throw new IOException("cannot listen on " + address + ": " + e.getMessage() + remedy, e);
    }
  }

  /**
   * The server requests no client certificate, for which browsers would show a prompt. It offers
   * only HTTP/1.1, because a connection has one identity at a time.
   */
  private static HttpServerOptions options(ServerCertificate certificate) {
    HttpServerOptions options =
        new HttpServerOptions()
            .setSsl(true)
            .setUseAlpn(false)
            .setEnabledSecureTransportProtocols(Set.of("TLSv1.3"))
            .setKeyCertOptions(
                new PemKeyCertOptions()
                    .setCertValue(Buffer.buffer(Pem.of(certificate.chain())))
                    .setKeyValue(Buffer.buffer(Pem.of(certificate.key()))))
            .setSslHandshakeTimeout(ClusterTls.HANDSHAKE_TIMEOUT.toSeconds())
            .setSslHandshakeTimeoutUnit(TimeUnit.SECONDS)
            .setSslEngineOptions(new JdkSSLEngineOptions().setUseWorkerThread(true))
            .setMaxInitialLineLength(MAX_HEADER_BYTES)
            .setMaxHeaderSize(MAX_HEADER_BYTES)
            .addWebSocketSubProtocol(BrowserGateway.SUBPROTOCOL);
    CipherSuites.PREFERRED.forEach(options::addEnabledCipherSuite);
    return options;
  }

  private void onConnected(HttpConnection connection) {
    Channel channel = ConnectionGuard.channelOf(connection);
    // Terminals have no idle timeout, and must end when their client disappears.
    TcpKeepAlive.enable(channel);
    connections.add(connection);
    Vertx vertx = daemon.vertx();
    long timer = vertx.setTimer(ANONYMOUS_TIMEOUT.toMillis(), _ -> closeAnonymous(connection));
    channel
        .closeFuture()
        .addListener(_ -> {
          vertx.cancelTimer(timer);
          connections.remove(connection);
        });
  }

  private static void closeAnonymous(HttpConnection connection) {
    if (!UserRequests.isAuthenticated(connection)) {
      ConnectionGuard.abort(ConnectionGuard.channelOf(connection));
    }
  }

  private static <T> T await(Future<T> future) throws IOException {
    try {
      return future
          .toCompletionStage()
          .toCompletableFuture()
          .get(LISTEN_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      throw new IOException(Futures.unwrap(e).getMessage(), e);
    } catch (TimeoutException e) {
      throw new IOException("timed out", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }

  /** Sessions end with the port, because the next server on it can read the browsers' keys. */
  @Override
  public void close() {
    if (listener != null) {
      try {
        await(listener.server().close());
      } catch (IOException e) {
        LOG.warn("failed to close the dashboard's port: {}", e.getMessage());
      }
      listener = null;
    }
    sessions.endInvalid(_ -> false);
  }
}

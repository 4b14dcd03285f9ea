package dev.skep.server.engineproxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.agent.data.DataConnector;
import dev.skep.api.Id;
import dev.skep.api.model.Node.Role;
import dev.skep.api.state.Samples;
import dev.skep.api.wire.agent.SessionMessage.ConnectEngine;
import dev.skep.api.wire.agent.SessionMessage.ManagerAddress;
import dev.skep.api.wire.agent.SessionMessage.TunnelRejected;
import dev.skep.api.wire.agent.SessionMessage.TunnelRequest;
import dev.skep.server.cluster.data.InMemoryDataConnections;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.cluster.pki.ClusterTls;
import dev.skep.server.cluster.pki.TestCertificateAuthority;
import dev.skep.server.cluster.tunnel.NodeTunnels;
import dev.skep.server.cluster.tunnel.ReverseTunnelConnector;
import dev.skep.server.cluster.tunnel.UnreachableException;
import dev.skep.server.ops.containers.HostTunnelTarget;
import dev.skep.server.rest.InMemoryManager;
import io.netty.channel.EventLoopGroup;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.internal.VertxInternal;
import java.io.IOException;
import java.io.OutputStream;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests tunnels between a manager and another node over loopback with real TLS. The test acts as
 * the other node's engine.
 */
@Timeout(120)
class NodeSocketsTest {
  private static final int LARGE_RESPONSE_BYTES = 8 << 20;

  private final Vertx vertx = Vertx.vertx();
  private final EventLoopGroup loops = ((VertxInternal) vertx).nettyEventLoopGroup();
  private final TestCertificateAuthority authority =
      new TestCertificateAuthority(Samples.id("cluster"));
  private final NodeTunnels tunnels =
      new NodeTunnels(
          this::requestTunnel, new SecureRandom(), Duration.ofSeconds(60), Duration.ZERO);
  private final InMemoryManager manager = new InMemoryManager(tunnels);
  private final InMemoryDataConnections data = manager.dataTickets();
  private volatile DataConnector nodeData = data;

  /** Simulates how the leader handles a tunnel request. */
  private volatile Consumer<TunnelRequest> leader = tunnelRequest -> {};

  private final Path files;
  private final FakeEngine engine;
  private final NodeSockets engines;
  private final ReverseTunnelConnector node;
  private final ReverseTunnelConnector wrongNode;

  NodeSocketsTest(@TempDir Path files) throws IOException {
    this.files = files;
    this.engine = new FakeEngine(files.resolve("docker.sock"));
    this.engines =
        new NodeSockets(
            manager, Optional.empty(), files.resolve("engines"), loops, NodeTunnels::toEngine);
    this.node = connector(InMemoryManager.OTHER, Optional.of(files.resolve("docker.sock")));
    this.wrongNode = connector(Samples.id("stranger"), Optional.of(files.resolve("docker.sock")));
  }

  private ReverseTunnelConnector connector(Id id, Optional<Path> socket) {
    Optional<EngineAddress> engine = socket.map(path -> EngineAddress.parse("unix://" + path));
    return new ReverseTunnelConnector(
        loops,
        authority.tls(id, Role.WORKER),
        new HostTunnelTarget(
            engine,
            EngineAddress.parse("unix:///nonexistent"),
            EngineAddress.parse("unix:///nonexistent")),
        ticket -> nodeData.open(ticket));
  }

  private boolean requestTunnel(TunnelRequest tunnelRequest) {
    leader.accept(tunnelRequest);
    return true;
  }

  @BeforeEach
  void start() {
    manager.init(InitRequest.defaults()).toCompletableFuture().join();
    HttpServer server =
        vertx
            .createHttpServer(
                authority
                    .tls(InMemoryManager.SELF, Role.MANAGER)
                    .configureServer(new HttpServerOptions()))
            .requestHandler(request ->
                tunnels.onConnection(
                    ClusterTls.peerIdentity(request.connection().sslSession()).orElseThrow(),
                    request))
            .listen(0, "127.0.0.1")
            .await();
    address = new ManagerAddress(InMemoryManager.SELF, "127.0.0.1:" + server.actualPort());
    leader = tunnelRequest -> node.connect(new ConnectEngine(tunnelRequest.token(), address));
  }

  private ManagerAddress address = new ManagerAddress(InMemoryManager.SELF, "");

  @AfterEach
  void stop() throws IOException {
    engines.close();
    tunnels.close();
    node.close();
    wrongNode.close();
    manager.close();
    vertx.close().await();
    engine.close();
  }

  private Path socket() {
    return socket(false);
  }

  private Path socket(boolean bulk) {
    Id other = InMemoryManager.OTHER;
    EngineAddress found =
        (bulk ? engines.bulkAddressOf(other) : engines.addressOf(other))
            .toCompletableFuture()
            .join();
    return ((UnixDomainSocketAddress) found.socket()).getPath();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void forwardsSocketTrafficToRemoteEngine(boolean bulk) throws IOException {
    try (RawConnection client = RawConnection.connect(socket(bulk))) {
      client.send("GET /_ping HTTP/1.1\r\n\r\n");
      RawConnection engineSide = engine.next();
      assertThat(engineSide.readHead()).isEqualTo("get /_ping http/1.1\r\n\r\n");
      engineSide.send("HTTP/1.1 200 OK\r\n\r\nOK").close();
      assertThat(client.readToEnd()).isEqualTo("HTTP/1.1 200 OK\r\n\r\nOK");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void clientReceivesFullResponseAfterHalfClose(boolean bulk) throws IOException {
    try (RawConnection client = RawConnection.connect(socket(bulk))) {
      client.send("hi").shutdownOutput();
      RawConnection engineSide = engine.next();
      assertThat(engineSide.readToEnd()).isEqualTo("hi");
      Thread response = Thread.startVirtualThread(() -> sendLargeResponse(engineSide));
      assertThat(client.in().transferTo(OutputStream.nullOutputStream()))
          .isEqualTo(LARGE_RESPONSE_BYTES);
      until(() -> !response.isAlive());
    }
  }

  @Test
  void bulkTunnelNeedsNoEventLoopAndEndsWhenTheClientCancels() throws IOException {
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    Thread source;
    try (RawConnection client = RawConnection.connect(socket(true))) {
      RawConnection engineSide = engine.next();
      source = Thread.startVirtualThread(() -> sendUntilClosed(engineSide));
      assertThat(client.in().read()).isZero();
      loops.forEach(loop -> loop.execute(done::join));

      client.in().skipNBytes(LARGE_RESPONSE_BYTES);
    } finally {
      done.complete(true);
    }

    until(() -> !source.isAlive() && data.openEnds() == 0);
    assertThat(data.bytes())
        .as("bytes that the engine could send despite backpressure")
        .isBetween((long) LARGE_RESPONSE_BYTES, 2L * LARGE_RESPONSE_BYTES);
  }

  @Test
  void rejectedBulkUploadReceivesTheResponse() throws IOException {
    try (RawConnection client = RawConnection.connect(socket(true))) {
      Thread upload = Thread.startVirtualThread(() -> sendUntilClosed(client));
      RawConnection engineSide = engine.next();
      assertThat(engineSide.in().read()).isZero();

      engineSide.send("no").close();

      until(() -> !upload.isAlive() && data.openEnds() == 0);
      assertThat(client.readString(2)).isEqualTo("no");
    }
  }

  @Test
  void lossOfTheDataConnectionClosesBothEnds() throws IOException {
    try (RawConnection client = RawConnection.connect(socket(true))) {
      RawConnection engineSide = exchangeByte(client);

      data.disconnect();

      assertThat(client.readToEnd()).isEmpty();
      assertThat(engineSide.readToEnd()).isEmpty();
    }
  }

  @Test
  void returns503WhenTheNodeCannotOpenItsTicket() throws IOException {
    nodeData =
        _ -> {
          throw new IOException("the ticket was already used");
        };

    try (RawConnection client = RawConnection.connect(socket(true))) {
      assertThat(client.send("GET /_ping HTTP/1.1\r\n\r\n").readToEnd())
          .startsWith("HTTP/1.1 503 ")
          .contains("node node-2: cannot open a data connection");
      assertThat(engine.next().readToEnd()).isEmpty();
    }
  }

  @Test
  void usesOrdinaryTunnelsWhileTheBulkLimitIsReached() throws IOException {
    List<RawConnection> ends = new ArrayList<>();
    try {
      for (int i = 0; i <= NodeSockets.MAX_BULK_TUNNELS; i++) {
        ends.add(RawConnection.connect(socket(true)));
        ends.add(exchangeByte(ends.getLast()));
      }
      assertThat(data.bytes()).isEqualTo(NodeSockets.MAX_BULK_TUNNELS);
    } finally {
      for (RawConnection end : ends) {
        end.close();
      }
    }
    until(() ->
        Thread.getAllStackTraces().keySet().stream()
            .noneMatch(thread -> thread.getName().equals("skep-bulk-tunnel")));

    try (RawConnection client = RawConnection.connect(socket(true))) {
      exchangeByte(client);
      assertThat(data.bytes()).isEqualTo(NodeSockets.MAX_BULK_TUNNELS + 1);
    }
  }

  /** Sends a byte to the engine, and returns the engine's side of the connection. */
  private RawConnection exchangeByte(RawConnection client) throws IOException {
    client.send("x");
    RawConnection engineSide = engine.next();
    assertThat(engineSide.readString(1)).isEqualTo("x");
    return engineSide;
  }

  private static void until(Callable<Boolean> condition) {
    Awaitility.await().atMost(Duration.ofMinutes(1)).until(condition);
  }

  /** Sessions share these event loops. */
  @Test
  void bulkDataDoesNotKeepEventLoopsFromOtherWork() throws Exception {
    try (RawConnection stalled = RawConnection.connect(socket());
        RawConnection stalledSource = engine.next();
        RawConnection client = RawConnection.connect(socket());
        RawConnection source = engine.next()) {
      Thread.startVirtualThread(() -> sendUntilClosed(stalledSource));
      Thread.startVirtualThread(() -> sendUntilClosed(source));
      assertThat(stalled.in().read()).isZero();
      client.in().skipNBytes(LARGE_RESPONSE_BYTES);

      List<Future<?>> heartbeats = new ArrayList<>();
      loops.forEach(loop -> heartbeats.add(loop.submit(() -> {})));

      // The stream never pauses, so a loop that prefers it, or waits for a reader, times out.
      while (!heartbeats.stream().allMatch(Future::isDone)) {
        client.in().skipNBytes(1 << 16);
      }
    }
  }

  private static void sendUntilClosed(RawConnection wire) {
    byte[] chunk = new byte[1 << 16];
    try {
      while (true) {
        wire.send(chunk);
      }
    } catch (IOException _) {
      // The test has ended.
    }
  }

  private static void sendLargeResponse(RawConnection wire) {
    try (wire) {
      wire.send(new byte[LARGE_RESPONSE_BYTES]);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void socketIsOwnerOnlyAndDeletedOnClose() throws IOException {
    Path socket = socket();
    assertThat(socket).isEqualTo(socket());
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(socket)))
        .isEqualTo("rw-------");
    engines.close();
    assertThat(files.resolve("engines")).isEmptyDirectory();
  }

  @Test
  void rejectsWrongNodeAndKeepsWaitingForExpectedNode() throws Exception {
    BlockingQueue<TunnelRequest> requests = new LinkedBlockingQueue<>();
    leader = requests::add;
    try (RawConnection client = RawConnection.connect(socket())) {
      client.send("hi").shutdownOutput();
      ConnectEngine connectMessage = new ConnectEngine(requests.take().token(), address);
      wrongNode.connect(connectMessage);
      assertThat(engine.next().readToEnd())
          .as("data that reaches the engine of the wrong node")
          .isEmpty();
      node.connect(connectMessage);
      assertThat(engine.next().readToEnd()).isEqualTo("hi");
    }
  }

  @Test
  void tokenIsValidForOneConnection() throws IOException {
    leader =
        tunnelRequest -> {
          node.connect(new ConnectEngine(tunnelRequest.token(), address));
          node.connect(new ConnectEngine(tunnelRequest.token(), address));
        };
    try (RawConnection client = RawConnection.connect(socket())) {
      client.send("hi").shutdownOutput();
      assertThat(new String[] {engine.next().readToEnd(), engine.next().readToEnd()})
          .containsExactlyInAnyOrder("hi", "");
    }
  }

  @Test
  void returns503WhenRemoteEngineIsAbsentOrStopped() throws IOException {
    try (ReverseTunnelConnector withoutEngine =
        connector(InMemoryManager.OTHER, Optional.empty())) {
      leader =
          tunnelRequest -> withoutEngine.connect(new ConnectEngine(tunnelRequest.token(), address));
      assertThat(ping())
          .startsWith("HTTP/1.1 503 ")
          .endsWith("{\"message\":\"node node-2: the node has no Docker Engine\"}");
    }
    engine.close();
    leader = tunnelRequest -> node.connect(new ConnectEngine(tunnelRequest.token(), address));
    assertThat(ping()).contains("node node-2: cannot connect to unix:///");
  }

  @Test
  void tunnelFailsWhenNodeSendsMalformedErrorHeader() throws Exception {
    BlockingQueue<TunnelRequest> requests = new LinkedBlockingQueue<>();
    leader = requests::add;
    var pendingTunnel = tunnels.toEngine(InMemoryManager.OTHER).toCompletableFuture();
    int port = Integer.parseInt(address.address().replaceFirst(".*:", ""));
    ClusterTls tls = authority.tls(InMemoryManager.OTHER, Role.WORKER);
    try (RawConnection wire =
        RawConnection.of(tls.context().getSocketFactory().createSocket("127.0.0.1", port))) {
      wire.send(
          ("GET %s HTTP/1.1\r\nHost: x\r\nSkep-Token: %s\r\nSkep-Error:" + " %%zz\r\n\r\n")
              .formatted(NodeTunnels.PATH, requests.take().token()));
      assertThat(wire.readHead()).startsWith("http/1.1 204");
    }
    assertThatThrownBy(pendingTunnel::join).hasMessageContaining("sent a malformed error message");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void closesTunnelsOfFormerManager(boolean bulk) throws IOException {
    try (RawConnection client = RawConnection.connect(socket(bulk))) {
      client.send("hi");
      RawConnection engineSide = engine.next();
      assertThat(engineSide.readString(2)).isEqualTo("hi");
      node.retainManagers(List.of(address));
      engineSide.send("ho");
      assertThat(client.readString(2)).isEqualTo("ho");
      node.retainManagers(List.of());
      assertThat(engineSide.readToEnd()).isEmpty();
    }
  }

  @Test
  void returnsLeaderRejectionToClient() throws IOException {
    leader =
        tunnelRequest ->
            tunnels.onRejected(new TunnelRejected(tunnelRequest.token(), "it is away", false));
    assertThat(ping()).contains("\"node node-2: it is away\"");
  }

  @Test
  void timesOutWhenNodeDoesNotConnect() {
    try (NodeTunnels shortTimeoutTunnels =
        new NodeTunnels(_ -> true, new SecureRandom(), Duration.ofMillis(1), Duration.ZERO)) {
      assertThatThrownBy(() ->
              shortTimeoutTunnels.toEngine(InMemoryManager.OTHER).toCompletableFuture().join())
          .hasMessageContaining("the node did not connect in time");
    }
  }

  private String ping() throws IOException {
    try (RawConnection client = RawConnection.connect(socket())) {
      return client.send("GET /_ping HTTP/1.1\r\n\r\n").readToEnd();
    }
  }

  @Test
  void unknownNodeHasNoSocket() {
    assertThatThrownBy(() -> engines.addressOf(Samples.id("x")).toCompletableFuture().join())
        .isInstanceOf(CompletionException.class)
        .cause()
        .isInstanceOf(UnreachableException.class)
        .hasMessageStartingWith("no such node");
  }
}

package dev.skep.server.cluster.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.skep.agent.data.DataConnection;
import dev.skep.agent.data.DataTicket;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.state.Samples;
import dev.skep.api.wire.agent.SessionMessage.ManagerAddress;
import dev.skep.server.cluster.dispatcher.HostPort;
import dev.skep.server.cluster.pki.ClusterTls;
import dev.skep.server.cluster.pki.TestCertificateAuthority;
import dev.skep.server.metrics.DataMetrics;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests data connections with real sockets and TLS. */
@Timeout(120)
class DataConnectionTest {
  private static final Duration NEVER = Duration.ofMinutes(5);
  private static final Duration SHORT = Duration.ofMillis(1_200);
  private static final TestCertificateAuthority CA =
      new TestCertificateAuthority(Samples.id("cluster"));
  private static final byte[] DATA = new byte[300_000];

  static {
    new Random(1).nextBytes(DATA);
  }

  private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));
  private final Set<Id> members = ConcurrentHashMap.newKeySet();
  private final List<Peer> peers = new ArrayList<>();
  private final Queue<AutoCloseable> resources = new ConcurrentLinkedQueue<>();

  /** Threads inherit their group, so it has all threads of the connections that a test opens. */
  private final ThreadGroup threads = new ThreadGroup("connections");

  private Duration openTimeout = NEVER;
  private Duration pairingTimeout = NEVER;
  private Duration silenceTimeout = NEVER;
  private Duration fallbackDelay = NEVER;
  private int tokens;

  @AfterEach
  void closingReleasesAllThreadsAndSockets() throws Exception {
    try {
      for (AutoCloseable resource : resources) {
        resource.close();
      }
      until(() ->
          Thread.getAllStackTraces().keySet().stream()
              .noneMatch(
                  it -> it.getName().equals("skep-data") && threads.equals(it.getThreadGroup())));
      until(() -> peers.stream().allMatch(peer -> peer.rendezvous.sockets().isEmpty()));
    } finally {
      peers.forEach(peer -> peer.endpoint.close());
      vertx.close().await();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void managerConnectsDirectlyAsTlsClientOrServer(int number) throws Exception {
    Peer manager = manager(2);
    Peer worker = worker(number);

    connect(worker, manager, manager.listen()).exchange();

    assertThat(manager.received("direct")).isGreaterThan(DATA.length);
    assertThat(worker.received("direct")).isGreaterThan(DATA.length);
  }

  @Test
  void relayNeedsNoEventLoop() throws Exception {
    Peer manager = manager(9);
    Peer worker = worker(1);
    Ends ends = connect(worker, worker(2), manager.listen());
    CompletableFuture<Boolean> blocked = new CompletableFuture<>();
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    resources.add(() -> done.complete(true));
    vertx.runOnContext(_ -> {
      blocked.complete(true);
      done.join();
    });
    blocked.get();

    ends.exchange();

    assertThat(manager.received("forwarded")).isGreaterThan(2 * DATA.length);
    assertThat(worker.received("relayed")).isGreaterThan(DATA.length);
  }

  @Test
  void keysCanBeUpdatedBeforeAndAfterOneDirectionEnds() throws Exception {
    Ends ends = connect(worker(1), worker(2), manager(9).listen());

    ((TlsConnection) ends.first()).handshake();
    ends.first().output().write(1);
    assertThat(ends.second().input().read()).isEqualTo(1);
    ends.second().output().write(2);
    ends.second().closeOutput();
    assertThat(ends.first().input().read()).isEqualTo(2);
    ((TlsConnection) ends.first()).handshake();

    transfer(ends.first(), ends.second());
    assertThat(ends.first().input().read()).isEqualTo(-1);
  }

  @Test
  void endsFallBackIfOnlyOneReachesTheRelay() throws Exception {
    fallbackDelay = Duration.ofMillis(50);
    ManagerAddress relay = manager(8).listen();
    ManagerAddress issuer = manager(9).listen();
    FaultyLink firewall = new FaultyLink(relay, Fault.FREEZE);
    Peer first = worker(1);
    Peer second = worker(2);
    String token = token();

    var one = first.open(token, second, relay, issuer);
    var other = second.open(token, first, firewall.address, issuer);

    new Ends(one.get(), other.get()).exchange();
  }

  @Test
  void repeatedFallbackDoesNotWaitForTheFullDelay() throws Exception {
    FaultyLink relay = new FaultyLink(manager(8).listen(), Fault.TRUNCATE);
    ManagerAddress issuer = manager(9).listen();
    Peer first = worker(1);
    Peer second = worker(2);
    connect(first, second, relay.address, issuer);

    relay.fault = Fault.FREEZE;

    connect(first, second, relay.address, issuer).exchange();
  }

  @Test
  void endsAgreeIfBothManagersPairThem() throws Exception {
    fallbackDelay = Duration.ZERO;

    connect(worker(1), worker(2), manager(8).listen(), manager(9).listen()).exchange();
  }

  @Test
  void frozenRelayFailsTheReaderAndTheWriterAndIsAvoided() throws Exception {
    silenceTimeout = SHORT;
    fallbackDelay = Duration.ofMillis(50);
    FaultyLink relay = new FaultyLink(manager(8).listen(), Fault.NONE);
    Peer first = worker(1);
    Peer second = worker(2);
    Ends ends = connect(first, second, relay.address);

    relay.fault = Fault.FREEZE;

    assertFails(writeForever(ends.first()), "has not responded");
    assertThatThrownBy(ends.second().input()::read).hasMessageContaining("has not responded");
    connect(first, second, relay.address, manager(9).listen());
  }

  @Test
  void idleConnectionsAndSlowReadersOutliveTheTimeout() throws Exception {
    silenceTimeout = SHORT;
    ManagerAddress relay = manager(9).listen();
    Peer observer = worker(1);
    Ends blocked = connect(worker(3), worker(4), relay);
    Future<?> writer = writeForever(blocked.first());
    Ends closed = connect(worker(5), worker(6), relay);
    Future<?> sender =
        start(() -> {
          try (DataConnection connection = closed.first()) {
            return send(connection);
          }
        });
    Ends idle = connect(observer, worker(2), relay);

    // Each heartbeat is one byte, and there are six per timeout.
    double before = observer.received("relayed");
    until(() -> observer.received("relayed") > before + 8);

    assertThat(writer).isNotDone();
    assertThat(blocked.second().input().readNBytes(DATA.length)).isEqualTo(DATA);
    assertThat(closed.second().input().readAllBytes()).isEqualTo(DATA);
    sender.get();
    idle.exchange();
  }

  @Test
  void closeUnblocksReadersAndWritersAtBothEnds() throws Exception {
    ManagerAddress relay = manager(9).listen();
    Ends idle = connect(worker(1), worker(2), relay);
    Ends busy = connect(worker(3), worker(4), relay);
    List<Future<?>> calls =
        List.of(
            start(() -> idle.first().input().read()),
            start(() -> idle.second().input().read()),
            writeForever(busy.first()),
            writeForever(busy.second()));
    until(() ->
        Thread.getAllStackTraces().entrySet().stream()
                .filter(it ->
                    threads.equals(it.getKey().getThreadGroup())
                        && Arrays.toString(it.getValue()).contains("TlsConnection.await("))
                .count()
            == calls.size());

    idle.first().close();
    busy.first().close();

    calls.forEach(call -> assertFails(call, "data connection"));
  }

  @Test
  void closeWithoutCloseOutputDeliversTheDataAndThenFails() throws Exception {
    Ends ends = connect(worker(1), worker(2), manager(9).listen());

    ends.first().output().write(DATA, 0, 100);
    ends.first().close();

    assertThat(ends.second().input().read(new byte[200])).isEqualTo(100);
    assertThatThrownBy(ends.second().input()::read)
        .hasMessageContaining("closed by the other node");
  }

  @ParameterizedTest
  @EnumSource(names = {"FLIP", "TRUNCATE"})
  void damagedDataFailsEveryRead(Fault fault) throws Exception {
    Peer manager = manager(9);
    FaultyLink link = new FaultyLink(manager.listen(), Fault.NONE);
    Ends ends = connect(worker(1), manager, link.address);

    link.fault = fault;
    ends.first().output().write(DATA, 0, 100);
    ends.first().closeOutput();

    assertThatThrownBy(ends.second().input()::readAllBytes).isInstanceOf(IOException.class);
    assertThatThrownBy(ends.second().input()::read).isInstanceOf(IOException.class);
  }

  @Test
  void replayedTicketFailsAndLeavesTheConnectionIntact() throws Exception {
    ManagerAddress relay = manager(9).listen();
    Peer first = worker(1);
    Peer second = worker(2);
    String token = token();
    var one = first.open(token, second, relay);
    Ends ends = new Ends(second.open(token, first, relay).get(), one.get());

    assertFails(first.open(token, second, relay), "already used");
    openTimeout = Duration.ofMillis(300);
    Peer restarted = worker(1);
    assertFails(restarted.open(token, second, relay), "cannot open a data connection");

    ends.exchange();
  }

  @Test
  void staleAndForeignTicketsFindNoPeer() {
    pairingTimeout = Duration.ofMillis(300);
    ManagerAddress relay = manager(9).listen();
    Peer first = worker(1);
    Peer second = worker(2);
    String token = token();

    for (var attempt :
        List.of(
            first.open(token, second, relay),
            second.open(token(), first, relay),
            worker(3).open(token, first, relay))) {
      assertThatThrownBy(attempt::get)
          .hasMessageContaining("did not connect in time")
          .hasMessageNotContaining(token);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 4})
  void endRejectsAnotherNodeThatTheRelayPairsWithIt(int number) {
    Peer victim = worker(number);
    Peer expected = worker(2);
    Peer impostor = worker(3);
    Peer manager = manager(9);
    ManagerAddress relay =
        manager.listen((node, request) ->
            manager.rendezvous.onConnection(
                node.equals(impostor.id) ? expected.id : node, request));
    String token = token();

    var attack = impostor.open(token, victim, relay);

    assertFails(victim.open(token, expected, relay), "does not belong to node " + expected.id);
    assertFails(attack, "cannot open");
  }

  @Test
  void endsRejectARelayThatPairsDifferentTickets() {
    Peer first = worker(1);
    Peer second = worker(2);
    Peer manager = manager(9);
    ManagerAddress relay =
        manager.listen((node, request) -> {
          request.headers().set(DataRendezvous.TOKEN_HEADER, "0".repeat(64));
          manager.rendezvous.onConnection(node, request);
        });

    var client = first.open(token(), second, relay);

    assertFails(second.open(token(), first, relay), "ticket of a different connection");
    assertFails(client, "cannot open");
  }

  @Test
  void nodeRejectsAnotherServerAtTheManagersAddress() {
    ManagerAddress other = new ManagerAddress(new Id(0, 8), manager(9).listen().address());
    Peer foreign =
        new Peer(new TestCertificateAuthority(Samples.id("cluster")), 8, Node.Role.MANAGER);

    assertFails(worker(1).open(token(), worker(2), other), "does not belong to node");
    assertFails(
        worker(1).open(token(), worker(2), foreign.listen()), "not signed by this cluster's CA");
  }

  @ParameterizedTest
  @ValueSource(strings = {DataRendezvous.TOKEN_HEADER, DataRendezvous.PEER_HEADER, "Upgrade"})
  void requestWithoutAHeaderIsRejected(String header) {
    Peer manager = manager(9);
    ManagerAddress address =
        manager.listen((node, request) -> {
          request.headers().remove(header);
          manager.rendezvous.onConnection(node, request);
        });

    assertFails(worker(1).open(token(), manager, address), "malformed request");
  }

  @Test
  void removedNodeLosesItsConnections() throws Exception {
    Peer manager = manager(9);
    ManagerAddress relay = manager.listen();
    Peer removed = worker(1);
    Peer other = worker(2);
    Ends ends = connect(removed, other, relay);

    members.remove(removed.id);
    manager.rendezvous.retainMembers();

    ends.assertBroken();
    assertFails(removed.open(token(), other, relay), "must be members");
    assertFails(other.open(token(), removed, relay), "must be members");
  }

  @Test
  void shutdownOfANodeOrAManagerEndsItsConnections() throws Exception {
    silenceTimeout = SHORT;
    Peer manager = manager(9);
    ManagerAddress address = manager.listen();
    Peer worker = worker(1);
    Ends own = connect(worker, worker(2), address);
    Ends direct = connect(worker(3), manager, address);
    var pending = manager.open(token(), worker, address);

    worker.endpoint.close();
    own.assertBroken();
    assertFails(worker.open(token(), manager, address), "shutting down");
    manager.rendezvous.close();
    direct.assertBroken();
    assertFails(pending, "shutting down");
  }

  @Test
  void socketsAreLimitedPerNodeAndInTotalUntilTheyAreCanceled() throws Exception {
    Peer manager = manager(9);
    manager.rendezvous =
        new DataRendezvous(manager.id, members::contains, manager.metrics, NEVER, 2, 1);
    ManagerAddress address = manager.listen();
    Peer first = worker(1);

    var waiting = first.open(token(), manager, address);
    until(() -> manager.rendezvous.sockets().size() == 1);
    assertFails(first.open(token(), manager, address), "too many");
    connect(worker(2), manager, address);
    assertFails(worker(3).open(token(), manager, address), "too many");

    waiting.cancel(true);
    until(() -> manager.rendezvous.sockets().size() == 1);
    connect(first, manager, address);
  }

  private Peer worker(int number) {
    return new Peer(CA, number, Node.Role.WORKER);
  }

  private Peer manager(int number) {
    return new Peer(CA, number, Node.Role.MANAGER);
  }

  private String token() {
    return "%064x".formatted(++tokens);
  }

  private Ends connect(Peer first, Peer second, ManagerAddress... managers) throws Exception {
    String token = token();
    var other = second.open(token, first, managers);
    return new Ends(first.open(token, second, managers).get(), other.get());
  }

  private <T> Future<T> start(Callable<T> call) {
    FutureTask<T> task = new FutureTask<>(call);
    Thread.ofPlatform().daemon().group(threads).start(task);
    return task;
  }

  private Future<?> writeForever(DataConnection connection) {
    return start(() -> {
      while (true) {
        connection.output().write(DATA);
      }
    });
  }

  private static boolean send(DataConnection connection) throws IOException {
    connection.output().write(DATA);
    connection.closeOutput();
    return true;
  }

  private static void transfer(DataConnection from, DataConnection to) throws Exception {
    FutureTask<Boolean> sender = new FutureTask<>(() -> send(from));
    Thread.startVirtualThread(sender);
    assertThat(to.input().readAllBytes()).isEqualTo(DATA);
    sender.get();
  }

  private static void assertFails(Future<?> call, String message) {
    assertThatThrownBy(call::get)
        .cause()
        .isInstanceOf(IOException.class)
        .hasMessageContaining(message);
  }

  private static void until(Callable<Boolean> condition) {
    await()
        .dontCatchUncaughtExceptions()
        .pollInterval(Duration.ofMillis(20))
        .atMost(Duration.ofSeconds(60))
        .until(condition);
  }

  private record Ends(DataConnection first, DataConnection second) {
    void exchange() throws Exception {
      transfer(first, second);
      transfer(second, first);
    }

    void assertBroken() {
      assertThatThrownBy(first.input()::read).isInstanceOf(IOException.class);
      assertThatThrownBy(second.input()::read).isInstanceOf(IOException.class);
    }
  }

  /** A node. The end with the lower number is the TLS client. */
  private final class Peer {
    final Id id;
    final ClusterTls tls;
    final PrometheusRegistry registry = new PrometheusRegistry();
    final DataMetrics metrics = new DataMetrics(registry);
    final DataEndpoint endpoint;
    volatile DataRendezvous rendezvous;

    Peer(TestCertificateAuthority ca, int number, Node.Role role) {
      id = new Id(0, number);
      tls = ca.tls(id, role);
      rendezvous = new DataRendezvous(id, members::contains, metrics, pairingTimeout, 100, 100);
      endpoint =
          new DataEndpoint(
              tls,
              () -> Optional.of(rendezvous),
              metrics,
              openTimeout,
              silenceTimeout,
              fallbackDelay);
      members.add(id);
      peers.add(this);
    }

    ManagerAddress listen() {
      return listen(rendezvous::onConnection);
    }

    ManagerAddress listen(BiConsumer<Id, HttpServerRequest> handler) {
      HttpServer server =
          vertx
              .createHttpServer(tls.configureServer(new HttpServerOptions()))
              .requestHandler(request ->
                  handler.accept(
                      ClusterTls.peerIdentity(request.sslSession()).orElseThrow().node(), request));
      return new ManagerAddress(
          id, "127.0.0.1:" + server.listen(0, "127.0.0.1").await().actualPort());
    }

    Future<DataConnection> open(String token, Peer peer, ManagerAddress... managers) {
      return start(() -> {
        DataConnection connection =
            endpoint.open(new DataTicket(token, peer.id, List.of(managers)));
        resources.add(connection);
        return connection;
      });
    }

    double received(String path) {
      return ((CounterSnapshot) registry.scrape().get(0))
          .getDataPoints().stream()
              .filter(point -> path.equals(point.getLabels().get("path")))
              .mapToDouble(point -> point.getValue())
              .sum();
    }
  }

  enum Fault {
    NONE,
    FREEZE,
    FLIP,
    TRUNCATE
  }

  /** A TCP proxy in front of a manager. */
  private final class FaultyLink {
    final ManagerAddress address;
    volatile Fault fault;

    FaultyLink(ManagerAddress manager, Fault fault) throws IOException {
      this.fault = fault;
      ServerSocket server = new ServerSocket(0, 10, InetAddress.getLoopbackAddress());
      resources.add(server);
      address = new ManagerAddress(manager.node(), "127.0.0.1:" + server.getLocalPort());
      start(() -> {
        while (true) {
          Socket client = server.accept();
          Socket upstream =
              new Socket(server.getInetAddress(), HostPort.parse(manager.address(), 0).port());
          resources.addAll(List.of(client, upstream));
          start(() -> copy(client, upstream));
          start(() -> copy(upstream, client));
        }
      });
    }

    private Fault copy(Socket from, Socket to) throws IOException {
      byte[] buffer = new byte[8_192];
      for (int count; (count = from.getInputStream().read(buffer)) > 0; ) {
        Fault current = fault;
        switch (current) {
          case FREEZE -> {
            return current;
          }
          case FLIP -> buffer[count - 1] ^= 1;
          case TRUNCATE -> count--;
          case NONE -> {}
        }
        to.getOutputStream().write(buffer, 0, count);
        if (current == Fault.TRUNCATE) {
          break;
        }
      }
      to.shutdownOutput();
      return fault;
    }
  }
}

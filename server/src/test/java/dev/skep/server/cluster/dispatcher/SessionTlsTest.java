package dev.skep.server.cluster.dispatcher;

import static dev.skep.server.cluster.dispatcher.ClusterFixture.M1;
import static dev.skep.server.cluster.dispatcher.ClusterFixture.M2;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Node.Role;
import dev.skep.api.model.Task;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.SessionMessage;
import dev.skep.api.wire.agent.SessionMessage.Assignments;
import dev.skep.api.wire.agent.SessionMessage.Heartbeat;
import dev.skep.api.wire.agent.SessionMessage.Hello;
import dev.skep.api.wire.agent.SessionMessage.LeaseGrant;
import dev.skep.api.wire.agent.SessionMessage.LeaseRequest;
import dev.skep.api.wire.agent.SessionMessage.ManagerAddress;
import dev.skep.api.wire.agent.SessionMessage.Networks;
import dev.skep.api.wire.agent.SessionMessage.Reports;
import dev.skep.api.wire.agent.SessionMessage.TaskReport;
import dev.skep.api.wire.agent.SessionMessage.TunnelCommand;
import dev.skep.api.wire.agent.SessionMessage.TunnelRejected;
import dev.skep.api.wire.codec.SessionCodec;
import dev.skep.controllers.Observations;
import dev.skep.server.cluster.dispatcher.client.KnownManagers;
import dev.skep.server.cluster.dispatcher.client.SessionAgent;
import dev.skep.server.cluster.dispatcher.client.SessionClient;
import dev.skep.server.cluster.dispatcher.client.TunnelRequestListener;
import dev.skep.server.cluster.dispatcher.client.WebSocketConnector;
import dev.skep.server.cluster.pki.ClusterTls;
import dev.skep.server.cluster.pki.Credentials;
import dev.skep.server.cluster.pki.TestCertificateAuthority;
import dev.skep.server.cluster.store.ControllableStore;
import dev.skep.testbed.ReservedPorts;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.ClientWebSocket;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.WebSocketClient;
import io.vertx.core.http.WebSocketClientOptions;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetSocket;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests a dispatcher and a session client with real mutual TLS over loopback. */
class SessionTlsTest {
  /** Response delay of a busy manager. It exceeds the connect timeout for an unreachable host. */
  private static final long BUSY_MILLIS = 1_500;

  private final Vertx vertx = Vertx.vertx();

  /** A field, because Vert.x closes a client that is garbage-collected. */
  private final NetClient forwardingClient = vertx.createNetClient();

  private TestCertificateAuthority authority = new TestCertificateAuthority(Samples.id("cluster"));
  private final ClusterFixture fixture = new ClusterFixture();
  private final ControllableStore store =
      new ControllableStore(fixture.store, ControllableStore.leaderView(M1));
  private volatile Observations observed = Observations.none();
  private final Dispatcher dispatcher =
      new Dispatcher(
          M1,
          store,
          new FakeDecryptor(_ -> Bytes.utf8("hello")),
          update -> observed = update,
          _ -> false,
          (_, _, _, _) -> List.of(),
          InstantSource.system(),
          new Random(2));
  private final FakeAgent agent = new FakeAgent();
  private Optional<SessionClient> client = Optional.empty();
  private final List<String> events = new CopyOnWriteArrayList<>();

  /**
   * Strong references to the clients, whose connections would be closed if they were
   * garbage-collected.
   */
  private final List<WebSocketClient> webSocketClients = new ArrayList<>();

  /** A message of an unknown type, as a newer peer might send. */
  private final Buffer unknownMessage =
      Buffer.buffer(
          new String(SessionCodec.encode(new Heartbeat(1)), StandardCharsets.ISO_8859_1)
              .replace("heartbeat", "breathing"),
          "ISO-8859-1");

  private volatile boolean managerIsNewer;
  private volatile Duration clockSkew = Duration.ZERO;

  @AfterEach
  void close() throws Exception {
    client.ifPresent(SessionClient::close);
    dispatcher.close();
    vertx.close().toCompletionStage().toCompletableFuture().get(60, TimeUnit.SECONDS);
  }

  @Test
  void reportsEngineOutageAndDescribesHostAfterRecovery() throws Exception {
    agent.engineError = "engine unavailable";
    connect(serve());
    assertThat(Eventually.present("a session", () -> observed.node(M2)).engineOutage()).isNotNull();

    agent.engineError = "";
    agent.available.run();

    var recovered =
        Eventually.present(
            "the recovery", () -> observed.node(M2).filter(node -> node.engineOutage() == null));
    assertThat(recovered.description().engineVersion()).isEqualTo("28");
  }

  @Test
  void describesHostAfterAnEngineRestartThatNoHeartbeatReported() throws Exception {
    connect(serve());
    Eventually.present("a session", () -> observed.node(M2));

    agent.engineVersion = "29";
    agent.engineRestarted.set(true);
    agent.available.run();

    Eventually.present(
        "the new version",
        () -> observed.node(M2).filter(node -> node.description().engineVersion().equals("29")));
  }

  @Test
  void shutdownSurvivesReconnectionAndCompletesWhenTheNodeIsDown() throws Exception {
    Node.Departure shutdown = new Node.Departure(Node.Departure.Kind.SHUTDOWN, Instant.EPOCH);
    connect(serve());
    Eventually.holds("the complete assignments", () -> !agent.assigned.isEmpty());
    FutureTask<Boolean> departure =
        new FutureTask<>(() -> client.orElseThrow().depart(shutdown.kind()));
    Thread.startVirtualThread(departure);
    Eventually.holds(
        "the announcement",
        () -> observed.node(M2).filter(node -> node.departure() == shutdown.kind()).isPresent());

    agent.rejections.set(1);
    fixture.assign(1, M2);
    Eventually.holds("a second session", () -> agent.sessions.get() >= 2);
    assertThat(observed.node(M2).orElseThrow().departure()).isEqualTo(shutdown.kind());
    assertThat(departure).isNotDone();

    fixture.commit(
        new Mutation.ReportNode(
            M2, new Node.Status(Node.State.DOWN, "", "").withDeparture(shutdown)));
    assertThat(departure.get(60, TimeUnit.SECONDS)).isTrue();
  }

  @Test
  void reportsClockThatIsSetDuringSession() throws Exception {
    connect(serve());
    Eventually.holds("the complete assignments", () -> !agent.assigned.isEmpty());

    clockSkew = Duration.ofHours(3);
    agent.available.run();

    Eventually.holds(
        "the skew",
        () -> observed.node(M2).filter(node -> node.clockSkewSeconds() > 10_000).isPresent());
  }

  @Test
  void reportsCertificateThatIsNotValidYet() throws Exception {
    authority =
        new TestCertificateAuthority(Samples.id("cluster"), Instant.now().plus(Duration.ofDays(3)));
    connect(serve());
    Eventually.holds(
        "the error", () -> events.stream().anyMatch(event -> event.contains("is only valid from")));
  }

  @Test
  void helloDeliversTerminatedTasks() throws Exception {
    Id task = fixture.assign(1, M2);
    agent.terminated = List.of(new TaskReport(task, Task.Status.of(TaskState.FAILED, "started")));

    connect(serve());

    Eventually.holds("the node to be observed", () -> observed.node(M2).isPresent());
    assertThat(fixture.stateOf(task)).isEqualTo(TaskState.FAILED);
  }

  @Test
  void deliversAssignmentsAndReports() throws Exception {
    connect(serve());
    Eventually.holds("the complete assignments", () -> !agent.assigned.isEmpty());

    Id task = fixture.assign(1, M2);
    Eventually.holds("an increment", () -> agent.assigned.size() > 1);
    agent.report(task, TaskState.RUNNING);

    Eventually.holds("the task to be running", () -> fixture.stateOf(task) == TaskState.RUNNING);
    Eventually.holds("an acknowledgment", () -> agent.acknowledged.get() > 0);
    assertThat(agent.assigned.get(1).payloads().getFirst().content())
        .isEqualTo(Bytes.utf8("hello"));
    Eventually.holds(
        "the node's address to be observed",
        () -> observed.node(M2).filter(n -> n.address().equals("127.0.0.1")).isPresent());
    assertThat(events).contains("established");
  }

  @Test
  void reconnectsAndResendsReportsAfterConnectionLoss() throws Exception {
    int port = ReservedPorts.reserve();
    HttpServer first = serve(port);
    connect(first);
    Eventually.holds("the complete assignments", () -> !agent.assigned.isEmpty());
    Id task = fixture.assign(1, M2);

    first.close().toCompletionStage().toCompletableFuture().get(60, TimeUnit.SECONDS);
    agent.report(task, TaskState.RUNNING);
    serve(port);

    Eventually.holds("the task to be running", () -> fixture.stateOf(task) == TaskState.RUNNING);
    Eventually.holds("a second session", () -> agent.sessions.get() >= 2);
  }

  @Test
  void startsNewSessionWhenAssignmentsAreOutOfSequence() throws Exception {
    connect(serve());
    Eventually.holds("the complete assignments", () -> !agent.assigned.isEmpty());
    agent.rejections.set(1);

    fixture.assign(1, M2);

    Eventually.holds("a second session", () -> agent.sessions.get() >= 2);
    Eventually.holds(
        "the complete assignments to be resent", () -> agent.assigned.getLast().put().size() == 1);
  }

  @Test
  void removedNodeStopsItsTasks() throws Exception {
    fixture.assign(1, M2);
    connect(serve());
    Eventually.holds("the complete assignments", () -> !agent.assigned.isEmpty());
    fixture
        .store
        .state()
        .tasksOnNode(M2)
        .map(Task::id)
        .toList()
        .forEach(task -> fixture.commit(new Mutation.Delete(Kind.TASK, task)));

    fixture.commit(new Mutation.Delete(Kind.NODE, M2));

    Eventually.holds("the removal notification", () -> events.contains("removed"));
    Assignments last = agent.assigned.getLast();
    assertThat(last.complete()).isTrue();
    assertThat(last.put()).isEmpty();
  }

  @Test
  void nodeWithOutdatedRoleRenewsCertificate() throws Exception {
    connect(serve(), Role.WORKER);

    Eventually.holds("the certificate renewal", () -> events.contains("renew"));
  }

  @Test
  void waitsForSlowManagerToRespond() throws Exception {
    HttpServer busy = serve();
    NetServer delayingProxy =
        vertx
            .createNetServer()
            .connectHandler(node -> {
              node.pause();
              vertx.setTimer(BUSY_MILLIS, fired -> forward(node, busy.actualPort()));
            })
            .listen(0, "127.0.0.1")
            .toCompletionStage()
            .toCompletableFuture()
            .get(60, TimeUnit.SECONDS);

    connect("127.0.0.1:" + delayingProxy.actualPort(), Role.MANAGER);

    Eventually.holds("the complete assignments", () -> !agent.assigned.isEmpty());
  }

  @Test
  void nodeIgnoresUnknownMessageFromNewerManager() throws Exception {
    managerIsNewer = true;
    connect(serve());
    Eventually.holds("the complete assignments", () -> !agent.assigned.isEmpty());
    fixture.assign(1, M2);
    Eventually.holds("an increment", () -> agent.assigned.size() > 1);
    assertThat(agent.sessions).hasValue(1);
  }

  @Test
  void managerIgnoresUnknownMessageFromNewerNode() throws Exception {
    Id task = fixture.assign(1, M2);
    HttpServer server = serve();
    List<SessionMessage> responses = new CopyOnWriteArrayList<>();
    WebSocketClientOptions options = new WebSocketClientOptions().setVerifyHost(false);
    webSocketClients.add(
        vertx.createWebSocketClient(authority.tls(M2, Role.MANAGER).configureClient(options)));
    ClientWebSocket node =
        webSocketClients
            .getFirst()
            .webSocket()
            .binaryMessageHandler(bytes -> responses.add(SessionCodec.decode(bytes.getBytes())));
    node.connect(server.actualPort(), "127.0.0.1", SessionSocket.PATH)
        .toCompletionStage()
        .toCompletableFuture()
        .get(60, TimeUnit.SECONDS);

    node.writeBinaryMessage(unknownMessage);
    node.writeBinaryMessage(bytes(new Hello(M2, Node.Description.unknown("m2"), null)));
    node.writeBinaryMessage(unknownMessage);
    Eventually.holds("a welcome message", () -> !responses.isEmpty());
    node.writeBinaryMessage(unknownMessage);
    node.writeBinaryMessage(bytes(new LeaseRequest(1, List.of(task))));

    Eventually.holds("a lease grant", () -> responses.contains(new LeaseGrant(1, List.of(task))));
  }

  @Test
  void presentsRenewedCertificateOnNextConnection() throws Exception {
    List<Role> seen = new CopyOnWriteArrayList<>();
    HttpServer server =
        vertx
            .createHttpServer(
                authority.tls(M1, Role.MANAGER).configureServer(new HttpServerOptions()))
            .requestHandler(request -> {
              seen.add(
                  ClusterTls.peerIdentity(request.connection().sslSession()).orElseThrow().role());
              request.toWebSocket();
            })
            .listen(0, "127.0.0.1")
            .toCompletionStage()
            .toCompletableFuture()
            .get(60, TimeUnit.SECONDS);
    AtomicReference<Credentials> credentials =
        new AtomicReference<>(authority.credentials(M2, Role.MANAGER));
    try (WebSocketConnector connector =
        new WebSocketConnector(vertx, new ClusterTls(credentials::get))) {
      connector.open(address(server), Duration.ofSeconds(30)).close();
      credentials.set(authority.credentials(M2, Role.WORKER));
      connector.open(address(server), Duration.ofSeconds(30)).close();
      connector.open(address(server), Duration.ofSeconds(30)).close();
    }
    assertThat(seen).containsExactly(Role.MANAGER, Role.WORKER, Role.WORKER);
  }

  private static Buffer bytes(SessionMessage message) {
    return Buffer.buffer(SessionCodec.encode(message));
  }

  private void forward(NetSocket node, int port) {
    forwardingClient
        .connect(port, "127.0.0.1")
        .onSuccess(manager -> {
          node.pipeTo(manager);
          manager.pipeTo(node);
        });
  }

  private HttpServer serve() throws Exception {
    return serve(0);
  }

  private HttpServer serve(int port) throws Exception {
    ClusterTls tls = authority.tls(M1, Role.MANAGER);
    HttpServer server =
        vertx
            .createHttpServer(
                tls.configureServer(SessionSocket.applyLimits(new HttpServerOptions())))
            .requestHandler(request -> {
              var peer = ClusterTls.peerIdentity(request.connection().sslSession()).orElseThrow();
              request
                  .toWebSocket()
                  .onSuccess(socket -> {
                    if (managerIsNewer) {
                      socket.writeBinaryMessage(unknownMessage);
                    }
                    SessionSocket.serve(peer, Optional.empty(), socket, dispatcher);
                  });
            })
            .listen(port, "127.0.0.1")
            .toCompletionStage()
            .toCompletableFuture()
            .get(60, TimeUnit.SECONDS);
    for (String name : List.of("m1", "m2")) {
      Node.Manager managerAddresses = new Node.Manager(address(server), "127.0.0.1:1");
      fixture.commit(new Mutation.Put(Samples.node(name).withManager(managerAddresses)));
    }
    return server;
  }

  private void connect(HttpServer server) {
    connect(server, Role.MANAGER);
  }

  private void connect(HttpServer server, Role role) {
    connect(address(server), role);
  }

  private void connect(String address, Role role) {
    Random random = new Random(3);
    List<ManagerAddress> managers = List.of(new ManagerAddress(M1, address));
    SessionClient sessionClient =
        new SessionClient(
            M2,
            agent,
            new KnownManagers(managers, changed -> {}, random),
            new WebSocketConnector(vertx, authority.tls(M2, role)),
            new RecordingMembershipListener(),
            new NoTunnels(),
            () -> Instant.now().plus(clockSkew),
            random);
    agent.available = sessionClient::reportsAvailable;
    client = Optional.of(sessionClient);
    sessionClient.start();
  }

  private static String address(HttpServer server) {
    return "127.0.0.1:" + server.actualPort();
  }

  private final class RecordingMembershipListener implements SessionClient.MembershipListener {
    @Override
    public void onRootReplaced() {
      throw new AssertionError("the root is never replaced in these tests");
    }

    @Override
    public void renewCertificate() throws IOException {
      events.add("renew");
    }

    @Override
    public void onDuplicateIdentity() {
      throw new AssertionError("unexpected duplicate identity");
    }

    @Override
    public void onCertificateOutsideValidity(String reason) {
      events.add(reason);
    }

    @Override
    public void onRemoved() {
      events.add("removed");
    }

    @Override
    public void onSessionEstablished() {
      events.add("established");
    }
  }

  private static final class NoTunnels implements TunnelRequestListener {
    @Override
    public void connectBack(TunnelCommand command) {
      throw new AssertionError("unexpected tunnel command");
    }

    @Override
    public void onRejected(TunnelRejected rejection) {
      throw new AssertionError("unexpected tunnel rejection");
    }
  }

  private static final class FakeAgent implements SessionAgent {
    final List<Assignments> assigned = new CopyOnWriteArrayList<>();
    final AtomicInteger sessions = new AtomicInteger();
    final AtomicInteger rejections = new AtomicInteger();
    final AtomicInteger acknowledged = new AtomicInteger();
    volatile Runnable available = () -> {};
    final AtomicBoolean engineRestarted = new AtomicBoolean();
    volatile String engineError = "";
    volatile String engineVersion = "28";
    volatile List<TaskReport> terminated = List.of();
    private final List<TaskReport> pending = new ArrayList<>();
    private final List<TaskReport> sent = new ArrayList<>();
    private long number;

    void report(Id task, TaskState state) {
      synchronized (this) {
        pending.add(new TaskReport(task, Task.Status.of(state, "started")));
      }
      available.run();
    }

    @Override
    public Node.Description describe() {
      return Node.Description.unknown("m2")
          .withEngineVersion(engineError.isEmpty() ? engineVersion : "");
    }

    @Override
    public boolean pollEngineRestart() {
      return engineRestarted.getAndSet(false);
    }

    @Override
    public List<TaskReport> terminatedTasks() {
      return terminated;
    }

    @Override
    public List<String> networkSegments() {
      return List.of();
    }

    @Override
    public boolean applyNetworks(Networks change) {
      return true;
    }

    @Override
    public Heartbeat heartbeat() {
      return new Heartbeat(0, List.of(), engineError, 0);
    }

    @Override
    public synchronized void onSessionStart() {
      sessions.incrementAndGet();
      number = 0;
      pending.addAll(0, sent);
      sent.clear();
    }

    @Override
    public List<SessionMessage> pendingRequests(boolean due) {
      return List.of();
    }

    @Override
    public void onResponse(SessionMessage response) {}

    @Override
    public boolean assign(Assignments assignments) {
      if (!assignments.complete()
          && rejections.getAndUpdate(remaining -> Math.max(0, remaining - 1)) > 0) {
        return false;
      }
      assigned.add(assignments);
      return true;
    }

    @Override
    public synchronized Optional<Reports> nextReports() {
      if (pending.isEmpty()) {
        return Optional.empty();
      }
      sent.addAll(pending);
      pending.clear();
      return Optional.of(new Reports(++number, sent));
    }

    @Override
    public synchronized void onAcknowledged(long upTo) {
      acknowledged.incrementAndGet();
      sent.clear();
    }
  }
}

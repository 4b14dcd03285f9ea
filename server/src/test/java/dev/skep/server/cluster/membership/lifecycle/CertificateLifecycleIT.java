package dev.skep.server.cluster.membership.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.skep.admission.node.ClusterAdmission;
import dev.skep.admission.node.NodeAdmission;
import dev.skep.admission.node.NodeUpdate;
import dev.skep.admission.node.RotationAdmission;
import dev.skep.agent.data.DataConnection;
import dev.skep.agent.data.DataTicket;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Node;
import dev.skep.api.model.Node.Role;
import dev.skep.api.pki.CertificateChains;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.agent.SessionMessage.ManagerAddress;
import dev.skep.api.wire.rest.CaView;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.cluster.membership.JoinRequest;
import dev.skep.server.cluster.membership.MemberFiles;
import dev.skep.server.cluster.pki.ClusterCa;
import dev.skep.server.cluster.pki.ClusterKey;
import dev.skep.server.cluster.pki.ClusterTls;
import dev.skep.server.cluster.pki.Credentials;
import dev.skep.server.cluster.pki.EnvelopeCipher;
import dev.skep.server.cluster.pki.NewRoot;
import dev.skep.server.cluster.pki.TestCertificateAuthority;
import dev.skep.server.cluster.store.AdmissionFunction;
import dev.skep.server.ops.view.CaViews;
import io.vertx.core.Vertx;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests root rotation and the recovery from expired certificates on nodes in one process. */
class CertificateLifecycleIT {
  private static final Duration RECOVERY = Duration.ofMinutes(10);

  private final Vertx vertx = Vertx.vertx();
  private final Map<String, TestNode> nodes = new LinkedHashMap<>();
  private final Path files;

  CertificateLifecycleIT(@TempDir Path files) {
    this.files = files;
  }

  @AfterEach
  void close() throws Exception {
    nodes.values().forEach(TestNode::close);
    vertx.close().toCompletionStage().toCompletableFuture().get(60, TimeUnit.SECONDS);
  }

  @Test
  void rotationRejectsOldCertificatesAndJoinTokens() throws Exception {
    TestNode manager = form(1, 1);
    Credentials old = credentials("m1");
    String token = TestNode.await(manager.daemon.joinToken(Role.WORKER));
    SSLContext tls = new ClusterTls(() -> old).context();
    try (Socket open = connect(tls, manager)) {
      assertThat(status(open)).isEqualTo("200");

      rotate(manager);
      awaitRotated(manager);

      assertThat(status(open)).as("a connection that was already open").isEqualTo("403");
    }
    assertThat(status(tls, manager)).as("a resumed TLS session").isNotEqualTo("200");
    Credentials renewed = credentials("m1");
    assertThat(credentials("w1").root()).isEqualTo(renewed.root()).isNotEqualTo(old.root());
    // This client trusts the new root, so only the manager can reject the connection.
    Credentials stolen =
        new Credentials(
            old.key(),
            old.certificate(),
            renewed.root(),
            old.identity(),
            renewed.crossCertificates());
    assertThat(status(new ClusterTls(() -> stolen).context(), manager)).isEqualTo("closed");
    assertThat(status(new ClusterTls(() -> renewed).context(), manager)).isEqualTo("200");
    TestNode late = start("w2");
    assertThatThrownBy(() ->
            TestNode.await(
                late.daemon.join(
                    JoinRequest.of(manager.listen.toString(), token)
                        .withAdvertiseAddress(late.listen.toString()))))
        .hasMessageContaining("a valid join token is required");
  }

  @Test
  void dataConnectionsOutliveARotationButNotTheManager() throws Exception {
    TestNode manager = form(1, 1);
    List<DataConnection> before = openData(manager, node("w1"), "a".repeat(64));

    rotate(manager);
    awaitRotated(manager);

    List<DataConnection> after = openData(manager, node("w1"), "b".repeat(64));
    for (List<DataConnection> ends : List.of(before, after)) {
      ends.getFirst().output().write(7);
      assertThat(ends.getLast().input().read()).isEqualTo(7);
    }
    manager.close();
    for (DataConnection end : before) {
      assertThatThrownBy(end.input()::read).isInstanceOf(IOException.class);
    }
  }

  private static List<DataConnection> openData(TestNode manager, TestNode worker, String token)
      throws Exception {
    List<ManagerAddress> managers =
        List.of(new ManagerAddress(manager.id(), manager.listen.toString()));
    FutureTask<DataConnection> other =
        new FutureTask<>(() ->
            worker.daemon.dataConnector().open(new DataTicket(token, manager.id(), managers)));
    Thread.startVirtualThread(other);
    return List.of(
        manager.daemon.dataConnector().open(new DataTicket(token, worker.id(), managers)),
        other.get());
  }

  @Test
  void writesSucceedDuringRotationThatIsFinishedWithoutOneNode() throws Exception {
    TestNode leader = form(3, 2);
    node("w2").close();
    AtomicBoolean done = new AtomicBoolean();
    CompletableFuture<Integer> writes =
        CompletableFuture.supplyAsync(
            () -> writeUntil(node("m2"), done), Thread::startVirtualThread);

    rotate(leader);
    eventually().until(() -> view(leader).lagging().stream().allMatch(CaView.Member::down));
    assertThat(view(leader).lagging()).extracting(CaView.Member::hostname).containsExactly("w2");
    submit(node("m3"), RotationAdmission::finish);
    awaitRotated(leader);
    done.set(true);

    assertThat(writes.get(60, TimeUnit.SECONDS)).isPositive();
    assertThat(leader.info().leader()).isTrue();
    assertThat(nodesThatWentDown(leader)).containsExactly("w2");
    TestNode excluded = restart("w2");
    eventually().until(() -> excluded.info().error().contains("rotated without this node"));
  }

  @Test
  void rotationSurvivesLeaderChangeRestartsAndJoins() throws Exception {
    TestNode first = form(3, 1);
    node("w1").close();
    node("m3").close();
    rotate(first);
    eventually().until(() -> view(first).lagging().size() == 2);

    // The quorum now needs a manager that has not heard of the rotation.
    first.close();
    restart("m3");
    TestNode second = node("m2");
    eventually().until(() -> view(second).lagging().size() == 1);
    restart("m1");
    start("w2").join(second, Role.WORKER);
    start("m4").join(second, Role.MANAGER);
    TestNode restarted = restart("m2");
    eventually().until(() -> restarted.info().controlAvailable());
    assertThat(view(restarted).rotationInProgress()).isTrue();
    restart("w1");
    awaitRotated(restarted);

    X509Certificate root = credentials("m1").root();
    for (String name : nodes.keySet()) {
      assertThat(credentials(name).root()).as(name).isEqualTo(root);
    }
    assertThat(view(restarted).nodes()).isEqualTo(6);
    start("w3").join(restarted, Role.WORKER);
  }

  @Test
  void clusterRecoversAfterAllCertificatesHaveExpired() throws Exception {
    expireAll(form(3, 1));
    assertThat(node("m1").info().error()).contains("skep swarm ca --recover");
    assertThat(node("m1").info().controlAvailable()).isFalse();

    node("m1").daemon.acceptExpiredCertificates(RECOVERY);
    node("m2").daemon.acceptExpiredCertificates(RECOVERY);

    awaitRecovered();
    assertThat(nodesThatWentDown(node("m1"))).isEmpty();
  }

  @Test
  void expiredManagerCanForceNewClusterDuringRecovery() throws Exception {
    expireAll(form(2, 0));
    node("m2").close();
    TestNode survivor = node("m1");
    InitRequest defaults = InitRequest.defaults();
    InitRequest force =
        new InitRequest("", "", "", true, defaults.availability(), defaults.spec(), false);
    assertThatThrownBy(() -> TestNode.await(survivor.daemon.init(force)))
        .hasMessageContaining("skep swarm ca --recover");

    survivor.daemon.acceptExpiredCertificates(RECOVERY);
    TestNode.await(survivor.daemon.init(force));

    eventually().until(() -> survivor.info().error().isEmpty() && survivor.info().leader());
  }

  @Test
  void expiredCertificateOnlyAllowsRenewalDuringRecovery() throws Exception {
    TestNode manager = form(1, 1);
    Credentials expiredManager = expired("m1", manager);
    Credentials expiredWorker = expired("w1", manager);
    assertThat(status(new ClusterTls(() -> expiredManager).context(), manager)).isEqualTo("closed");

    manager.daemon.acceptExpiredCertificates(RECOVERY);
    restartWith("w1", expiredWorker);

    assertThat(status(new ClusterTls(() -> expiredManager).context(), manager)).isEqualTo("403");
    awaitRecovered();
    manager.daemon.acceptExpiredCertificates(Duration.ZERO);
    assertThat(status(new ClusterTls(() -> expiredManager).context(), manager)).isEqualTo("closed");
  }

  @Test
  void recoveryRejectsReplacedCertificatesAndRemovedNodes() throws Exception {
    TestNode manager = form(1, 2);
    Credentials replaced = expired("w1", manager, Duration.ofDays(60));
    Credentials removed = expired("w2", manager);
    String id = node("w2").id().toString();
    submit(manager, (state, request) -> NodeAdmission.remove(state, request, id, true));
    manager.daemon.acceptExpiredCertificates(RECOVERY);

    restartWith("w1", replaced);
    restartWith("w2", removed);

    eventually()
        .until(() -> !credentials("w1").equals(replaced) || error("w1").contains("newer one"));
    assertThat(credentials("w1")).isEqualTo(replaced);
    eventually().until(() -> error("w2").contains("no longer part of this cluster"));
    assertThat(credentials("w2")).isEqualTo(removed);
  }

  @Test
  void raftPortAcceptsOnlyTheLatestCertificatesOfCurrentManagersDuringRecovery() throws Exception {
    TestNode first = form(3, 0);
    Credentials latest = expired("m2", first);
    Credentials replaced = expired("m2", first, Duration.ofDays(60));
    Credentials demoted = expired("m3", first);
    changeRole(first, "m3", Role.WORKER);
    eventually().until(() -> new MemberFiles(files.resolve("m1")).record().peers().size() == 2);
    expireAll(first);

    // Without a quorum, this manager cannot load the cluster state.
    node("m1").daemon.acceptExpiredCertificates(RECOVERY);

    eventually().until(() -> raftAccepts(node("m1"), latest));
    assertThat(raftAccepts(node("m1"), replaced)).as("a replaced certificate").isFalse();
    assertThat(raftAccepts(node("m1"), demoted)).as("a former manager").isFalse();
  }

  @Test
  void clusterRecoversAfterItsRootHasExpired() throws Exception {
    TestNode first = form(2, 1);
    Instant expiry = Instant.now().plusSeconds(30);
    rotate(first, expiry.atOffset(ZoneOffset.UTC).minusYears(20).toInstant());
    awaitRotated(first);
    eventually().until(() -> Instant.now().isAfter(expiry));
    nodes.values().forEach(TestNode::close);
    for (String name : nodes.keySet()) {
      assertThat(restart(name).info().error()).contains("root certificate expired");
    }

    nodes.values().forEach(node -> node.daemon.acceptExpiredCertificates(RECOVERY));
    eventually().until(() -> node("m1").info().controlAvailable());
    rotate(node("m1"));
    awaitRotated(node("m1"));

    for (String name : nodes.keySet()) {
      restart(name);
    }
    awaitRecovered();
  }

  @Test
  void overlappingAndConsecutiveRotationsSurviveRoleChanges() throws Exception {
    TestNode first = form(2, 2);
    node("w2").close();
    rotate(first);
    changeRole(first, "w1", Role.MANAGER);
    eventually().until(() -> node("w1").info().controlAvailable());
    rotate(first);
    eventually().ignoreExceptions().until(() -> changeRole(first, "m2", Role.WORKER));
    restart("w2");
    eventually().until(() -> !view(first).rotationInProgress());

    // Each rotation starts before the nodes have removed the previous root.
    for (int i = 0; i < CertificateChains.MAX_LENGTH; i++) {
      rotate(first);
      eventually().until(() -> !view(first).rotationInProgress());
    }
    awaitRotated(first);

    assertThat(view(first).excluded()).isEmpty();
    assertThat(credentials("m2").identity().isManager()).isFalse();
    assertThat(credentials("w2").chain()).hasSize(CertificateChains.MAX_LENGTH);
    start("m3").join(first, Role.MANAGER);
  }

  /** Forms a cluster of the nodes m1, m2, ... and w1, w2, ..., and returns its leader. */
  private TestNode form(int managers, int workers) throws IOException {
    TestNode first = start("m1");
    first.init();
    for (int i = 2; i <= managers; i++) {
      start("m" + i).join(first, Role.MANAGER);
    }
    for (int i = 1; i <= workers; i++) {
      start("w" + i).join(first, Role.WORKER);
    }
    eventually()
        .until(() -> state(first).nodes().allMatch(node -> node.description().tls() != null));
    return first;
  }

  /** Restarts all nodes with expired certificates. */
  private void expireAll(TestNode manager) throws Exception {
    Map<String, Credentials> expired = new LinkedHashMap<>();
    for (String name : nodes.keySet()) {
      expired.put(name, expired(name, manager));
    }
    nodes.values().forEach(TestNode::close);
    for (Map.Entry<String, Credentials> entry : expired.entrySet()) {
      new MemberFiles(files.resolve(entry.getKey())).save(entry.getValue());
      restart(entry.getKey());
    }
  }

  /** Returns a node's current credentials as they are after they have expired. */
  private Credentials expired(String name, TestNode manager) throws Exception {
    return expired(name, manager, Duration.ZERO);
  }

  /** Returns expired credentials that were issued some time before the node's current ones. */
  private Credentials expired(String name, TestNode manager, Duration earlier) throws Exception {
    Cluster.Trust trust = state(manager).cluster().orElseThrow().trust();
    ClusterKey key = new MemberFiles(files.resolve("m1")).clusterKey();
    return expired(credentials(name), trust, key, earlier);
  }

  static Credentials expired(
      Credentials current, Cluster.Trust trust, ClusterKey key, Duration earlier) throws Exception {
    EnvelopeCipher cipher = new EnvelopeCipher(key, new SecureRandom());
    Instant from = current.certificate().getNotBefore().toInstant().minus(earlier);
    List<X509Certificate> chain = new ArrayList<>(current.chain());
    chain.set(
        0,
        TestCertificateAuthority.reissue(
            ClusterCa.signing(trust, cipher), current.certificate(), from, from.plusSeconds(1)));
    return Credentials.of(current.key(), chain);
  }

  private void restartWith(String name, Credentials credentials) throws IOException {
    node(name).close();
    new MemberFiles(files.resolve(name)).save(credentials);
    restart(name);
  }

  /** Returns whether a manager's Raft port keeps a connection open after the handshake. */
  private static boolean raftAccepts(TestNode manager, Credentials peer) throws Exception {
    ClusterTls tls = new ClusterTls(() -> peer);
    tls.acceptExpiredFor(RECOVERY);
    try (Socket socket =
        tls.context().getSocketFactory().createSocket(manager.raft.host(), manager.raft.port())) {
      socket.setSoTimeout(60_000);
      SSLParameters parameters = new SSLParameters();
      parameters.setApplicationProtocols(new String[] {"skep-peer/1"});
      ((SSLSocket) socket).setSSLParameters(parameters);
      ((SSLSocket) socket).startHandshake();
      socket.setSoTimeout(3_000);
      socket.getInputStream().transferTo(OutputStream.nullOutputStream());
      return false;
    } catch (SocketTimeoutException e) {
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private void awaitRecovered() {
    eventually()
        .until(() -> nodes.values().stream().allMatch(node -> node.info().error().isEmpty()));
    eventually().until(() -> node("m1").info().controlAvailable());
    eventually()
        .until(() ->
            state(node("m1")).nodes().allMatch(node -> node.status().state() == Node.State.READY));
  }

  private void rotate(TestNode manager) throws IOException {
    rotate(manager, Instant.now());
  }

  private void rotate(TestNode manager, Instant rootCreatedAt) throws IOException {
    rotate(manager, new MemberFiles(files.resolve("m1")).clusterKey(), rootCreatedAt);
  }

  static void rotate(TestNode manager, ClusterKey key, Instant rootCreatedAt) {
    SecureRandom random = new SecureRandom();
    EnvelopeCipher cipher = new EnvelopeCipher(key, random);
    submit(
        manager,
        (state, request) -> {
          Cluster.Trust trust = state.cluster().orElseThrow().trust();
          NewRoot root = NewRoot.create(trust, "", "", cipher, rootCreatedAt, random);
          return RotationAdmission.start(
              state, request, root.rotation(), root.crossCertificate(), Optional.empty());
        });
  }

  private boolean changeRole(TestNode manager, String name, Role role) {
    String id = node(name).id().toString();
    submit(
        manager,
        (state, request) -> NodeAdmission.update(state, request, id, NodeUpdate.role(role)));
    return true;
  }

  private String error(String name) {
    return node(name).info().error();
  }

  static void awaitRotated(TestNode manager) {
    eventually()
        .until(
            () -> view(manager),
            ca -> !ca.rotationInProgress() && ca.trustingReplacedRoot().isEmpty());
  }

  /** Writes and reads continuously, and returns the number of writes. Any failure is thrown. */
  private static int writeUntil(TestNode manager, AtomicBoolean done) {
    int writes = 0;
    while (!done.get()) {
      Map<String, String> labels = Map.of("write", String.valueOf(++writes));
      submit(
          manager,
          (state, request) ->
              ClusterAdmission.update(
                  state, request, cluster -> cluster.withMeta(cluster.meta().withLabels(labels))));
      TestNode.await(manager.daemon.cluster().store().latest());
    }
    return writes;
  }

  private static List<String> nodesThatWentDown(TestNode manager) {
    return state(manager)
        .nodes()
        .filter(node -> !node.status().downTimes().isEmpty())
        .map(node -> node.meta().name())
        .toList();
  }

  private static Socket connect(SSLContext tls, TestNode manager) throws IOException {
    Socket socket =
        tls.getSocketFactory().createSocket(manager.listen.host(), manager.listen.port());
    socket.setSoTimeout(60_000);
    return socket;
  }

  /** Returns the status code of an API request, or "closed" if the handshake is rejected. */
  private static String status(SSLContext tls, TestNode manager) {
    try (Socket socket = connect(tls, manager)) {
      return status(socket);
    } catch (IOException e) {
      return "closed";
    }
  }

  private static String status(Socket socket) throws IOException {
    String request = "HEAD /skep/v1/nodes HTTP/1.1\r\nHost: skep\r\n\r\n";
    socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
    String line =
        new BufferedReader(
                new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII))
            .readLine();
    return line == null ? "closed" : line.substring("HTTP/1.1 ".length(), "HTTP/1.1 200".length());
  }

  private static void submit(TestNode manager, AdmissionFunction admission) {
    TestNode.await(manager.daemon.cluster().submit("test", admission));
  }

  private static ClusterState state(TestNode manager) {
    return manager.daemon.cluster().store().state();
  }

  private static CaView view(TestNode manager) {
    return CaViews.of(state(manager));
  }

  private Credentials credentials(String name) throws IOException {
    return new MemberFiles(files.resolve(name)).credentials();
  }

  private TestNode node(String name) {
    return Optional.ofNullable(nodes.get(name)).orElseThrow();
  }

  private TestNode start(String name) throws IOException {
    nodes.put(name, TestNode.start(vertx, files.resolve(name)));
    return node(name);
  }

  private TestNode restart(String name) throws IOException {
    nodes.put(name, node(name).restart());
    return node(name);
  }

  private static ConditionFactory eventually() {
    return await().atMost(Duration.ofSeconds(90)).pollInterval(Duration.ofMillis(20));
  }
}

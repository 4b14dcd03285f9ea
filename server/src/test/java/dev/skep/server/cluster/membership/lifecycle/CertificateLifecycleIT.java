package dev.skep.server.cluster.membership.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.skep.admission.node.ClusterAdmission;
import dev.skep.admission.node.RotationAdmission;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Node;
import dev.skep.api.model.Node.Role;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.rest.CaView;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.cluster.membership.JoinRequest;
import dev.skep.server.cluster.membership.MemberFiles;
import dev.skep.server.cluster.pki.ClusterCa;
import dev.skep.server.cluster.pki.ClusterTls;
import dev.skep.server.cluster.pki.Credentials;
import dev.skep.server.cluster.pki.EnvelopeCipher;
import dev.skep.server.cluster.pki.NewRoot;
import dev.skep.server.cluster.store.AdmissionFunction;
import dev.skep.server.ops.view.CaViews;
import io.vertx.core.Vertx;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.SSLContext;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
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
    String token = TestNode.await(manager.daemon.joinToken(Role.WORKER, false));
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
  @Tag("soak")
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
  @Tag("soak")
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
  @Tag("soak")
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
  @Tag("soak")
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
    node("w1").close();
    new MemberFiles(files.resolve("w1")).save(expiredWorker);
    assertThat(status(new ClusterTls(() -> expiredManager).context(), manager)).isEqualTo("closed");

    manager.daemon.acceptExpiredCertificates(RECOVERY);
    restart("w1");

    assertThat(status(new ClusterTls(() -> expiredManager).context(), manager)).isEqualTo("403");
    awaitRecovered();
    manager.daemon.acceptExpiredCertificates(Duration.ZERO);
    assertThat(status(new ClusterTls(() -> expiredManager).context(), manager)).isEqualTo("closed");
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

  private Credentials expired(String name, TestNode manager) throws Exception {
    SecureRandom random = new SecureRandom();
    Cluster.Trust trust = state(manager).cluster().orElseThrow().trust();
    EnvelopeCipher cipher =
        new EnvelopeCipher(new MemberFiles(files.resolve("m1")).clusterKey(), random);
    Credentials current = credentials(name);
    List<X509Certificate> chain = new ArrayList<>(ClusterCa.issuerChain(trust));
    chain.addFirst(
        ClusterCa.signing(trust, cipher)
            .issueCertificate(
                current.certificate().getPublicKey(),
                current.identity(),
                List.of("127.0.0.1"),
                Instant.now().minus(Duration.ofDays(100)),
                Duration.ofDays(90),
                random));
    return Credentials.of(current.key(), chain);
  }

  private void awaitRecovered() {
    eventually()
        .until(() -> nodes.values().stream().allMatch(node -> node.info().error().isEmpty()));
    eventually().until(() -> node("m1").info().controlAvailable());
    eventually()
        .until(() ->
            state(node("m1")).nodes().allMatch(node -> node.status().state() == Node.State.READY));
  }

  private static void rotate(TestNode manager) {
    submit(
        manager,
        (state, request) -> {
          NewRoot root =
              manager.daemon.cluster().newRoot(state.cluster().orElseThrow().trust(), "", "");
          return RotationAdmission.start(
              state, request, root.rotation(), root.crossCertificate(), Optional.empty());
        });
  }

  private static void awaitRotated(TestNode manager) {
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

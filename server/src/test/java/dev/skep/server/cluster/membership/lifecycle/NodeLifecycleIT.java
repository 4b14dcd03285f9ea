package dev.skep.server.cluster.membership.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.node.NodeAdmission;
import dev.skep.admission.node.NodeUpdate;
import dev.skep.api.Id;
import dev.skep.api.model.Event;
import dev.skep.api.model.Node;
import dev.skep.api.model.Node.Role;
import dev.skep.api.pki.NodeIdentity;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction;
import dev.skep.api.store.StoreException;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.server.cluster.dispatcher.HostPort;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.cluster.membership.JoinRequest;
import dev.skep.server.cluster.membership.LifecycleException;
import dev.skep.server.cluster.membership.LifecycleException.Reason;
import dev.skep.server.cluster.membership.MemberFiles;
import dev.skep.server.cluster.membership.NodeInfo.State;
import dev.skep.server.cluster.membership.enrollment.EnrollmentProtocol;
import dev.skep.server.cluster.membership.enrollment.JoinTokens;
import dev.skep.server.cluster.membership.manager.ForceNewCluster;
import dev.skep.server.cluster.pki.ClusterTls;
import dev.skep.server.cluster.pki.Credentials;
import dev.skep.server.cluster.pki.EcKeys;
import dev.skep.server.cluster.pki.SigningRequest;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.httpclient.BufferedResponse;
import dev.skep.store.atomix.transport.PeerException;
import dev.skep.store.atomix.transport.PeerTransport;
import dev.skep.store.atomix.transport.RejectionLogger;
import dev.skep.testbed.ReservedPorts;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the node lifecycle with real stores and real TLS over loopback. All nodes run in one
 * process, without containers.
 */
class NodeLifecycleIT {
  private final Vertx vertx = Vertx.vertx();
  private final List<TestNode> nodes = new ArrayList<>();
  private final Path files;

  NodeLifecycleIT(@TempDir Path files) {
    this.files = files;
  }

  @AfterEach
  void close() throws Exception {
    nodes.forEach(TestNode::close);
    vertx.close().toCompletionStage().toCompletableFuture().get(60, TimeUnit.SECONDS);
  }

  @Test
  void operationsFailWhenNodeIsNotInCluster() throws IOException {
    TestNode node = node("a");

    assertThat(node.info().state()).isEqualTo(State.INACTIVE);
    assertThatThrownBy(node.daemon::cluster)
        .hasMessageStartingWith("This node is not a swarm manager. Use \"skep swarm init\"");
    assertThatThrownBy(() -> TestNode.await(node.daemon.leave(false)))
        .hasMessage("This node is not part of a swarm");
  }

  @Test
  void newClusterHasOneManagerAndSurvivesRestart() throws IOException {
    TestNode first = node("a");
    Id id = first.init();
    String token = TestNode.await(first.daemon.joinToken(Role.WORKER));

    assertThat(first.info().controlAvailable()).isTrue();
    assertThat(first.info().error()).isEmpty();
    assertThatThrownBy(first::init).hasMessageStartingWith("This node is already part of a swarm.");
    TestNode restartedNode = restart(first);
    assertThat(nodeCountAfterLoading(restartedNode)).isEqualTo(1);
    eventually().until(() -> restartedNode.info().leader());
    assertThat(restartedNode.id()).isEqualTo(id);
    assertThat(TestNode.await(restartedNode.daemon.joinToken(Role.WORKER))).isEqualTo(token);

    assertThatThrownBy(() -> TestNode.await(restartedNode.daemon.leave(false)))
        .hasMessageContaining("Removing the last manager erases all current state");
    TestNode.await(restartedNode.daemon.leave(true));
    assertThat(restartedNode.info().state()).isEqualTo(State.INACTIVE);
    assertThat(files.resolve("a")).isEmptyDirectory();
  }

  @Test
  void initFailsCleanlyWhenPortIsInUse() throws IOException {
    TestNode node = node("a");
    try (ServerSocket occupied = new ServerSocket()) {
      occupied.bind(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), node.listen.port()));

      assertThatThrownBy(node::init)
          .hasMessageContaining("listen tcp " + node.listen)
          .extracting(failure -> ((LifecycleException) failure).reason())
          .isEqualTo(Reason.CANNOT_SERVE);
    }
    assertThat(node.info().state()).isEqualTo(State.INACTIVE);
    node.init();
  }

  @Test
  void joinRequiresValidToken() throws IOException {
    TestNode manager = node("a");
    manager.init();
    TestNode worker = node("b");
    String token = TestNode.await(manager.daemon.joinToken(Role.WORKER));
    ClusterAccess cluster = manager.daemon.cluster();
    TestNode.await(
        cluster.submit("root", JoinTokens.rotation(cluster, Role.WORKER, new SecureRandom())));
    String rotated = TestNode.await(manager.daemon.joinToken(Role.WORKER));

    assertJoinRejected(worker, manager, "foo", Reason.BAD_TOKEN, "invalid join token");
    assertJoinRejected(
        worker, manager, "", Reason.TOKEN_REJECTED, "a valid join token is required");
    assertJoinRejected(
        worker, manager, token, Reason.TOKEN_REJECTED, "a valid join token is required");
    String foreignToken = rotated.replaceFirst("SWMTKN-1-.{4}", "SWMTKN-1-0000");
    assertJoinRejected(
        worker,
        manager,
        foreignToken,
        Reason.WRONG_CLUSTER,
        "remote CA does not match fingerprint");
    assertThat(worker.info().state()).isEqualTo(State.INACTIVE);

    assertThat(worker.join(manager, Role.WORKER)).isEqualTo(Role.WORKER);
    assertThatThrownBy(worker.daemon::cluster)
        .hasMessageContaining("Worker nodes can't be used to view or modify cluster state");
    eventually().until(() -> state(manager, worker) == Node.State.READY);

    TestNode restartedNode = restart(worker);
    eventually().until(() -> state(manager, restartedNode) == Node.State.READY);
    TestNode.await(restartedNode.daemon.leave(false));
    assertThat(restartedNode.info().state()).isEqualTo(State.INACTIVE);
  }

  @Test
  void clusterApiAcceptsOnlyManagersAndRejectsRemovedNodes() throws Exception {
    TestNode manager = node("a");
    manager.init();
    TestNode worker = node("b");
    worker.join(manager, Role.WORKER);

    assertThat(get(manager, credentials("a"))).isEqualTo("200 api");
    assertThat(get(manager, credentials("b"))).startsWith("403 ");
    Id removed = worker.id();
    worker.close();
    remove(manager, removed);
    assertThat(renew(manager, credentials("b"))).contains("is no longer part of this cluster");
  }

  @Test
  void raftPortAcceptsOnlyCurrentManagers() throws Exception {
    TestNode manager = node("a");
    manager.init();
    node("b").join(manager, Role.WORKER);
    TestNode second = node("c");
    second.join(manager, Role.MANAGER);
    Credentials former = credentials("c");
    Id id = second.id();

    assertThat(canConnectToRaftPort(manager, former)).as("a manager").isTrue();
    assertThat(canConnectToRaftPort(manager, credentials("b"))).as("a worker").isFalse();
    changeRole(manager, second, Role.WORKER);
    eventually().until(() -> managers(manager) == 1);
    eventually().until(() -> !canConnectToRaftPort(manager, former));
    second.close();
    remove(manager, id);
    assertThat(canConnectToRaftPort(manager, former)).as("a removed manager").isFalse();
    assertThat(canConnectToRaftPort(manager, credentials("a")))
        .as("the remaining manager")
        .isTrue();
  }

  /**
   * Returns whether a request with these credentials reaches the manager's request handler, which
   * then rejects its unknown type.
   */
  private static boolean canConnectToRaftPort(TestNode manager, Credentials caller)
      throws IOException {
    PeerTransport.Settings settings =
        new PeerTransport.Settings(
            caller.identity().node().toString(),
            new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0),
            peer -> Optional.of(new InetSocketAddress(manager.raft.host(), manager.raft.port())),
            () -> new ClusterTls(() -> caller).context(),
            chain -> NodeIdentity.of(chain.getFirst()).node().toString(),
            RejectionLogger.create());
    try (PeerTransport transport = PeerTransport.open(settings)) {
      PeerException failure =
          transport
              .request(manager.id().toString(), Byte.MAX_VALUE, new byte[0], Duration.ofMinutes(1))
              .handle((response, error) -> (PeerException) error)
              .join();
      return failure.deliveryStatus() == PeerException.DeliveryStatus.REJECTED;
    }
  }

  private Credentials credentials(String name) throws IOException {
    return new MemberFiles(files.resolve(name)).credentials();
  }

  private String get(TestNode manager, Credentials caller) throws Exception {
    return call(manager, caller, HttpMethod.GET, "/skep/v1/nodes");
  }

  private String renew(TestNode manager, Credentials caller) throws Exception {
    return call(manager, caller, HttpMethod.POST, EnrollmentProtocol.RENEW_PATH);
  }

  private String call(TestNode manager, Credentials caller, HttpMethod method, String path)
      throws Exception {
    HttpClientAgent client =
        vertx.createHttpClient(
            new ClusterTls(() -> caller)
                .configureClient(new HttpClientOptions().setVerifyHost(false)));
    EnrollmentProtocol.Request body =
        new EnrollmentProtocol.Request(
            "",
            SigningRequest.pem(EcKeys.generate()),
            "127.0.0.1",
            new Node.Manager("", ""),
            Node.Availability.ACTIVE,
            Node.Description.unknown("b"),
            false);
    try {
      RequestOptions options =
          new RequestOptions()
              .setMethod(method)
              .setPort(manager.listen.port())
              .setHost(manager.listen.host())
              .setURI(path);
      return BufferedResponse.send(vertx, client, options, Buffer.buffer(ApiCodec.encode(body)))
          .map(reply -> reply.status() + " " + reply.body())
          .toCompletionStage()
          .toCompletableFuture()
          .get(60, TimeUnit.SECONDS);
    } finally {
      client.close();
    }
  }

  private static void remove(TestNode manager, Id node) {
    TestNode.await(
        manager
            .daemon
            .cluster()
            .submit(
                "test",
                (state, request) ->
                    new AdmittedRequest(
                        Transaction.of(
                            request.transaction(), List.of(new Mutation.Delete(Kind.NODE, node))),
                        List.of())));
  }

  @Test
  void workerCanBePromotedDemotedAndPromotedAgain() throws IOException {
    TestNode manager = node("a");
    manager.init();
    TestNode worker = node("b");
    worker.join(manager, Role.WORKER);

    changeRole(manager, worker, Role.MANAGER);
    eventually().until(() -> worker.info().controlAvailable());
    eventually().until(() -> worker.daemon.cluster().store().state().node(worker.id()).isPresent());
    changeRole(manager, worker, Role.WORKER);
    eventually().until(() -> worker.info().role().orElseThrow() == Role.WORKER);
    assertThat(manager.daemon.cluster().store().state().node(worker.id()).orElseThrow().manager())
        .isNull();
    // After it receives a worker certificate, the node deletes its manager files.
    eventually().until(() -> Files.notExists(files.resolve("b/member/cluster.key")));
    assertThat(files.resolve("b/member/store")).doesNotExist();
    assertThat(worker.info().controlAvailable()).isFalse();
    changeRole(manager, worker, Role.MANAGER);
    eventually().until(() -> worker.info().controlAvailable());
  }

  @Test
  void newlyPromotedNodeCannotLeaveAsWorker() throws IOException {
    TestNode manager = node("a");
    manager.init();
    TestNode worker = node("b");
    worker.join(manager, Role.WORKER);

    changeRole(manager, worker, Role.MANAGER);

    assertThatThrownBy(() -> TestNode.await(worker.daemon.leave(false)))
        .hasMessageStartingWith("You are attempting to leave the swarm on a node that is")
        .extracting(failure -> ((LifecycleException) failure).reason())
        .isEqualTo(Reason.LEAVE_REJECTED);
  }

  @Test
  void managerJoinRequiresReachableAdvertiseAddress() throws IOException {
    TestNode manager = node("a");
    manager.init();
    TestNode second = node("b");
    HostPort unreachable = new HostPort("127.0.0.1", ReservedPorts.reserve());

    assertThatThrownBy(() -> joinAt(second, manager, Role.MANAGER, manager.listen))
        .hasMessageStartingWith(
            manager.listen + " is already the address of manager a (" + manager.id())
        .hasMessageContaining("--advertise-addr")
        .extracting(failure -> ((LifecycleException) failure).reason())
        .isEqualTo(Reason.BAD_ADDRESS);
    assertThatThrownBy(() -> joinAt(second, manager, Role.MANAGER, unreachable))
        .hasMessageContaining("using its advertised address: " + unreachable);
    assertThat(second.info().state()).isEqualTo(State.INACTIVE);
    assertThat(managers(manager)).isEqualTo(1);

    second.join(manager, Role.MANAGER);
    assertThat(isReachable(manager, second))
        .as("reachable as soon as the join returns")
        .isEqualTo(true);
  }

  @Test
  void rejectsPromotionOfWorkerWithWrongAdvertiseAddress() throws IOException {
    TestNode manager = node("a");
    manager.init();
    TestNode duplicate = node("b");
    joinAt(duplicate, manager, Role.WORKER, manager.listen);
    TestNode unreachableWorker = node("c");
    joinAt(
        unreachableWorker,
        manager,
        Role.WORKER,
        new HostPort("127.0.0.1", ReservedPorts.reserve()));

    assertThatThrownBy(() -> changeRole(manager, duplicate, Role.MANAGER))
        .hasMessageStartingWith(manager.listen + " is already the address of manager a (");
    changeRole(manager, unreachableWorker, Role.MANAGER);
    eventually().until(() -> events(manager).anyMatch("PromotionRejected"::equals));
    assertThat(
            manager
                .daemon
                .cluster()
                .store()
                .state()
                .node(unreachableWorker.id())
                .orElseThrow()
                .role())
        .isEqualTo(Role.WORKER);
  }

  private static void joinAt(TestNode node, TestNode manager, Role role, HostPort advertised) {
    String token = TestNode.await(manager.daemon.joinToken(role));
    JoinRequest request = JoinRequest.of(manager.listen.toString(), token);
    TestNode.await(node.daemon.join(request.withAdvertiseAddress(advertised.toString())));
  }

  private static Stream<String> events(TestNode via) {
    return via.daemon.cluster().store().state().events().map(Event::reason);
  }

  private static @Nullable Boolean isReachable(TestNode via, TestNode manager) {
    return via.daemon
        .cluster()
        .store()
        .state()
        .node(manager.id())
        .flatMap(node -> Optional.ofNullable(node.manager()))
        .map(Node.Manager::reachable)
        .orElse(null);
  }

  @Test
  void threeManagersSurviveLeaderLossAndAllowOneToLeave() throws IOException {
    TestNode first = node("a");
    first.init();
    TestNode second = node("b");
    TestNode third = node("c");
    second.join(first, Role.MANAGER);
    third.join(first, Role.MANAGER);
    eventually().until(() -> state(first, third) == Node.State.READY);
    eventually().until(() -> third.info().managers().size() == 3);
    assertManagersCanTunnelToAllNodes(List.of(first, second, third));

    first.close();
    eventually().until(() -> second.info().leader() || third.info().leader());
    changeRole(second, third, Role.MANAGER);
    eventually().until(() -> Boolean.FALSE.equals(isReachable(second, first)));
    TestNode rejoined = restart(first);
    assertThat(nodeCountAfterLoading(rejoined)).isEqualTo(3);
    eventually().until(() -> state(second, rejoined) == Node.State.READY);
    eventually().until(() -> Boolean.TRUE.equals(isReachable(second, rejoined)));
    eventually().until(() -> allReady(second, 3));

    TestNode leaving = second.info().leader() ? second : third;
    TestNode other = leaving == second ? third : second;
    TestNode.await(leaving.daemon.leave(false));
    assertThat(leaving.info().state()).isEqualTo(State.INACTIVE);
    eventually().until(() -> other.info().leader() || rejoined.info().leader());
    eventually().until(() -> managers(other) == 2);
    eventually().until(() -> allReady(other, 2));
    assertThatThrownBy(() -> TestNode.await(other.daemon.leave(false)))
        .hasMessageContaining("Removing this node leaves 1 managers out of 2.");
  }

  private static void assertManagersCanTunnelToAllNodes(List<TestNode> managers) {
    for (TestNode manager : managers) {
      for (TestNode node : managers) {
        eventually()
            .untilAsserted(() ->
                assertThatThrownBy(
                        () -> TestNode.await(manager.daemon.tunnels().toEngine(node.id())))
                    .as("the error returned by the target node")
                    .hasMessage("nothing runs on " + node.info().host().hostname()));
      }
    }
  }

  @Test
  void survivingManagerRecoversWithForceNewCluster() throws IOException {
    TestNode first = node("a");
    first.init();
    TestNode second = node("b");
    second.join(first, Role.MANAGER);
    String token = TestNode.await(first.daemon.joinToken(Role.MANAGER));
    Id lost = first.id();
    first.close();
    nodes.remove(first);
    eventually()
        .until(() -> second.daemon.cluster().store().leadership().view().leader().isEmpty());

    ClusterState before = second.daemon.cluster().store().state();
    InitRequest forced = InitRequest.defaults();
    Id survivor = TestNode.await(second.daemon.init(forced.withForceNewCluster(true)));

    assertThat(survivor).isEqualTo(second.id());
    eventually().until(() -> second.info().leader());
    assertThat(managers(second)).isEqualTo(1);
    assertThat(TestNode.await(second.daemon.joinToken(Role.MANAGER))).isEqualTo(token);
    eventually().until(() -> stateOf(second, lost) != Node.State.READY);
    ClusterState after = second.daemon.cluster().store().state();
    assertThat(after.revision().value()).isGreaterThan(before.revision().value() + 1_000_000);
    assertThat(after.term()).isGreaterThan(before.term());
  }

  @Test
  void forcedClusterIsCompletedAfterACrashAndAcceptsNodes() throws IOException {
    TestNode first = node("a");
    Id id = first.init();
    TestNode lost = node("b");
    lost.join(first, Role.MANAGER);
    TestNode worker = node("c");
    worker.join(first, Role.WORKER);
    Id demoted = lost.id();
    lost.close();
    first.close();

    ForceNewCluster.begin(new MemberFiles(files.resolve("a")), id);
    TestNode survivor = restart(first);

    assertThat(nodeCountAfterLoading(survivor)).isEqualTo(3);
    assertThat(managers(survivor)).isEqualTo(1);
    eventually().until(() -> stateOf(survivor, id) == Node.State.READY);
    eventually().until(() -> stateOf(survivor, worker.id()) == Node.State.READY);

    TestNode returned = restart(lost);
    eventually().until(() -> stateOf(survivor, demoted) == Node.State.READY);
    eventually().until(() -> returned.info().role().equals(Optional.of(Role.WORKER)));

    TestNode joined = node("d");
    joined.join(survivor, Role.MANAGER);
    assertThat(joined.daemon.cluster().store().state().events())
        .filteredOn(event -> event.reason().equals("ClusterForced"))
        .hasSize(1);
  }

  private TestNode node(String name) throws IOException {
    TestNode node = TestNode.start(vertx, files.resolve(name));
    nodes.add(node);
    return node;
  }

  private TestNode restart(TestNode node) throws IOException {
    nodes.remove(node);
    TestNode restartedNode = node.restart();
    nodes.add(restartedNode);
    return restartedNode;
  }

  private static void assertJoinRejected(
      TestNode node, TestNode manager, String token, Reason reason, String message) {
    JoinRequest request =
        JoinRequest.of(manager.listen.toString(), token)
            .withAdvertiseAddress(node.listen.toString());
    assertThatThrownBy(() -> TestNode.await(node.daemon.join(request)))
        .hasMessageContaining(message)
        .extracting(failure -> ((LifecycleException) failure).reason())
        .isEqualTo(reason);
  }

  private static void changeRole(TestNode via, TestNode node, Role role) {
    TestNode.await(
        via.daemon
            .cluster()
            .submit(
                "test",
                (state, request) ->
                    NodeAdmission.update(
                        state, request, node.id().toString(), NodeUpdate.role(role))));
  }

  private static Node.State state(TestNode via, TestNode node) {
    return stateOf(via, node.id());
  }

  private static Node.State stateOf(TestNode via, Id node) {
    return via.daemon
        .cluster()
        .store()
        .state()
        .node(node)
        .map(found -> found.status().state())
        .orElse(Node.State.UNKNOWN);
  }

  /** Returns the number of nodes that a manager reports as soon as it has finished loading. */
  private static int nodeCountAfterLoading(TestNode manager) {
    return eventually()
        .ignoreExceptionsMatching(NodeLifecycleIT::isNotReady)
        .until(() -> manager.daemon.cluster().store().state().count(Kind.NODE), count -> true);
  }

  private static boolean isNotReady(Throwable rejection) {
    return rejection instanceof StoreException.NoQuorum
        || (rejection instanceof LifecycleException lifecycleError
            && lifecycleError.reason() == Reason.LOADING);
  }

  private static boolean allReady(TestNode via, int managers) {
    return via.daemon
            .cluster()
            .store()
            .state()
            .nodes()
            .filter(node -> node.manager() != null)
            .filter(node -> node.status().state() == Node.State.READY)
            .count()
        == managers;
  }

  private static long managers(TestNode via) {
    return via.daemon
        .cluster()
        .store()
        .state()
        .nodes()
        .filter(node -> node.manager() != null)
        .count();
  }

  private static ConditionFactory eventually() {
    return await().atMost(Duration.ofSeconds(90)).pollInterval(Duration.ofMillis(20));
  }
}

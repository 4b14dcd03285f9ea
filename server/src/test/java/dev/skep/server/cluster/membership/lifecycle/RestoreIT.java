package dev.skep.server.cluster.membership.lifecycle;

import static dev.skep.server.cluster.membership.lifecycle.TestNode.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.admission.node.NodeAdmission;
import dev.skep.admission.node.NodeUpdate;
import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Node;
import dev.skep.api.model.Node.Role;
import dev.skep.api.state.Backup;
import dev.skep.api.store.StoreException;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.value.SealedValue;
import dev.skep.api.value.UnlockKey;
import dev.skep.api.wire.agent.SessionMessage.ManagerAddress;
import dev.skep.api.wire.codec.StoreCodec;
import dev.skep.api.wire.rest.SwarmReconnectRequest;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.cluster.membership.LifecycleException;
import dev.skep.server.cluster.membership.MemberFiles;
import dev.skep.server.cluster.membership.NodeInfo;
import dev.skep.server.cluster.membership.RestoreRequest;
import dev.skep.server.cluster.pki.ClusterKey;
import dev.skep.server.cluster.pki.Pem;
import dev.skep.server.cluster.store.AdmissionFunction;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests restores with real stores and real TLS over loopback. */
class RestoreIT {
  private static final Bytes SECRET = Bytes.utf8("the password");

  private final Vertx vertx = Vertx.vertx();
  private final List<TestNode> nodes = new ArrayList<>();
  private final Path files;

  RestoreIT(@TempDir Path files) {
    this.files = files;
  }

  @AfterEach
  void close() {
    nodes.forEach(TestNode::close);
    await(vertx.close().toCompletionStage());
  }

  @Test
  void workerReconnectsToRestoredClusterAndStaysWhenTheOldManagerReturns() throws IOException {
    TestNode old = node("old");
    old.init();
    TestNode worker = node("worker");
    worker.join(old, Role.WORKER);
    PayloadVersion secret = await(old.daemon.cluster().stage("test", SECRET));
    Backup backup = await(old.daemon.backup());
    TestNode late = node("late");
    late.join(old, Role.WORKER);
    TestNode restored = node("restored");

    assertThatThrownBy(() -> restore(restored, backup, false))
        .hasMessageContaining("still running at " + old.listen);
    assertThat(files.resolve("restored")).isEmptyDirectory();
    // The old manager keeps running, as if it had returned after the restore.
    restore(restored, backup, true);
    assertThat(restored.daemon.cluster().decrypt(secret)).isEqualTo(SECRET);
    assertThat(nodeOf(restored, worker).status().reconnectBy()).isNotNull();

    reconnect(worker, restored, false);
    eventually().until(() -> nodeOf(restored, worker).acceptsTasks());
    assertThat(worker.info().managers())
        .containsExactly(new ManagerAddress(restored.id(), restored.listen.toString()));

    assertThatThrownBy(() -> reconnect(late, restored, false))
        .hasMessageContaining("If this node joined after the backup");
    assertThat(late.info().managers()).extracting(ManagerAddress::node).containsExactly(old.id());

    assertThatThrownBy(() -> reconnect(old, restored, false)).hasMessageContaining("add --force");
    reconnect(old, restored, true);
    eventually().until(() -> nodeOf(restored, old).acceptsTasks());
    assertThat(old.info().role()).contains(Role.WORKER);
    assertThat(files.resolve("old/member/store")).doesNotExist();
  }

  @Test
  void restoredStateSurvivesARestartAndReachesNewManagers() throws IOException {
    TestNode old = node("old");
    old.init();
    List<PayloadVersion> secrets = new ArrayList<>();
    for (int i = 0; i < 40; i++) {
      secrets.add(await(old.daemon.cluster().stage("test", Bytes.of(new byte[400_000 + i]))));
    }
    Backup backup = await(old.daemon.backup());
    old.close();
    TestNode first = node("restored");
    restore(first, backup, false);
    TestNode restored = restart(first);
    eventually().until(() -> restored.info().leader());

    TestNode second = node("second");
    second.join(restored, Role.MANAGER);

    for (PayloadVersion secret : secrets) {
      assertThat((long) second.daemon.cluster().decrypt(secret).length())
          .isEqualTo(secret.sizeBytes());
    }
    eventually().until(() -> digest(second).equals(digest(restored)));
  }

  @Test
  void previousManagerThatWasPromotedWhileDownDiscardsItsRaftLog() throws IOException {
    TestNode first = node("first");
    first.init();
    TestNode second = node("second");
    second.join(first, Role.MANAGER);
    Id secondId = second.id();
    Backup backup = await(first.daemon.backup());
    PayloadVersion lost = await(first.daemon.cluster().stage("test", SECRET));
    second.close();
    await(first.daemon.leave(true));
    // The second manager knows this address, so it connects as soon as it starts.
    restore(first, backup, false);
    NodeUpdate promotion = NodeUpdate.role(Role.MANAGER);
    submit(
        first,
        (state, request) -> NodeAdmission.update(state, request, secondId.toString(), promotion));

    TestNode returned = restart(second);

    eventually()
        .ignoreExceptionsMatching(
            e -> e instanceof LifecycleException || e instanceof StoreException)
        .until(() -> digest(returned).equals(digest(first)));
    assertThat(nodeOf(first, returned).manager()).isNotNull();
    assertThatThrownBy(() -> returned.daemon.cluster().decrypt(lost));
  }

  @Test
  void managerRestoredWithAutolockIsLockedWithTheKeyInTheBackup() throws IOException {
    TestNode old = node("old");
    await(old.daemon.init(addressesOf(old).withAutolock(true)));
    Backup backup = await(old.daemon.backup());
    SealedValue encrypted = Objects.requireNonNull(backup.cluster().unlockKey());
    UnlockKey key = UnlockKey.parse(old.daemon.cluster().decryptString(encrypted));
    TestNode restored = node("restored");

    restore(restored, backup, true);
    TestNode locked = restart(restored);

    assertThat(locked.info().state()).isEqualTo(NodeInfo.State.LOCKED);
    assertThat(files.resolve("restored/member/cluster.key"))
        .content()
        .doesNotContain(backup.clusterKey().strip());
    assertThatThrownBy(() -> await(locked.daemon.backup())).isInstanceOf(LifecycleException.class);
    assertThat(new MemberFiles(files.resolve("restored")).unlock(key)).isTrue();
  }

  @ParameterizedTest(name = "finished after the backup: {0}")
  @ValueSource(booleans = {false, true})
  void rotationInTheBackupIsCompleted(boolean finishedAfterBackup) throws IOException {
    TestNode old = node("old");
    old.init();
    TestNode stopped = node("worker");
    stopped.join(old, Role.WORKER);
    stopped.close();
    CertificateLifecycleIT.rotate(
        old, new MemberFiles(files.resolve("old")).clusterKey(), Instant.now());
    Backup backup = await(old.daemon.backup());
    Cluster.Trust trust = backup.cluster().trust();
    assertThat(trust.signingCertificate()).isNotEqualTo(trust.caCertificate());
    Id oldId = old.id();
    if (!finishedAfterBackup) {
      old.close();
    }
    TestNode worker = restart(stopped);
    if (finishedAfterBackup) {
      CertificateLifecycleIT.awaitRotated(old);
      old.close();
    }
    TestNode restored = node("restored");

    restore(restored, backup, false);
    reconnect(worker, restored, false);
    submit(
        restored, (state, request) -> NodeAdmission.remove(state, request, oldId.toString(), true));

    CertificateLifecycleIT.awaitRotated(restored);
    eventually().until(() -> nodeOf(restored, worker).acceptsTasks());
    assertThat(new MemberFiles(files.resolve("worker")).credentials().root())
        .isEqualTo(Pem.certificate(trust.signingCertificate()));
  }

  @Test
  void workerWithAnExpiredCertificateReconnectsOnlyDuringARecovery() throws Exception {
    TestNode old = node("old");
    old.init();
    TestNode stopped = node("worker");
    stopped.join(old, Role.WORKER);
    Backup backup = await(old.daemon.backup());
    stopped.close();
    old.close();
    MemberFiles workerFiles = new MemberFiles(files.resolve("worker"));
    workerFiles.save(
        CertificateLifecycleIT.expired(
            workerFiles.credentials(),
            backup.cluster().trust(),
            ClusterKey.parse(backup.clusterKey()),
            Duration.ZERO));
    TestNode worker = restart(stopped);
    TestNode restored = node("restored");
    restore(restored, backup, false);

    assertThatThrownBy(() -> reconnect(worker, restored, false))
        .hasMessageContaining("run 'skep swarm ca --recover' on the manager");
    restored.daemon.acceptExpiredCertificates(Duration.ofMinutes(10));
    reconnect(worker, restored, false);

    eventually().until(() -> nodeOf(restored, worker).acceptsTasks());
    assertThat(worker.info().error()).isEmpty();
  }

  @Test
  void failedRestoreLeavesNoFiles() throws IOException {
    TestNode old = node("old");
    old.init();
    Backup backup = await(old.daemon.backup());
    String otherKey = ClusterKey.generate(new SecureRandom()).text();
    TestNode target = node("target");

    assertThatThrownBy(() -> restore(old, backup, true)).hasMessageContaining("already part of");
    assertThatThrownBy(() ->
            restore(target, new Backup(backup.createdAt(), "", otherKey, backup.state()), true))
        .hasMessageContaining("its key does not decrypt its secrets");
    try (ServerSocket occupied = new ServerSocket()) {
      occupied.bind(new InetSocketAddress(target.listen.host(), target.listen.port()));
      assertThatThrownBy(() -> restore(target, backup, true)).hasMessageContaining("listen tcp");
    }

    assertThat(files.resolve("target")).isEmptyDirectory();
    assertThat(old.info().leader()).isTrue();
  }

  @Test
  void addressOfAnotherHostIsRejectedUnlessTheListenAddressIsSpecified() throws IOException {
    TestNode old = node("old");
    old.init();
    Backup backup = await(old.daemon.backup());
    TestNode target = node("target");
    InitRequest advertised = InitRequest.defaults().withAdvertiseAddress("203.0.113.9");
    InitRequest dataPath = addressesOf(target).withDataPathAddress("203.0.113.9");

    for (InitRequest mistyped : List.of(advertised, dataPath)) {
      assertThatThrownBy(() -> restore(target, backup, mistyped))
          .hasMessageContaining("this host does not have the address 203.0.113.9");
    }

    assertThat(files.resolve("target")).isEmptyDirectory();
    restore(target, backup, dataPath.withListenAddress(target.listen.toString()));
  }

  private TestNode node(String name) throws IOException {
    TestNode node = TestNode.start(vertx, files.resolve(name));
    nodes.add(node);
    return node;
  }

  private TestNode restart(TestNode node) throws IOException {
    TestNode restarted = node.restart();
    nodes.add(restarted);
    return restarted;
  }

  private static InitRequest addressesOf(TestNode node) {
    return InitRequest.defaults().withAdvertiseAddress(node.listen.toString());
  }

  private static void restore(TestNode node, Backup backup, boolean force) {
    RestoreRequest request = new RestoreRequest(addressesOf(node), Duration.ofHours(1), force);
    await(node.daemon.restore(backup, request));
  }

  private static void restore(TestNode node, Backup backup, InitRequest addresses) {
    await(node.daemon.restore(backup, new RestoreRequest(addresses, Duration.ofHours(1), true)));
  }

  private static void submit(TestNode manager, AdmissionFunction admission) {
    await(manager.daemon.cluster().submit("test", admission));
  }

  private static void reconnect(TestNode node, TestNode manager, boolean force) {
    await(
        node.daemon.reconnect(new SwarmReconnectRequest(manager.listen.toString(), force, "", "")));
  }

  private static Node nodeOf(TestNode manager, TestNode node) {
    return manager.daemon.cluster().store().state().node(node.id()).orElseThrow();
  }

  private static String digest(TestNode manager) {
    return StoreCodec.digest(manager.daemon.cluster().store().state());
  }

  private static ConditionFactory eventually() {
    return Awaitility.await().atMost(Duration.ofSeconds(90)).pollInterval(Duration.ofMillis(20));
  }
}

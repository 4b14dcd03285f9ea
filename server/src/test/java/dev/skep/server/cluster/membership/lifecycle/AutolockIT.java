package dev.skep.server.cluster.membership.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.skep.admission.node.AutolockAdmission;
import dev.skep.admission.node.NodeAdmission;
import dev.skep.admission.node.NodeUpdate;
import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Node.Role;
import dev.skep.api.value.SealedValue;
import dev.skep.api.value.UnlockKey;
import dev.skep.server.DiskScan;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.cluster.membership.LifecycleException;
import dev.skep.server.cluster.membership.LifecycleException.Reason;
import dev.skep.server.cluster.membership.MemberFiles;
import dev.skep.server.cluster.membership.NodeInfo.State;
import dev.skep.server.cluster.membership.manager.ForceNewCluster;
import dev.skep.server.cluster.pki.Pem;
import dev.skep.server.cluster.store.AdmissionFunction;
import dev.skep.server.cluster.store.ClusterAccess;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests autolock with real stores and real TLS over loopback. All nodes run in one process. */
class AutolockIT {
  private static final SecureRandom RANDOM = new SecureRandom();
  private static final String SECRET = "the password of the database";

  private final Vertx vertx = Vertx.vertx();
  private final Map<String, TestNode> nodes = new HashMap<>();
  private final Path files;

  AutolockIT(@TempDir Path files) {
    this.files = files;
  }

  @AfterEach
  void close() {
    nodes.values().forEach(TestNode::close);
    TestNode.await(vertx.close().toCompletionStage());
  }

  @Test
  void lockedManagerRevealsNoKeysAndAcceptsOnlyItsUnlockKey() throws IOException {
    UnlockKey key = initWithAutolock("a");
    Id id = node("a").id();
    TestNode.await(node("a").daemon.cluster().stage("test", Bytes.utf8(SECRET)));
    DiskScan scan = secretsOf("a", key);

    TestNode locked = restart("a");
    assertThat(locked.info().state()).isEqualTo(State.LOCKED);
    assertThat(scan.findIn(files)).isEmpty();
    assertRejected(() -> locked.daemon.cluster(), Reason.LOCKED);
    assertRejected(locked::init, Reason.ALREADY_MEMBER);
    assertRejected(() -> TestNode.await(locked.daemon.leave(false)), Reason.LEAVE_REJECTED);
    InitRequest forced = InitRequest.defaults().withForceNewCluster(true);
    assertRejected(() -> TestNode.await(locked.daemon.init(forced)), Reason.LOCKED);
    assertRejected(() -> unlock("a", UnlockKey.generate(RANDOM)), Reason.WRONG_UNLOCK_KEY);

    unlock("a", key);
    awaitManager("a");
    assertThat(node("a").id()).isEqualTo(id);
    assertRejected(() -> unlock("a", key), Reason.NOT_LOCKED);

    restart("a");
    assertThat(scan.findIn(files)).as("after it was unlocked once").isEmpty();
    assertGuessingIsLimited("a", key);
    TestNode.await(node("a").daemon.leave(true));
    assertThat(node("a").info().state()).isEqualTo(State.INACTIVE);
    assertThat(files.resolve("a")).isEmptyDirectory();
  }

  @Test
  void forcedClusterIsCompletedWhenTheManagerIsUnlocked() throws IOException {
    UnlockKey key = initWithAutolock("a");
    Id id = node("a").id();
    node("a").close();
    ForceNewCluster.begin(new MemberFiles(files.resolve("a")), id);

    assertThat(restart("a").info().state()).isEqualTo(State.LOCKED);
    unlock("a", key);
    awaitManager("a");

    assertThat(node("a").daemon.cluster().store().state().cluster().map(Cluster::recovery))
        .isPresent();
  }

  private void assertGuessingIsLimited(String name, UnlockKey key) throws IOException {
    Path keyFile = files.resolve(name).resolve("member/cluster.key");
    String before = Files.readString(keyFile);
    eventually()
        .untilAsserted(() ->
            assertRejected(() -> unlock(name, UnlockKey.generate(RANDOM)), Reason.RATE_LIMITED));
    assertRejected(() -> unlock(name, key), Reason.RATE_LIMITED);
    assertThat(node(name).info().state()).isEqualTo(State.LOCKED);
    assertThat(keyFile).hasContent(before);
  }

  @Test
  void managerThatWasDownCatchesUpWithEachChange() throws IOException {
    start("a").init();
    start("b").join(node("a"), Role.MANAGER);
    start("c").join(node("a"), Role.MANAGER);
    UnlockKey first = UnlockKey.generate(RANDOM);
    UnlockKey second = UnlockKey.generate(RANDOM);

    node("c").close();
    setKey("b", first);
    awaitEncryptedWith("a", first);
    assertThat(restart("c").info().state()).isNotEqualTo(State.LOCKED);
    awaitEncryptedWith("c", first);

    restart("c");
    setKey("a", second);
    assertRejected(() -> unlock("c", second), Reason.WRONG_UNLOCK_KEY);
    unlock("c", first);
    awaitEncryptedWith("c", second);

    restart("c");
    submit("a", AutolockAdmission::disable);
    unlock("c", second);
    eventually().until(() -> new MemberFiles(files.resolve("c")).lockedManager().isEmpty());
    restart("c");
    awaitManager("c");
  }

  @Test
  void keysStayEncryptedWhileAnUnlockedManagerWaitsForItsQuorum() throws IOException {
    start("a").init();
    start("b").join(node("a"), Role.MANAGER);
    UnlockKey key = UnlockKey.generate(RANDOM);
    setKey("a", key);
    awaitEncryptedWith("b", key);
    List<Path> keyFiles =
        List.of(files.resolve("a/member/cluster.key"), files.resolve("b/member/cluster.key"));
    String before = Files.readString(keyFiles.getFirst()) + Files.readString(keyFiles.getLast());
    restart("a");
    restart("b");

    unlock("a", key);
    assertThat(node("a").info().state()).isEqualTo(State.LOADING);
    unlock("b", key);
    awaitManager("a");
    awaitManager("b");

    // Replaying the Raft log passes through states without autolock. Any write changes the nonce.
    assertThat(Files.readString(keyFiles.getFirst()) + Files.readString(keyFiles.getLast()))
        .isEqualTo(before);
  }

  @Test
  void onlyManagersAreLocked() throws IOException {
    UnlockKey key = initWithAutolock("a");
    start("b").join(node("a"), Role.MANAGER);
    start("c").join(node("a"), Role.WORKER);
    assertThat(restart("c").info().state()).isEqualTo(State.ACTIVE);
    assertRejected(() -> unlock("c", key), Reason.NOT_MANAGER);

    changeRole("c", Role.MANAGER);
    awaitManager("c");
    for (String name : List.of("b", "c")) {
      DiskScan scan = secretsOf(name, key);
      assertThat(restart(name).info().state()).isEqualTo(State.LOCKED);
      assertThat(scan.findIn(files.resolve(name))).isEmpty();
      unlock(name, key);
      awaitManager(name);
    }

    eventually().ignoreExceptions().until(() -> changeRole("c", Role.WORKER));
    eventually().until(() -> Files.notExists(files.resolve("c/member/cluster.key")));
    assertThat(restart("c").info().state()).isEqualTo(State.ACTIVE);
  }

  @Test
  void workerDeletesKeysThatAnInterruptedDemotionLeftBehind() throws IOException {
    start("a").init();
    start("b").join(node("a"), Role.WORKER);
    node("b").close();
    Path member = files.resolve("b/member");
    Files.copy(files.resolve("a/member/cluster.key"), member.resolve("cluster.key"));
    Files.createDirectory(member.resolve("store"));

    restart("b");

    assertThat(member.resolve("cluster.key")).doesNotExist();
    assertThat(member.resolve("store")).doesNotExist();
  }

  /** Returns a scan for all keys and secrets that a running manager has. */
  private DiskScan secretsOf(String name, UnlockKey key) throws IOException {
    MemberFiles unlocked = new MemberFiles(files.resolve(name));
    assertThat(unlocked.unlock(key)).isTrue();
    ClusterAccess access = node(name).daemon.cluster();
    Cluster.Trust trust = access.store().state().cluster().orElseThrow().trust();
    return new DiskScan()
        .secret("secret", SECRET)
        .secret("unlock key", key.secret().toArray())
        .secret("unlock key text", key.text())
        .secret("cluster key", unlocked.clusterKey().secret().toArray())
        .secret("node key", unlocked.credentials().key())
        .secret("CA key", Pem.privateKey(access.decryptString(trust.caKey())))
        .secret("worker token", access.decryptString(trust.workerSecret()))
        .secret("manager token", access.decryptString(trust.managerSecret()));
  }

  private UnlockKey initWithAutolock(String name) throws IOException {
    TestNode node = start(name);
    TestNode.await(
        node.daemon.init(
            InitRequest.defaults()
                .withAdvertiseAddress(node.listen.toString())
                .withAutolock(true)));
    ClusterAccess access = node.daemon.cluster();
    return UnlockKey.parse(
        access.decryptString(
            access.store().state().cluster().map(Cluster::unlockKey).orElseThrow()));
  }

  private void setKey(String via, UnlockKey key) {
    SealedValue encrypted = node(via).daemon.cluster().encrypt(key.text());
    submit(via, (state, request) -> AutolockAdmission.setKey(state, request, encrypted));
  }

  private boolean changeRole(String name, Role role) {
    String id = node(name).id().toString();
    submit(
        "a", (state, request) -> NodeAdmission.update(state, request, id, NodeUpdate.role(role)));
    return true;
  }

  private void submit(String via, AdmissionFunction admission) {
    TestNode.await(node(via).daemon.cluster().submit("test", admission));
  }

  private void unlock(String name, UnlockKey key) {
    TestNode.await(node(name).daemon.unlock(key));
  }

  private void awaitManager(String name) {
    eventually().until(() -> node(name).info().controlAvailable());
  }

  private void awaitEncryptedWith(String name, UnlockKey key) {
    eventually().until(() -> new MemberFiles(files.resolve(name)).unlock(key));
  }

  private static void assertRejected(Runnable request, Reason reason) {
    assertThatThrownBy(request::run)
        .isInstanceOfSatisfying(
            LifecycleException.class, e -> assertThat(e.reason()).isEqualTo(reason));
  }

  private TestNode start(String name) throws IOException {
    nodes.put(name, TestNode.start(vertx, files.resolve(name)));
    return node(name);
  }

  private TestNode restart(String name) throws IOException {
    nodes.put(name, node(name).restart());
    return node(name);
  }

  private TestNode node(String name) {
    return Objects.requireNonNull(nodes.get(name));
  }

  private static ConditionFactory eventually() {
    return await().atMost(Duration.ofSeconds(90)).pollInterval(Duration.ofMillis(20));
  }
}

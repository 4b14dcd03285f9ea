package dev.skep.server.cluster.membership.lifecycle;

import static dev.skep.server.cluster.membership.lifecycle.TestNode.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.Bytes;
import dev.skep.api.model.Node;
import dev.skep.api.model.Node.Role;
import dev.skep.api.state.Backup;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.wire.agent.SessionMessage.ManagerAddress;
import dev.skep.api.wire.codec.StoreCodec;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.cluster.membership.RestoreRequest;
import dev.skep.server.cluster.pki.ClusterKey;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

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
  @Tag("soak")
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
    TestNode restored = first.restart();
    nodes.add(restored);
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

  private TestNode node(String name) throws IOException {
    TestNode node = TestNode.start(vertx, files.resolve(name));
    nodes.add(node);
    return node;
  }

  private static void restore(TestNode node, Backup backup, boolean force) {
    InitRequest addresses = InitRequest.defaults().withAdvertiseAddress(node.listen.toString());
    await(node.daemon.restore(backup, new RestoreRequest(addresses, Duration.ofHours(1), force)));
  }

  private static void reconnect(TestNode node, TestNode manager, boolean force) {
    await(node.daemon.reconnect(manager.listen.toString(), force));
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

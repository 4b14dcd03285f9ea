package dev.skep.server.cluster.membership.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.Id;
import dev.skep.api.model.Node.Role;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.Backup;
import dev.skep.api.state.Samples;
import dev.skep.api.wire.rest.ImageSpaceView;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.cluster.membership.NodeInfo;
import dev.skep.server.cluster.membership.RestoreRequest;
import dev.skep.server.cluster.tunnel.UnreachableException;
import dev.skep.server.leader.image.FileLayerStore;
import dev.skep.server.leader.image.ImageConnector;
import dev.skep.server.leader.image.ImageNode;
import dev.skep.server.leader.image.LayerStore;
import dev.skep.server.leader.image.TestImage;
import dev.skep.server.leader.image.TestLayers;
import dev.skep.server.ops.status.LostImageChecker;
import dev.skep.store.atomix.transport.RejectionLogger;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what happens to pushed images when nodes leave, and when a cluster is restored. */
class StoredImagesIT {
  private static final TestImage IMAGE = TestImage.of("web", TestImage.layer(1, 100));
  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  private final Vertx vertx = Vertx.vertx();
  private final Map<TestNode, FileLayerStore> stores = new ConcurrentHashMap<>();
  private final Path files;

  /** Queries of the stores wait for this. */
  private final CompletableFuture<Boolean> connected = new CompletableFuture<>();

  StoredImagesIT(@TempDir Path files) {
    this.files = files;
  }

  @AfterEach
  void close() {
    connected.complete(true);
    stores.keySet().forEach(TestNode::close);
    vertx.close().await();
  }

  /** Starts a node whose store has room only if it is to hold the image. */
  private TestNode node(String name, boolean holder) throws IOException {
    TestNode node =
        TestNode.start(vertx, RejectionLogger.create(), files.resolve(name), this::storeOf);
    long room = holder ? 1L << 40 : 0;
    FileLayerStore store =
        new FileLayerStore(
            files.resolve(name + "-images"),
            () -> new ImageSpaceView(room, room),
            node.daemon::isLeaving,
            System::nanoTime,
            Runnable::run);
    if (holder) {
      IMAGE.storeIn(store, LayerStore.Client.CLUSTER);
    }
    stores.put(node, store);
    return node;
  }

  private ImageNode storeOf(Id node) {
    connected.join();
    return stores.entrySet().stream()
        .filter(entry -> entry.getKey().info().node().equals(Optional.of(node)))
        .map(entry -> TestLayers.node(entry.getValue()))
        .findFirst()
        .orElseThrow(() -> new UnreachableException("the node has left"));
  }

  private static void deploy(TestNode manager) {
    ServiceSpec spec = Samples.spec("web", 0);
    ServiceSpec pushed =
        spec.withTask(spec.task().withContainer(spec.task().container().withImage(IMAGE.name())));
    TestNode.await(
        manager
            .daemon
            .cluster()
            .submit(
                "test",
                (_, request) -> {
                  TransactionBuilder tx = new TransactionBuilder(request, "create");
                  Samples.create(pushed).forEach(tx::mutate);
                  return tx.build();
                }));
  }

  @Test
  void oneOfTwoHoldersThatLeaveTogetherIsRejected() throws IOException {
    TestNode manager = node("manager", false);
    manager.init();
    List<TestNode> holders = List.of(node("first", true), node("second", true));
    holders.forEach(holder -> holder.join(manager, Role.WORKER));
    deploy(manager);

    List<CompletionStage<String>> results =
        holders.stream()
            .map(holder ->
                holder.daemon.leave(false).handle((_, failure) -> String.valueOf(failure)))
            .toList();
    await().atMost(TIMEOUT).until(() -> holders.stream().allMatch(it -> it.daemon.isLeaving()));
    connected.complete(true);

    assertThat(results.stream().map(TestNode::await).toList())
        .anySatisfy(
            error -> assertThat(error).contains(IMAGE.reference().displayName(), "--force"));
    List<TestNode> remaining = holders.stream().filter(it -> it.info().node().isPresent()).toList();
    assertThat(remaining).isNotEmpty().noneMatch(it -> it.daemon.isLeaving());

    TestNode last = remaining.getLast();
    remaining
        .subList(0, remaining.size() - 1)
        .forEach(it -> TestNode.await(it.daemon.leave(false)));
    assertThatThrownBy(() -> TestNode.await(last.daemon.leave(false)))
        .hasMessageContaining("no other reachable node stores image");
    TestNode.await(last.daemon.leave(true));
    assertThat(last.info().state()).isEqualTo(NodeInfo.State.INACTIVE);
  }

  @Test
  void serviceReportsItsLostImageAfterARestoreOnAnEmptyHost() throws IOException {
    connected.complete(true);
    TestNode old = node("old", true);
    old.init();
    deploy(old);
    Backup backup = TestNode.await(old.daemon.backup());
    stores.remove(old);
    old.close();

    TestNode restored = node("restored", false);
    InitRequest addresses = InitRequest.defaults().withAdvertiseAddress(restored.listen.toString());
    TestNode.await(
        restored.daemon.restore(backup, new RestoreRequest(addresses, Duration.ofHours(1), true)));

    ImageConnector connector =
        new ImageConnector(
            this::storeOf,
            _ -> {
              throw new UnreachableException("test nodes have no engine");
            },
            Optional.empty());
    LostImageChecker checker = new LostImageChecker(connector, InstantSource.system());
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(
                    TestNode.await(checker.check(restored.daemon.cluster().store().state()))
                        .problems())
                .singleElement()
                .satisfies(problem ->
                    assertThat(problem.health().message())
                        .contains("no reachable node has image", "'skep image push web'")));
  }
}

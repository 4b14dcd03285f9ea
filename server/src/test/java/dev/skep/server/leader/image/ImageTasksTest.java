package dev.skep.server.leader.image;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.agent.runtime.ImageArchiveStore;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PushedImage;
import dev.skep.api.wire.rest.ImageSpaceView;
import dev.skep.api.wire.rest.LayerQuery;
import dev.skep.server.cluster.data.InMemoryDataConnections;
import dev.skep.server.leader.runtime.TestLeader;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests when images are copied. The nodes of these tests already have the image. */
class ImageTasksTest {
  private static final PushedImage IMAGE = new PushedImage("web", "amd64", "a".repeat(64));

  @AutoClose private final TestLeader leader = new TestLeader();
  private final List<Id> queried = new CopyOnWriteArrayList<>();
  private final Semaphore responses = new Semaphore(0);

  private ImageArchiveStore connect(Id node) {
    queried.add(node);
    try {
      responses.acquire();
    } catch (InterruptedException e) {
      throw new ImageTransferException("interrupted");
    }
    return new ImageArchiveStore() {
      @Override
      public Optional<List<String>> layers(String image) {
        return Optional.of(List.of());
      }

      @Override
      public List<String> list() {
        throw new AssertionError();
      }

      @Override
      public Optional<ImageSpaceView> space() {
        throw new AssertionError();
      }

      @Override
      public void load(InputStream archive) {
        throw new AssertionError();
      }

      @Override
      public void close() {}
    };
  }

  private static ImageConnector connector(Function<Id, ImageArchiveStore> engines) {
    return new ImageConnector(
        _ -> {
          throw new AssertionError();
        },
        engines,
        Optional.empty());
  }

  private void awaitActive(int count) {
    await().atMost(Duration.ofMinutes(1)).until(() -> leader.metric("active") == count);
  }

  @Test
  void transfersAreLimitedForEachNodeAndInTotal() {
    ImageTransferTask task = new ImageTransferTask(connector(this::connect), () -> {});
    leader.run(task);
    List<String> results = new CopyOnWriteArrayList<>();
    for (int i = 0; i < 4 * ImageTransferTask.MAX_TRANSFERS; i++) {
      task.provide(Samples.node("n" + i / 2), IMAGE, "shop", results::add);
    }

    responses.release(100);
    awaitActive(0);

    assertThat(queried).hasSize(ImageTransferTask.MAX_TRANSFERS).doesNotHaveDuplicates();
    assertThat(results).hasSize(ImageTransferTask.MAX_TRANSFERS).containsOnly("");
  }

  @Test
  void oneStackCannotTakeAllTransfersOfTheLeaderOrOfANode() {
    ImageTransferTask task = new ImageTransferTask(connector(this::connect), () -> {});
    for (int i = 0; i < ImageTransferTask.MAX_TRANSFERS; i++) {
      assertThat(task.provide(Samples.node("n" + i), IMAGE, "big", _ -> {})).isEmpty();
    }
    Node node = Samples.node("n0");

    assertThat(task.provide(Samples.node("next"), IMAGE, "big", _ -> {})).containsExactly("big");
    assertThat(task.provide(node, image("b"), "big", _ -> {})).containsExactly("big");
    assertThat(task.provide(node, image("c"), "shop", _ -> {})).isEmpty();
    assertThat(task.provide(node, image("d"), "blog", _ -> {})).containsOnly("big", "shop");
    assertThat(task.provide(node, IMAGE, "big", _ -> {})).isEmpty();
    assertThat(task.keys(ClusterState.EMPTY)).hasSize(ImageTransferTask.MAX_TRANSFERS + 1);

    responses.release(100);
    leader.run(task);
    await().atMost(Duration.ofMinutes(1)).until(() -> task.keys(ClusterState.EMPTY).isEmpty());
    assertThat(task.provide(Samples.node("next"), IMAGE, "big", _ -> {})).isEmpty();
  }

  private static PushedImage image(String digit) {
    return new PushedImage("web", "amd64", digit.repeat(64));
  }

  @Test
  void transferThatAnElectionInterruptsReportsNothingAndCanBeRequestedAgain() throws Exception {
    ImageTransferTask task = new ImageTransferTask(connector(this::connect), () -> {});
    leader.run(task);
    CompletableFuture<String> result = new CompletableFuture<>();
    task.provide(Samples.node("n"), IMAGE, "shop", result::complete);
    await().atMost(Duration.ofMinutes(1)).until(() -> !queried.isEmpty());

    leader.depose();
    awaitActive(0);
    assertThat(result).isNotDone();

    leader.elect();
    responses.release();
    task.provide(Samples.node("n"), IMAGE, "shop", result::complete);
    assertThat(result.get(1, TimeUnit.MINUTES)).isEmpty();
  }

  @Test
  void unexpectedExceptionIsReportedToTheNode() throws Exception {
    ImageTransferTask task =
        new ImageTransferTask(
            connector(_ -> {
              throw new IllegalStateException("injected");
            }),
            () -> {});
    leader.run(task);
    CompletableFuture<String> result = new CompletableFuture<>();

    task.provide(Samples.node("n"), IMAGE, "shop", result::complete);

    assertThat(result.get(1, TimeUnit.MINUTES)).startsWith("internal error");
    awaitActive(0);
    assertThat(leader.metric("failures")).isOne();
  }

  @Test
  void copyIsReplacedWhenANodeLeaves(@TempDir Path directory) throws Exception {
    TestNodes nodes = new TestNodes(directory, 3, 0);
    TestImage image = TestImage.of("web", TestImage.layer(1, 100));
    nodes.push(image, TestNodes.ANN);
    leader.commit(nodes.puts().toArray(Mutation[]::new));
    leader.commit(Samples.create(Samples.spec("pulled", 1)));
    leader.run(new ImageReplicationTask(nodes.connector(), InstantSource.system()));
    assertThat(leader.metric("active")).isZero();

    ServiceSpec spec = Samples.spec("web", 1);
    leader.commit(
        Samples.create(
            spec.withTask(
                spec.task().withContainer(spec.task().container().withImage(image.name())))));
    await().atMost(Duration.ofMinutes(1)).until(() -> leader.metric("step_duration_seconds") > 0);
    leader.commit(new Mutation.Delete(Kind.NODE, nodes.host(0).node.id()));

    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> !nodes.host(2).store.query(LayerQuery.ALL).images().isEmpty());
  }

  /** Starts the task for a service's image, which the first two nodes store. */
  private ImageReplicationTask replicate(TestNodes nodes) throws InterruptedException {
    TestImage image = TestImage.of("web", TestImage.layer(1, 100));
    nodes.push(image, TestNodes.ANN);
    leader.commit(nodes.puts().toArray(Mutation[]::new));
    ServiceSpec spec = Samples.spec("web", 1);
    leader.commit(
        Samples.create(
            spec.withTask(
                spec.task().withContainer(spec.task().container().withImage(image.name())))));
    ImageReplicationTask task = new ImageReplicationTask(nodes.connector(), InstantSource.system());
    leader.run(task);
    await().atMost(Duration.ofMinutes(1)).until(() -> leader.metric("step_duration_seconds") > 0);
    return task;
  }

  private void changeNode(TestNodes.Host host, UnaryOperator<Node> change) {
    leader.commit(
        new Mutation.Put(
            change.apply(leader.access().store().state().node(host.node.id()).orElseThrow())));
  }

  private static void awaitUnderReplicated(ImageReplicationTask task, Double... values) {
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() ->
            assertThat(
                    task.metrics().stream()
                        .map(gauge -> gauge.getDataPoints().getFirst().getValue()))
                .containsExactly(values));
  }

  @Test
  void damagedCopyIsReplacedSoonAfterALoadRevealsIt(@TempDir Path directory) throws Exception {
    TestNodes nodes = new TestNodes(directory, 2, 1).withDataConnections();
    ImageReplicationTask task = replicate(nodes);
    byte[] layer = TestImage.layer(1, 100);
    nodes.host(1).corrupt(layer);

    new ImageLoader(nodes.connector(), task::requestCheck)
        .load(nodes.state(), nodes.host(2).node, TestImage.of("web", layer).reference());

    awaitUnderReplicated(task, 0.0);
    assertThat(nodes.host(1).fileOf(layer)).hasBinaryContent(layer);
  }

  @Test
  void copiesFollowDemotionsAndPromotions(@TempDir Path directory) throws Exception {
    TestNodes nodes = new TestNodes(directory, 3, 1);
    ImageReplicationTask task = replicate(nodes);

    changeNode(nodes.host(0), node -> node.withRole(Node.Role.WORKER).withManager(null));
    awaitUnderReplicated(task, 0.0);
    assertThat(nodes.host(2).files("refs")).hasSize(1);
    assertThat(nodes.host(3).files("refs")).isEmpty();

    changeNode(nodes.host(0), node -> node.withStatus(node.status().withState(Node.State.DOWN)));
    changeNode(nodes.host(1), node -> node.withRole(Node.Role.WORKER).withManager(null));
    changeNode(
        nodes.host(3),
        node -> node.withRole(Node.Role.MANAGER).withManager(nodes.host(1).node.manager()));
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> !nodes.host(3).store.query(LayerQuery.ALL).images().isEmpty());
  }

  @Test
  void imageWhoseCopyCannotBeReplacedIsCountedUntilTheNextTerm(@TempDir Path directory)
      throws Exception {
    TestNodes nodes = new TestNodes(directory, 3, 0);
    ImageReplicationTask task = replicate(nodes);
    nodes.host(2).capacity = 0;

    leader.commit(new Mutation.Delete(Kind.NODE, nodes.host(0).node.id()));
    awaitUnderReplicated(task, 1.0);

    leader.depose();
    awaitActive(0);
    leader.elect();
    awaitUnderReplicated(task);
  }

  @Test
  void collectionStartsWithAPushThatNoServiceUses(@TempDir Path directory) throws Exception {
    FileLayerStore store = new TestNodes(directory, 1, 0).host(0).open();
    ImageConnector local =
        new ImageConnector(
            _ -> TestLayers.node(store),
            this::connect,
            Optional.of(TestLayers.local(store, true, new InMemoryDataConnections())));
    leader.run(new ImageReplicationTask(local, InstantSource.system()));
    assertThat(leader.metric("active")).isZero();

    store.query(TestNodes.ANN.keep(List.of()));

    awaitActive(1);
  }
}

package dev.skep.server.leader.image;

import static dev.skep.server.leader.image.ImageArchiveFilterTest.IMAGE;
import static dev.skep.server.leader.image.ImageArchiveFilterTest.LAYER;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.agent.runtime.ImageArchiveStore;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.task.ConfigErrorClassifier;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.api.value.PushedImage;
import dev.skep.api.wire.rest.ImageSpaceView;
import dev.skep.server.leader.image.ClusterImages.Upload;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests where pushed images go if disks are small. */
class ImageSpaceTest {
  private static final long SIZE = LAYER.length;
  private static final Upload DEPLOYER = new Upload(SIZE, false);

  private final List<Node> nodes =
      Stream.of("a", "b", "c").map(Samples::node).sorted(Comparator.comparing(Node::id)).toList();
  private final List<Store> stores = List.of(new Store(), new Store(), new Store());

  private static final class Store implements ImageArchiveStore {
    final Map<PushedImage, Long> images = new ConcurrentHashMap<>();
    volatile ImageSpaceView space = new ImageSpaceView(100 * SIZE, 100 * SIZE);
    volatile boolean received;

    @Override
    public boolean contains(PushedImage image) {
      return images.containsKey(image);
    }

    @Override
    public Map<PushedImage, Long> sizes() {
      return images;
    }

    @Override
    public Optional<ImageSpaceView> space() {
      return Optional.of(space);
    }

    @Override
    public InputStream save(PushedImage image) {
      return archive();
    }

    @Override
    public void load(InputStream archive) throws RuntimeFailure {
      received = true;
      try {
        if (!new String(archive.readAllBytes(), UTF_8).contains(IMAGE.toString())) {
          throw new RuntimeFailure.Rejected("no manifest");
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      images.put(IMAGE, SIZE);
    }

    @Override
    public void close() {}
  }

  private static InputStream archive() {
    try {
      return new ByteArrayInputStream(ImageArchiveFilterTest.archive(LAYER));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private ClusterImages cluster() {
    List<Mutation> puts = nodes.stream().<Mutation>map(Mutation.Put::new).toList();
    ClusterState state =
        ClusterState.EMPTY
            .apply(new LogEntry(Transaction.of(Samples.id("tx"), puts), Instant.EPOCH))
            .state();
    return new ClusterImages(
        state, id -> stores.get(nodes.stream().map(Node::id).toList().indexOf(id)));
  }

  private String name(int node) {
    return nodes.get(node).meta().name();
  }

  @Test
  void uploadAndSpareCopySkipANodeOnWhichTheImageDoesNotFitTwice() throws Exception {
    stores.getFirst().space = new ImageSpaceView(3 * SIZE, SIZE * 3 / 2);

    assertThat(cluster().store(IMAGE, DEPLOYER, archive())).isEqualTo(name(1));
    assertThat(cluster().replicate(IMAGE)).containsExactly(name(1), name(2));
    assertThat(stores.getFirst().received).isFalse();
  }

  @Test
  void unusedImagesBlockFurtherUploadsOfDeployersOnly() throws Exception {
    stores.forEach(store -> store.space = new ImageSpaceView(20 * SIZE, 0));
    assertThat(cluster().find(IMAGE, DEPLOYER)).isEmpty();

    PushedImage unused = new PushedImage("unused", "amd64", "0".repeat(64));
    stores.forEach(store -> store.images.put(unused, 5 * SIZE));
    assertThatThrownBy(() -> cluster().find(IMAGE, DEPLOYER))
        .hasMessageContainingAll("no space left", "skep describe node", "expire");
    // The client's size is not trusted.
    assertThatThrownBy(() -> cluster().store(IMAGE, new Upload(0, false), archive()))
        .hasMessageContaining("no space left");
    assertThat(stores).noneMatch(store -> store.contains(IMAGE));

    assertThat(cluster().store(IMAGE, new Upload(SIZE, true), archive())).isEqualTo(name(0));
    assertThat(cluster().replicate(IMAGE)).containsExactly(name(0));
  }

  @Test
  void imageHasOnlyOneHolderUntilAnotherNodeHasSpace() throws Exception {
    assertThat(cluster().findOnlyHolder(IMAGE)).isEmpty();
    stores.get(2).images.put(IMAGE, SIZE);
    stores.forEach(store -> store.space = new ImageSpaceView(SIZE, 0));
    cluster().replicate(IMAGE);
    assertThat(cluster().findOnlyHolder(IMAGE)).contains(name(2));

    stores.get(1).space = new ImageSpaceView(100 * SIZE, 100 * SIZE);
    cluster().replicate(IMAGE);
    assertThat(cluster().findOnlyHolder(IMAGE)).isEmpty();
  }

  @Test
  void imageThatATaskWaitsForMayUseAllButTheMargin() throws Exception {
    stores.get(0).images.put(IMAGE, SIZE);
    stores.get(1).space = new ImageSpaceView(2 * SIZE, 0);
    stores.get(2).space = new ImageSpaceView(SIZE / 2, 0);

    cluster().copyTo(nodes.get(1), IMAGE);
    assertThatThrownBy(() -> cluster().copyTo(nodes.get(2), IMAGE))
        .matches(e -> ConfigErrorClassifier.isOutOfSpace(String.valueOf(e.getMessage())))
        .hasMessageNotContaining("skep image push");
    assertThat(stores)
        .extracting(store -> store.contains(IMAGE))
        .containsExactly(true, true, false);
  }

  @Test
  void concurrentLoadsCannotClaimTheSameSpace() throws Exception {
    try (LoadBudget second = new LoadBudget(Samples.id("shared"), () -> 100);
        LoadBudget elsewhere = new LoadBudget(Samples.id("other"), () -> 100)) {
      try (LoadBudget first = new LoadBudget(Samples.id("shared"), () -> 100)) {
        first.reserve(60);
        elsewhere.require(60);
        assertThatThrownBy(() -> second.reserve(60))
            .isInstanceOf(LoadBudget.NoSpaceException.class);
      }
      second.reserve(60);
    }
  }
}

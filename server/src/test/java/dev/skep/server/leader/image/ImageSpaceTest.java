package dev.skep.server.leader.image;

import static dev.skep.server.leader.image.TestImage.digest;
import static dev.skep.server.leader.image.TestImage.gzip;
import static dev.skep.server.leader.image.TestImage.layer;
import static dev.skep.server.leader.image.TestNodes.ADMIN;
import static dev.skep.server.leader.image.TestNodes.ANN;
import static dev.skep.server.leader.image.TestNodes.BOB;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.state.Samples;
import dev.skep.api.wire.rest.ImageCheckRequest;
import java.io.ByteArrayInputStream;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests where pushed images go if disks are small. */
class ImageSpaceTest {
  private static final int SIZE = 10_000;
  private static final TestImage IMAGE = image(0);

  private final TestNodes nodes;

  ImageSpaceTest(@TempDir Path directory) {
    nodes = new TestNodes(directory, 3, 0);
  }

  private static TestImage image(int seed) {
    return TestImage.of("web", layer(seed, SIZE));
  }

  /** Pushes images until that fails, and returns their number. */
  private int fill(LayerStore.Client client, int firstSeed) throws InterruptedException {
    for (int count = 0; ; count++) {
      try {
        nodes.push(image(firstSeed + count), client);
      } catch (ImageTransferException e) {
        assertThat(e).hasMessageContainingAll("no space left", "skep image ls");
        return count;
      }
    }
  }

  @Test
  void uploadAndCopySkipANodeOnWhichTheImageDoesNotFit() throws Exception {
    nodes.host(0).capacity = SIZE / 2;

    assertThat(nodes.push(IMAGE, ANN).nodes()).isEqualTo(nodes.names(1, 2));
    assertThat(nodes.host(0).files("blobs")).isEmpty();
  }

  @Test
  void pushFailsButKeepsItsLayersIfOnlyOneNodeHasSpace() throws Exception {
    nodes.host(0).capacity = SIZE / 2;
    nodes.host(1).capacity = SIZE / 2;
    assertThatThrownBy(() ->
            nodes
                .cluster()
                .check(new ImageCheckRequest("amd64", IMAGE.layers(), 10L * SIZE), ADMIN))
        .hasMessageContaining("no space left");
    // The client's size is not trusted.
    assertThatThrownBy(() -> nodes.push(IMAGE, ADMIN))
        .hasMessageContainingAll("on 2 nodes", "no space left", nodes.host(1).name());

    nodes.host(1).capacity = 2 * SIZE;

    assertThat(nodes.check(IMAGE, ADMIN)).isEmpty();
    assertThat(nodes.push(IMAGE, ADMIN).nodes()).isEqualTo(nodes.names(1, 2));
  }

  @Test
  void oneDeployerLeavesSpaceForAnother() throws Exception {
    nodes.host(2).markDown();
    nodes.hosts.forEach(host -> host.capacity = 9 * SIZE);

    assertThat(fill(ANN, 0)).isEqualTo(4);
    assertThat(fill(BOB, 100)).isEqualTo(2);
  }

  @Test
  void nearlyFullDiskStillReceivesADeployersNextRelease() throws Exception {
    nodes.host(2).markDown();
    nodes.hosts.forEach(host -> {
      host.capacity = 8 * SIZE;
      host.sparePercent = 0;
    });

    assertThat(fill(ANN, 0)).isOne();
    assertThat(nodes.push(image(100), ADMIN).nodes()).hasSize(2);
    nodes.nanos.addAndGet(FileLayerStore.LEASE.toNanos());
    assertThat(fill(ANN, 200)).isOne();
  }

  @Test
  void decompressionBombIsRejected() {
    nodes.hosts.forEach(host -> host.capacity = 10 * SIZE);
    byte[] bomb = new byte[1 << 20];

    assertThatThrownBy(() ->
            nodes.cluster().upload(digest(bomb), 0, ANN, new ByteArrayInputStream(gzip(bomb))))
        .hasMessageContaining("after decompression");
  }

  @Test
  void imageHasOnlyOneHolderUntilAnotherNodeHasSpace() throws Exception {
    assertThat(nodes.cluster().findOnlyHolder(IMAGE.reference())).isEmpty();
    IMAGE.storeIn(nodes.host(2).store, ANN);
    nodes.hosts.forEach(host -> host.capacity = SIZE / 2);
    nodes.repair(IMAGE);
    assertThat(nodes.cluster().findOnlyHolder(IMAGE.reference())).contains(nodes.host(2).name());

    nodes.host(1).capacity = 100 * SIZE;
    nodes.repair(IMAGE);
    assertThat(nodes.cluster().findOnlyHolder(IMAGE.reference())).isEmpty();
  }

  @Test
  void concurrentLoadsCannotClaimTheSameSpace() throws Exception {
    try (LoadBudget second = new LoadBudget(Samples.id("shared"), () -> 100);
        LoadBudget elsewhere = new LoadBudget(Samples.id("other"), () -> 100)) {
      try (LoadBudget first = new LoadBudget(Samples.id("shared"), () -> 100)) {
        first.reserve(60);
        elsewhere.reserve(60);
        assertThatThrownBy(() -> second.reserve(60))
            .isInstanceOf(LoadBudget.NoSpaceException.class);
      }
      second.reserve(60);
    }
  }
}

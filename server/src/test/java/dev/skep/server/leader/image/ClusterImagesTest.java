package dev.skep.server.leader.image;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.runtime.ImageArchiveStore;
import dev.skep.api.model.DiskPressure;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.api.value.PushedImage;
import java.io.InputStream;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ClusterImagesTest {
  private static final PushedImage IMAGE = new PushedImage("web", "amd64", "a".repeat(64));

  /** The images of a node, which must not send or receive a copy. */
  private record Images(boolean present) implements ImageArchiveStore {
    @Override
    public boolean contains(PushedImage image) {
      return present;
    }

    @Override
    public InputStream save(PushedImage image) {
      throw new AssertionError("unexpected copy");
    }

    @Override
    public void load(InputStream archive) {
      throw new AssertionError("unexpected copy");
    }

    @Override
    public void close() {}
  }

  /** Returns three nodes, of which the first in the order of preference has disk pressure. */
  private static ClusterImages images(boolean firstHasImage) {
    List<Node> nodes =
        Stream.of("a", "b", "c").map(Samples::node).sorted(Comparator.comparing(Node::id)).toList();
    Node first = nodes.getFirst();
    DiskPressure pressure = new DiskPressure(DiskPressure.Content.IMAGES, false, 90);
    List<Mutation> puts =
        List.of(
            new Mutation.Put(first.withDescription(first.description().withDiskPressure(pressure))),
            new Mutation.Put(nodes.get(1)),
            new Mutation.Put(nodes.get(2)));
    ClusterState state =
        ClusterState.EMPTY
            .apply(new LogEntry(Transaction.of(Samples.id("tx"), puts), Instant.EPOCH))
            .state();
    // If the first node has the image, the last one lacks it.
    Node without = firstHasImage ? nodes.getLast() : first;
    return new ClusterImages(state, node -> new Images(!node.equals(without.id())));
  }

  @Test
  void nodeUnderDiskPressureGetsNeitherAnUploadNorASpareCopy() throws Exception {
    assertThat(images(false).find(IMAGE, new ClusterImages.Upload(0, false))).isPresent();
    assertThat(images(false).replicate(IMAGE)).hasSize(2);
  }

  @Test
  void copyOnANodeUnderDiskPressureStillCounts() throws Exception {
    assertThat(images(true).replicate(IMAGE)).hasSize(2);
  }
}

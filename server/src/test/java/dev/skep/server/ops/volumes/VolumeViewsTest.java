package dev.skep.server.ops.volumes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Node;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class VolumeViewsTest {
  private static Mutation nodeWithCopy(String name, boolean bound) {
    Node node = Samples.node(name);
    VolumeStamp stamp = new VolumeStamp(Samples.id("data"), 2, "target", bound);
    VolumeInventory inventory =
        VolumeInventory.of(List.of("data"), List.of()).withStamps(Map.of("data", stamp));
    return new Mutation.Put(node.withDescription(node.description().withVolumes(inventory)));
  }

  @Test
  void originalOfAMoveIsOutdatedOnceTheVolumeIsUnbound() {
    Transaction nodes =
        Transaction.of(
            Samples.id("tx"), List.of(nodeWithCopy("source", false), nodeWithCopy("target", true)));
    ClusterState state = ClusterState.EMPTY.apply(new LogEntry(nodes, Instant.EPOCH)).state();

    assertThat(new VolumeViews(state, VolumeSizes.NONE).of("data").copies())
        .map(copy -> copy.node() + " " + copy.status())
        .containsExactly("source outdated", "target unbound");
  }
}

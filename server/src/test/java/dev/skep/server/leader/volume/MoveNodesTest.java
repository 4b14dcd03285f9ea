package dev.skep.server.leader.volume;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.controllers.volume.MoveProgress;
import dev.skep.server.leader.runtime.TestLeader;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class MoveNodesTest {
  private static final Node NODE = Samples.node("a");

  @Test
  void inspectionStaysValidWhenTheSourceReportsItsFirstStamp() {
    FakeVolumeStore store = new FakeVolumeStore(_ -> {});
    store.put("data", FakeVolumeStore.archive("rows", _ -> {}));
    try (TestLeader leader = new TestLeader();
        MoveNodes nodes = new MoveNodes(_ -> store, leader::state, NODE.id(), NODE.id())) {
      leader.commit(
          new Mutation.Put(NODE),
          new Mutation.Put(Volume.bound(Metadata.of(Samples.id("data"), "data", Map.of()), NODE)));
      MoveProgress.Observation observed = nodes.inspect("data", false);

      VolumeInventory inventory =
          VolumeInventory.of(List.of("data"), List.of())
              .withStamps(Map.of("data", volumeOf(leader).stamp()));
      leader.commit(
          new Mutation.DescribeNode(NODE.id(), NODE.description().withVolumes(inventory)));

      assertThat(volumeOf(leader).expectedStamp()).isPresent();
      assertThat(volumeOf(leader).matches(observed.stamp())).isTrue();
    }
  }

  private static Volume volumeOf(TestLeader leader) {
    return leader.state().volumeByName("data").orElseThrow();
  }
}

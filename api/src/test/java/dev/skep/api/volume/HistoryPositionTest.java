package dev.skep.api.volume;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.Samples;
import dev.skep.api.volume.HistoryPosition.Order;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HistoryPositionTest {
  private static final Volume DATA =
      Volume.bound(Metadata.of(Samples.id("data"), "data", Map.of()), Samples.node("a"))
          .withGeneration(10);

  /** Returns node b with a copy of {@link #DATA}, which has no stamp if the volume is empty. */
  private static Node holder(String volume, long generation, boolean bound) {
    Map<String, VolumeStamp> stamps =
        volume.isEmpty()
            ? Map.of()
            : Map.of("data", new VolumeStamp(Samples.id(volume), generation, "b", bound));
    Node node = Samples.node("b");
    return node.withDescription(
        node.description()
            .withVolumes(VolumeInventory.of(List.of("data"), List.of()).withStamps(stamps)));
  }

  @ParameterizedTest
  @CsvSource({
    "data, 5, true, false, OLDER",
    "data, 10, false, false, OLDER",
    "data, 20, false, false, UNKNOWN",
    "data, 20, true, false, NEWER",
    "data, 5, true, true, DIVERGED",
    "other, 5, true, false, UNKNOWN",
    "'', 0, false, false, UNKNOWN"
  })
  void comparesTheCopyOfANodeWithThePrimary(
      String volume, long generation, boolean bound, boolean released, Order expected) {
    Node node = holder(volume, generation, bound);
    Volume data = DATA.ignoring(released ? List.of(node.id()) : List.of());

    assertThat(HistoryPosition.of(data, node).compareWith(new HistoryPosition.Primary()))
        .isEqualTo(expected);
  }

  @Test
  void copiesOfOneHistoryAreOrdered() {
    List<HistoryPosition> ascending =
        List.of(
            new HistoryPosition.At(Instant.EPOCH),
            new HistoryPosition.At(Instant.MAX),
            new HistoryPosition.Primary(),
            new HistoryPosition.Ahead(1),
            new HistoryPosition.Ahead(2));
    for (int i = 0; i < ascending.size(); i++) {
      for (int j = 0; j < ascending.size(); j++) {
        assertThat(ascending.get(i).compareWith(ascending.get(j)))
            .as("%s and %s", ascending.get(i), ascending.get(j))
            .isEqualTo(i > j ? Order.NEWER : Order.OLDER);
      }
    }
  }

  @Test
  void previousCopyIsNotComparableWithASnapshot() {
    assertThat(new HistoryPosition.Previous().compareWith(new HistoryPosition.At(Instant.EPOCH)))
        .isEqualTo(Order.UNKNOWN);
  }
}

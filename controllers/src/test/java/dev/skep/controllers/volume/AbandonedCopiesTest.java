package dev.skep.controllers.volume;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.value.StoredVolume;
import dev.skep.api.volume.IncompleteCopies;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.volume.CleanupPlanner.Abandoned;
import dev.skep.controllers.volume.CleanupPlanner.Inspection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The volume {@code data} is bound to node a, and a failed move has left a copy on node b. */
class AbandonedCopiesTest {
  private static final Id B = Samples.id("b");

  private final ClusterFixture cluster = ClusterFixture.nodes("a", "b", "c");
  private final Volume volume =
      Volume.bound(Metadata.of(Samples.id("volume"), "data", Map.of()), cluster.node("a"))
          .withGeneration(1)
          .withLineage(1)
          .withStamped(true);
  private final String copy = "attempt" + IncompleteCopies.idSuffix(volume);

  AbandonedCopiesTest() {
    cluster.put(volume);
    report(copy);
  }

  private void report(String id) {
    VolumeInventory inventory = VolumeInventory.EMPTY.withIncomplete(Map.of("data", id));
    cluster.apply(
        new Mutation.DescribeNode(B, cluster.node("b").description().withVolumes(inventory)));
  }

  private List<Abandoned> abandoned() {
    return CleanupPlanner.abandoned(cluster.state());
  }

  private Optional<StoredVolume> stored(String text) {
    String id = text.endsWith("other") ? "other" : copy;
    return Optional.of(
            new StoredVolume(
                "data", Map.of(), Map.of(), true, id, text.startsWith("incomplete"), ""))
        .filter(_ -> !text.equals("none"));
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # original,       stamped, copy,             deleted
          complete,         true,    incomplete,       true
          complete,         true,    complete,         false
          complete,         true,    incomplete other, false
          complete,         false,   incomplete,       false
          none,             false,   incomplete,       false
          incomplete other, true,    incomplete,       false
          """)
  void onlyAnIncompleteCopyWhoseOriginalWasSeenIsDeleted(
      String original, boolean stamped, String found, boolean deleted) {
    Inspection seen =
        new Inspection(
            stored(found).orElseThrow(), stored(original), stamped ? volume.stamp() : null);

    assertThat(CleanupPlanner.mayDelete(cluster.state(), abandoned().getFirst(), seen))
        .isEqualTo(deleted);
  }

  @Test
  void onlyAMoveToItsNodeOwnsACopy() {
    cluster.put(volume.withMove(new Volume.Move(Samples.id("c"), Samples.id("later"))));
    Abandoned abandoned = abandoned().getFirst();

    cluster.put(volume.withMove(new Volume.Move(B, Samples.id("later"))));

    Inspection seen =
        new Inspection(stored("incomplete").orElseThrow(), stored("complete"), volume.stamp());
    assertThat(CleanupPlanner.mayDelete(cluster.state(), abandoned, seen)).isFalse();
  }

  @Test
  void copyIsKeptUnlessItsOriginalIsSafe() {
    for (Volume unsafe :
        List.of(
            volume.withStamped(false),
            volume.withMissing(true),
            volume.withNewer(new VolumeStamp(volume.id(), 9, "c", true)),
            volume.withNode(B),
            volume.released(List.of()),
            volume.withLineage(11))) {
      cluster.put(unsafe);
      assertThat(abandoned()).as(unsafe.toString()).isEmpty();
    }
  }

  @Test
  void stagingVolumeOfARestoreIsKept() {
    report("restore-staging-1");

    assertThat(abandoned()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"a", "b"})
  void deletionWaitsForBothNodes(String node) {
    cluster.node(node, Node.State.DOWN);
    assertThat(abandoned()).isEmpty();

    cluster.node(node, Node.State.READY);
    assertThat(abandoned()).hasSize(1);
  }
}

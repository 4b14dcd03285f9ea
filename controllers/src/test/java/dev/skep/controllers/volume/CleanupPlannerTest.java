package dev.skep.controllers.volume;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.StackExpiry;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeCleanup;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.Kind;
import dev.skep.api.value.StoredVolume;
import dev.skep.api.volume.OwnedVolumes;
import dev.skep.api.volume.OwnedVolumes.Copy;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.Plan;
import dev.skep.controllers.gc.VolumeCleanupGcController;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the planner together with the controller that maintains its records. */
class CleanupPlannerTest {
  private static final Id OWNER = Samples.id("owner");
  private static final Node NODE = Samples.node("a");
  private static final VolumeCleanup CLEANUP =
      VolumeCleanup.of("pr", StackExpiry.starting(OWNER, Duration.ofDays(1)));

  private final dev.skep.controllers.ClusterFixture cluster = ClusterFixture.nodes("a", "b");

  @BeforeEach
  void endStack() {
    report(
        VolumeInventory.of(List.of("pr_data", "pr_old", "pr_later"), List.of())
            .withOwners(Map.of("pr_data", OWNER, "pr_later", Samples.id("later"))));
    cluster.put(CLEANUP);
  }

  private void commit(Mutation mutation) {
    cluster.commit(Plan.of(List.of(mutation)));
  }

  private void report(VolumeInventory volumes) {
    commit(new Mutation.DescribeNode(NODE.id(), NODE.description().withVolumes(volumes)));
  }

  private String deletable() {
    cluster.reconcile(
        new VolumeCleanupGcController(), VolumeCleanupGcController.Scope.VOLUME_CLEANUPS);
    return OwnedVolumes.names(CleanupPlanner.deletable(cluster.state()));
  }

  private static StoredVolume observed(Map<String, String> labels) {
    return new StoredVolume("pr_data", labels, Map.of(), true, "", false, "");
  }

  @Test
  void onlyAVolumeWithTheLabelOfTheEndedStackIsDeleted() {
    assertThat(deletable()).isEqualTo("pr_data");

    Copy copy = new Copy(OWNER, NODE, "pr_data");
    StoredVolume owned = observed(Map.of(Volume.OWNER_LABEL, OWNER.toString()));
    StoredVolume successor = observed(Map.of(Volume.OWNER_LABEL, Samples.id("later").toString()));
    assertThat(CleanupPlanner.mayDelete(cluster.state(), copy, owned)).isTrue();
    assertThat(CleanupPlanner.mayDelete(cluster.state(), copy, successor)).isFalse();
    assertThat(CleanupPlanner.mayDelete(cluster.state(), copy, observed(Map.of()))).isFalse();
    assertThat(successor.isUnchangedSince(owned)).isFalse();
  }

  @Test
  void incompleteCopyIsDeletedWithoutItsOriginal() {
    report(
        VolumeInventory.EMPTY
            .withIncomplete(Map.of("pr_data", "copy"))
            .withOwners(Map.of("pr_data", OWNER)));

    assertThat(deletable()).isEqualTo("pr_data");
  }

  @Test
  void volumeStaysExemptAfterItsOtherUserIsRemoved() {
    cluster.service("guest", 0, SpecModifier.volume("pr_data"));
    assertThat(deletable()).isEmpty();

    commit(new Mutation.Put(cluster.state().serviceByName("guest").orElseThrow().markRemoving()));

    assertThat(deletable()).isEmpty();
    assertThat(cluster.events())
        .containsExactly("VolumeKept pr: volume pr_data is kept, because service guest uses it");
  }

  @Test
  void deletionWaitsForAMoveAndForAHold() {
    Volume volume = Volume.bound(Metadata.of(Samples.id("volume"), "pr_data", Map.of()), NODE);

    cluster.put(volume.withMove(new Volume.Move(Samples.id("b"), Samples.id("attempt"))));
    assertThat(deletable()).isEmpty();
    cluster.put(volume.withHold(new Volume.Hold(Samples.id("run"), cluster.now())));
    assertThat(deletable()).isEmpty();
    cluster.put(volume);
    assertThat(deletable()).isEqualTo("pr_data");
  }

  @Test
  void recordOutlastsTheOutageOfANode() {
    commit(new Mutation.ReportNode(NODE.id(), new Node.Status(Node.State.DOWN, "", "")));
    cluster.advanceTime(VolumeCleanup.RETENTION.multipliedBy(2));
    assertThat(deletable()).isEmpty();

    commit(new Mutation.ReportNode(NODE.id(), NODE.status()));
    assertThat(deletable()).isEqualTo("pr_data");

    report(VolumeInventory.EMPTY);
    assertThat(deletable()).isEmpty();
    assertThat(cluster.state().count(Kind.VOLUME_CLEANUP)).isZero();
  }
}

package dev.skep.admission.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.Kind;
import dev.skep.api.volume.Standbys;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class NodeRenameTest {
  private static final Node NODE = Samples.node("a");
  private static final Volume DATA =
      Volume.unbound(Metadata.of(Samples.id("data"), "data", Map.of()))
          .withNode(Samples.id("lost"))
          .withHostname("lost");

  private static AdmissionFixture.Operation rename(String name) {
    return (state, request) -> NodeRename.admit(state, request, NODE.id().toString(), name);
  }

  private static AdmissionFixture cluster(Node.Description description, Volume volume) {
    Node lost = Samples.node("lost");
    return AdmissionFixture.with(
        new Mutation.RaiseFeatureLevel(FeatureLevel.NODE_RENAME),
        new Mutation.Put(
            NODE.withDescription(description.withFeatureLevel(FeatureLevel.NODE_RENAME))),
        new Mutation.Put(
            lost.withDescription(lost.description().withFeatureLevel(FeatureLevel.NODE_RENAME))),
        new Mutation.Put(volume),
        new Mutation.Delete(Kind.NODE, lost.id()));
  }

  @Test
  void earlierDescriptionDoesNotUndoARename() {
    AdmissionFixture fixture = cluster(NODE.description(), DATA);
    fixture.request(rename("b"));

    ClusterState state =
        fixture.and(List.of(new Mutation.DescribeNode(NODE.id(), NODE.description()))).state();

    assertThat(state.node(NODE.id()).orElseThrow().description().hostname()).isEqualTo("b");
  }

  @Test
  void standbyCopyFollowsItsNode() {
    AdmissionFixture fixture =
        cluster(
            NODE.description(),
            DATA.withStandby(Standby.NONE.withTarget(new Standby.Copy(NODE.id(), "a", "copy"))));

    fixture.request(rename("b"));

    assertThat(Standbys.of(fixture.state().volumeByName("data").orElseThrow()).copies())
        .containsExactly(new Standby.Copy(NODE.id(), "b", "copy"));
  }

  @Test
  void nodeWithAnotherCopyCannotTakeTheNameOfALostPrimary() {
    AdmissionFixture fixture =
        cluster(
            NODE.description().withVolumes(VolumeInventory.of(List.of("data"), List.of())), DATA);

    assertThat(fixture.rejection(rename("lost")).message()).contains("another node named lost");
  }

  @Test
  void templatedVolumeThatTheNodeLacksNeedsNoForce() {
    AdmissionFixture fixture =
        cluster(NODE.description().withVolumes(VolumeInventory.EMPTY), DATA)
            .and(
                Samples.create(
                    SpecModifier.volume("db-{{.Node.Hostname}}").apply(Samples.spec("db", 1))));

    assertThat(fixture.evaluate(rename("b")).warnings()).isEmpty();
  }

  @Test
  void hostnameThatTemplatesAlreadyUseNeedsNoForce() {
    AdmissionFixture fixture =
        cluster(
                NODE.description()
                    .withHostname("b")
                    .withVolumes(VolumeInventory.of(List.of("db-b"), List.of())),
                DATA)
            .and(
                Samples.create(
                    SpecModifier.volume("db-{{.Node.Hostname}}").apply(Samples.spec("db", 1))));

    assertThat(fixture.evaluate(rename("b")).warnings()).isEmpty();
    assertThat(fixture.evaluate(rename("c")).warnings()).anyMatch(AdmissionWarning::requiresForce);
  }
}

package dev.skep.admission.service;

import static dev.skep.api.state.SpecModifier.apart;
import static dev.skep.api.state.SpecModifier.hostPort;
import static dev.skep.api.state.SpecModifier.image;
import static dev.skep.api.state.SpecModifier.mount;
import static dev.skep.api.state.SpecModifier.volume;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Volume;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.state.VolumeSharing;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ReplicaVolumesTest {
  private static final String WEB = "web";

  private final AdmissionFixture fixture =
      AdmissionFixture.with(new Mutation.Put(Samples.cluster()));

  private void finalizeUpgrade() {
    fixture.and(List.of(new Mutation.RaiseFeatureLevel(FeatureLevel.SHARED_VOLUMES)));
  }

  private static ServiceSpec web(long replicas, SpecModifier... modifiers) {
    return SpecModifier.applyAll(
        AdmissionFixture.inStack(WEB, replicas),
        spec -> SpecModifier.applyAll(spec, modifiers),
        volume("uploads"));
  }

  private static DesiredStack compose(ServiceSpec spec) {
    return AdmissionFixture.services(VolumeSharing.request(spec));
  }

  private AdmittedRequest scale(long replicas) {
    return fixture.request(
        (state, request) -> ServiceAdmission.scale(state, request, WEB, replicas));
  }

  private boolean shares() {
    return fixture.spec(WEB).sharesVolumes();
  }

  @Test
  void newServiceIsRefusedUntilTheUpgradeIsFinalized() {
    assertThat(fixture.applyRejection(compose(web(2))).toString())
        .contains("cannot share volume uploads", "skep cluster finalize", "keep one replica");

    finalizeUpgrade();
    fixture.apply(compose(web(2)));
    assertThat(shares()).isTrue();
  }

  @Test
  void readersNeedNoFinalizedUpgrade() {
    SpecModifier reader = mount(Mount.of(Mount.Type.VOLUME, "uploads", "/uploads", true));
    fixture.apply(compose(reader.apply(AdmissionFixture.inStack("web", 2))));
    assertThat(shares()).isFalse();
  }

  @Test
  void storedServiceKeepsItsCopiesEvenAfterAStop() {
    fixture.apply(AdmissionFixture.services(web(3)));
    assertThat(fixture.evaluateApply(compose(web(3))).changesNothing()).isTrue();
    finalizeUpgrade();
    assertThat(fixture.evaluateApply(compose(web(3))).changesNothing()).isTrue();

    scale(0);
    scale(2);
    fixture.apply(compose(web(4, image("web:2"))));

    assertThat(shares()).isFalse();
  }

  @Test
  void singleReplicaIsStoredAsAtEarlierLevels() {
    fixture.apply(compose(web(1)));
    finalizeUpgrade();
    assertThat(fixture.evaluateApply(compose(web(1))).changesNothing()).isTrue();
  }

  @Test
  void secondWriterNeedsForceOnlyWithoutAFile() {
    fixture.apply(compose(web(1)));
    finalizeUpgrade();
    Node node = Samples.node("a");
    Metadata meta = Metadata.of(Samples.id("uploads"), "uploads", Map.of());
    fixture.and(
        List.of(
            new Mutation.Put(node.withDescription(node.description().withFeatureLevel(3))),
            new Mutation.Put(Volume.bound(meta, node))));

    assertThat(fixture.evaluateApply(compose(web(2))).warnings())
        .map(AdmissionWarning::requiresForce)
        .containsExactly(false);
    assertThat(scale(2).warnings()).map(AdmissionWarning::requiresForce).containsExactly(true);
    assertThat(scale(3).warnings()).isEmpty();
  }

  @Test
  void neitherASwarmFileNorARollbackSplitsTheData() {
    finalizeUpgrade();
    fixture.apply(compose(web(1)));
    fixture.apply(compose(web(1, image("web:2"))));
    scale(2);

    fixture.request((state, request) -> ServiceAdmission.rollback(state, request, WEB));
    assertThat(shares()).isTrue();

    fixture.apply(AdmissionFixture.services(web(3)));
    assertThat(shares()).isTrue();
  }

  @Test
  void replicasThatCannotRunOnOneNodeAreRefused() {
    finalizeUpgrade();
    ServiceSpec limited = web(2);
    limited =
        limited.withTask(
            limited.task().withPlacement(limited.task().placement().withMaxReplicasPerNode(1)));

    for (ServiceSpec spec : List.of(limited, web(2, hostPort(80)), web(2, apart(WEB)))) {
      assertThat(fixture.applyRejection(compose(spec)).toString())
          .contains("share volume uploads on one node", "{{.Task.Slot}}");
    }
  }
}

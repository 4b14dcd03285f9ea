package dev.skep.admission.access;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.AdmissionFixture.Operation;
import dev.skep.admission.service.ServiceAdmission;
import dev.skep.api.model.Access;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class VolumeOwnershipTest {
  private static final Mount EXTERNAL = Mount.of(Mount.Type.VOLUME, "data", "/data", false);

  private final AdmissionFixture fixture =
      AdmissionFixture.with(
          new Mutation.Put(Samples.cluster()),
          new Mutation.RaiseFeatureLevel(FeatureLevel.VOLUME_STACKS));

  private static Mount declaredBy(String stack) {
    return EXTERNAL.withVolumeLabels(Map.of(Stack.NAMESPACE_LABEL, stack));
  }

  private static ServiceSpec spec(String stack, Mount mount) {
    return SpecModifier.mount(mount)
        .apply(Samples.spec(stack + "_db", 1))
        .withLabels(Map.of(Stack.NAMESPACE_LABEL, stack));
  }

  private static Operation create(String stack, Mount mount) {
    return (state, request) ->
        AccessReview.of(
            state, Access.ADMIN, ServiceAdmission.create(state, request, spec(stack, mount)));
  }

  private static Operation declare(String stack) {
    return create(stack, declaredBy(stack));
  }

  private void nodeHasVolume(Map<String, String> stacks) {
    Node node = Samples.node("a");
    fixture.and(
        List.of(
            new Mutation.Put(
                node.withDescription(
                    node.description()
                        .withFeatureLevel(FeatureLevel.supported())
                        .withVolumes(
                            VolumeInventory.of(List.of("data"), List.of()).withStacks(stacks))))));
  }

  @Test
  void secondStackGetsAVolumeOnlyAsExternal() {
    fixture.request(declare("prod"));

    assertThat(fixture.rejection(declare("staging")).toString())
        .contains("volume data, which belongs to stack prod", "'external: true'");
    assertThat(fixture.admits(create("staging", EXTERNAL))).isTrue();
  }

  @Test
  void volumeBelongsToTheStackThatCreatedItAfterThatStackIsGone() {
    nodeHasVolume(Map.of("data", "prod"));
    fixture.request(create("reports", EXTERNAL));

    assertThat(fixture.admits(declare("staging"))).isFalse();
    assertThat(fixture.admits(declare("prod"))).isTrue();
  }

  @Test
  void importedVolumeBelongsToTheStackThatUsesIt() {
    nodeHasVolume(Map.of());
    assertThat(fixture.admits(declare("staging"))).isTrue();

    fixture.request(create("prod", EXTERNAL));
    assertThat(fixture.admits(declare("staging"))).isFalse();
  }

  @Test
  void stacksThatAlreadyShareAVolumeCanBeUpdated() {
    nodeHasVolume(Map.of("data", "prod"));
    fixture.and(Samples.create(spec("prod", declaredBy("prod"))));
    fixture.and(Samples.create(spec("staging", declaredBy("staging"))));

    Operation restart =
        (state, request) ->
            AccessReview.of(
                state,
                Access.ADMIN,
                ServiceAdmission.update(
                    state, request, "staging_db", SpecModifier.forceUpdate()::apply));
    assertThat(fixture.admits(restart)).isTrue();
  }

  @Test
  void stacksCanDeclareTheSameNetworkVolume() {
    Map<String, String> nfs = Map.of("type", "nfs", "device", ":/data", "o", "addr=nas");
    fixture.request(create("prod", declaredBy("prod").withVolumeOptions(nfs)));

    assertThat(fixture.admits(create("blog", declaredBy("blog").withVolumeOptions(nfs)))).isTrue();
  }
}

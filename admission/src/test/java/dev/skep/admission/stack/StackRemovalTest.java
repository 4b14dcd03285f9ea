package dev.skep.admission.stack;

import static dev.skep.admission.AdmissionFixture.inStack;
import static dev.skep.admission.AdmissionFixture.services;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Rejection;
import dev.skep.api.intent.DesiredNetwork;
import dev.skep.api.model.Network;
import dev.skep.api.model.Service;
import dev.skep.api.state.Samples;
import dev.skep.api.value.Kind;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests stack removal. */
class StackRemovalTest {
  private static final AdmissionFixture.Operation REMOVE =
      (state, request) -> StackAdmission.remove(state, request, AdmissionFixture.STACK);

  @Test
  void marksStackAndServicesForRemovalAndDefersDeletionOfOtherResources() {
    AdmissionFixture fixture =
        AdmissionFixture.empty().and(Samples.create(Samples.spec("lonely", 1)));
    DesiredNetwork network =
        new DesiredNetwork(
            "shop_net",
            AdmissionFixture.stackLabels(),
            false,
            new Network.Spec("overlay", false, false, false, Map.of(), List.of()));
    fixture.apply(
        AdmissionFixture.stack(
            List.of(inStack("shop_web", 1), inStack("shop_db", 1)),
            List.of(network),
            List.of(),
            List.of()));
    AdmittedRequest admitted = fixture.request(REMOVE);
    assertThat(AdmissionFixture.describeChanges(admitted))
        .containsExactly(
            "service shop_db removed", "service shop_web removed", "stack shop removed");
    assertThat(fixture.state().services().filter(Service::isRemoving)).hasSize(2);
    assertThat(fixture.stack().removingSince()).isEqualTo(fixture.state().time());
    assertThat(fixture.state().idByName(Kind.NETWORK, "shop_net")).isPresent();
    assertThat(fixture.state().serviceByName("lonely")).isPresent();
    assertThat(fixture.lastEvent().message()).isEqualTo("root@test: removed, including 2 services");
  }

  @Test
  void reportsNotFoundForUnknownOrAlreadyRemovedStack() {
    Rejection notFound = new Rejection.NotFound("Nothing found in stack: shop");
    AdmissionFixture fixture = AdmissionFixture.empty();
    assertThat(fixture.rejection(REMOVE)).isEqualTo(notFound);
    fixture.apply(services(inStack("shop_web", 1)));
    fixture.request(REMOVE);
    assertThat(fixture.rejection(REMOVE)).isEqualTo(notFound);
  }

  @Test
  void removesStackDeployedByDockerCliUsingItsLabels() {
    AdmissionFixture fixture = AdmissionFixture.empty().and(Samples.create(inStack("shop_web", 1)));
    AdmittedRequest admitted = fixture.request(REMOVE);
    assertThat(AdmissionFixture.describeChanges(admitted))
        .containsExactly("service shop_web removed", "stack shop removed");
    assertThat(fixture.stack().isRemoving()).isTrue();
  }

  @Test
  void applyDuringRemovalRecreatesStack() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.apply(services(inStack("shop_web", 1)));
    Service before = fixture.service("shop_web");
    fixture.request(REMOVE);
    fixture.apply(services(inStack("shop_web", 1)));
    assertThat(fixture.stack().isRemoving()).isFalse();
    assertThat(fixture.service("shop_web").id()).isNotEqualTo(before.id());
    assertThat(fixture.stack().revisions()).hasSize(2);
  }

  @Test
  void removesStackWithoutServices() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.apply(services());
    fixture.request(REMOVE);
    assertThat(fixture.stack().isRemoving()).isTrue();
  }
}

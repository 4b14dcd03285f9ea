package dev.skep.admission.stack;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Request;
import dev.skep.admission.service.AutoscaleAdmission;
import dev.skep.admission.service.ServiceAdmission;
import dev.skep.api.model.Autoscale;
import dev.skep.api.model.ChangeOutcome;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.TaskSpec;
import java.time.Duration;
import java.util.Map;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** Tests that a file owns the bounds of an autoscaled service, and the autoscaler its count. */
class StackAutoscaleTest {
  private static final String WEB = "shop_web";

  private final AdmissionFixture fixture = AdmissionFixture.empty();

  private static ServiceSpec web(String image, int min, int max) {
    ServiceSpec spec =
        AdmissionFixture.withContainer(
            AdmissionFixture.inStack(WEB, 1), ContainerSpec.of(image).build());
    var limits = new TaskSpec.Amount(1_000_000_000, 0, 0, Map.of());
    return spec.withTask(
            spec.task().withResources(new TaskSpec.Resources(limits, TaskSpec.Amount.zero())))
        .withAutoscale(new Autoscale(min, max, 70, 0, 0, Duration.ZERO, Duration.ZERO));
  }

  private AdmittedRequest apply(ServiceSpec spec) {
    return fixture.apply(AdmissionFixture.services(spec));
  }

  private AdmittedRequest autoscale(Service observed, long replicas) {
    return fixture.request((state, request) ->
        AutoscaleAdmission.scale(
            state,
            new Request(request.transaction(), request.receivedAt(), Autoscale.ACTOR),
            observed,
            replicas,
            "cpu 140% (target 70%)"));
  }

  private void autoscale(long replicas) {
    autoscale(fixture.service(WEB), replicas);
  }

  private static AdmissionFixture.Operation scale(long replicas) {
    return (state, request) -> ServiceAdmission.scale(state, request, WEB, replicas);
  }

  private long replicas() {
    return fixture.spec(WEB).replicas().orElseThrow();
  }

  @Test
  void applyKeepsTheCountWithinTheNewBounds() {
    apply(web("a", 2, 8));
    assertThat(replicas()).isEqualTo(2);
    autoscale(6);
    assertThat(fixture.lastEvent().message())
        .isEqualTo("autoscaler: scaled from 2 to 6 replicas: cpu 140% (target 70%)");

    assertThat(apply(web("a", 2, 8)).changesNothing()).isTrue();
    apply(web("b", 2, 8));
    assertThat(replicas()).isEqualTo(6);
    apply(web("b", 2, 4));
    assertThat(replicas()).isEqualTo(4);
    apply(web("b", 2, 4).withAutoscale(null));
    assertThat(replicas()).isEqualTo(1);
  }

  @Test
  void serviceRollbackRestoresThePreviousImageAndKeepsTheCount() {
    apply(web("a", 2, 5));
    apply(web("b", 2, 8));
    autoscale(4);
    autoscale(7);

    fixture.request((state, request) -> ServiceAdmission.rollback(state, request, WEB));

    assertThat(fixture.spec(WEB).task().container().image()).isEqualTo("a");
    assertThat(replicas()).isEqualTo(5);
  }

  @Test
  void stackRollbackRestoresThePreviousImageAndKeepsTheCount() {
    apply(web("a", 2, 8));
    fixture.converge();
    apply(web("b", 2, 8));
    autoscale(7);
    apply(web("b", 2, 8));

    fixture.request((state, request) ->
        StackAdmission.rollback(state, request, AdmissionFixture.STACK, OptionalLong.empty()));

    assertThat(fixture.spec(WEB).task().container().image()).isEqualTo("a");
    assertThat(replicas()).isEqualTo(7);
  }

  @Test
  void autoscalingNeitherSupersedesAChangeNorStartsARollout() {
    apply(web("a", 2, 8));
    long commit = fixture.state().revision().value();
    Service before = fixture.service(WEB);

    autoscale(4);

    Service after = fixture.service(WEB);
    assertThat(ChangeOutcome.of(after, commit).state()).isEqualTo(ChangeOutcome.State.CURRENT);
    assertThat(after.rollout()).isEqualTo(before.rollout());
  }

  @Test
  void manualScalingMustBeWithinTheBoundsOrZero() {
    apply(web("a", 2, 8));
    assertThat(fixture.rejection(scale(9)).message()).contains("between 2 and 8", "x-skep");
    assertThat(fixture.admits(scale(1))).isFalse();

    fixture.request(scale(0));
    apply(web("b", 2, 8));

    assertThat(replicas()).isZero();
  }

  @Test
  void decisionIsDiscardedIfAUserHasChangedTheService() {
    apply(web("a", 2, 8));
    Service observed = fixture.service(WEB);
    fixture.request(scale(0));

    assertThat(autoscale(observed, 4).changesNothing()).isTrue();
  }
}

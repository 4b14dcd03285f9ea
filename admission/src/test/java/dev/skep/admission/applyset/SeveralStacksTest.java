package dev.skep.admission.applyset;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.payload.StagedPayloads;
import dev.skep.api.intent.DesiredNetwork;
import dev.skep.api.intent.DesiredObjects;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.Network;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.model.Stack;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Samples;
import dev.skep.api.value.Kind;
import dev.skep.api.value.Protocol;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests applying several stacks in one request. */
class SeveralStacksTest {
  private static final PublishedPort PORT =
      new PublishedPort(Protocol.TCP, 80, 8080, PublishMode.INGRESS);
  private static final Network.Spec OVERLAY =
      new Network.Spec("overlay", false, false, false, Map.of(), List.of());

  private static DesiredStack stack(
      String name, List<DesiredNetwork> networks, ServiceSpec... services) {
    return new DesiredStack(name, "", List.of(services), networks, List.of(), List.of());
  }

  private static ServiceSpec service(String stack, String name, PublishedPort... ports) {
    return AdmissionFixture.withLabels(
        Samples.spec(stack + "_" + name, 1, ports), Map.of(Stack.NAMESPACE_LABEL, stack));
  }

  private static ServiceSpec attachedTo(ServiceSpec spec, String network) {
    TaskSpec task = spec.task();
    return spec.withTask(
        new TaskSpec(
            task.container(),
            task.resources(),
            task.restart(),
            task.placement(),
            List.of(new TaskSpec.NetworkAttachment(network, List.of())),
            0,
            IsolationPolicy.keep()));
  }

  private static AdmittedRequest applyTogether(
      ClusterState state, Request request, DesiredStack... stacks) {
    return ApplySetAdmission.apply(
        state, request, DesiredObjects.of(stacks), StagedPayloads.none(), ApplyOptions.defaults());
  }

  @Test
  void movesPortBetweenStacksInOneTransaction() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.request((state, request) ->
        applyTogether(state, request, stack("a", List.of(), service("a", "web", PORT))));
    fixture.request((state, request) ->
        applyTogether(
            state,
            request,
            stack("a", List.of(), service("a", "web")),
            stack("b", List.of(), service("b", "web", PORT))));
    assertThat(fixture.state().ingressPortOwner(Protocol.TCP, 8080))
        .contains(fixture.service("b_web").id());
    assertThat(fixture.state().count(Kind.STACK)).isEqualTo(2);
  }

  @Test
  void rejectsAllStacksIfOneIsInvalid() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    assertThat(
            fixture.rejection((state, request) ->
                applyTogether(
                    state,
                    request,
                    stack("a", List.of(), service("a", "web", PORT)),
                    stack("b", List.of(), service("b", "web", PORT)))))
        .isInstanceOf(Rejection.Invalid.class);
  }

  @Test
  void stackCanUseNetworkCreatedByAnotherStackInSameTransaction() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    DesiredNetwork created =
        new DesiredNetwork("shared", Map.of(Stack.NAMESPACE_LABEL, "a"), false, OVERLAY);
    DesiredNetwork used = new DesiredNetwork("shared", Map.of(), true, OVERLAY);
    fixture.request((state, request) ->
        applyTogether(
            state,
            request,
            stack("a", List.of(created)),
            stack("b", List.of(used), attachedTo(service("b", "web"), "shared"))));
    assertThat(fixture.state().serviceByName("b_web")).isPresent();
  }
}

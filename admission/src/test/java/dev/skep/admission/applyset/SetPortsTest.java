package dev.skep.admission.applyset;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.payload.StagedPayloads;
import dev.skep.api.intent.DesiredNetwork;
import dev.skep.api.intent.DesiredObjects;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.model.Network;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.model.Stack;
import dev.skep.api.state.Samples;
import dev.skep.api.value.Protocol;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests how the stacks in one apply set share published ports and networks. */
class SetPortsTest {
  private static final Network.Spec OVERLAY =
      new Network.Spec("overlay", false, false, false, Map.of(), List.of());

  private final AdmissionFixture fixture = AdmissionFixture.empty();

  private static PublishedPort port(int published) {
    return new PublishedPort(Protocol.TCP, 80, published, PublishMode.INGRESS);
  }

  private static DesiredStack stack(String name, PublishedPort... ports) {
    ServiceSpec web =
        AdmissionFixture.withLabels(
            Samples.spec(name + "_web", 1, ports), Map.of(Stack.NAMESPACE_LABEL, name));
    return new DesiredStack(name, "", List.of(web), List.of(), List.of(), List.of());
  }

  private static AdmissionFixture.Operation apply(
      List<DesiredNetwork> networks, DesiredStack... stacks) {
    DesiredObjects desired = new DesiredObjects(List.copyOf(networks)).withStacks(List.of(stacks));
    return (state, request) ->
        ApplySetAdmission.apply(
            state,
            request,
            desired,
            StagedPayloads.none(),
            new ApplyOptions(Optional.of("prod"), true, List.of()));
  }

  private void assertPortOwner(int port, String service) {
    assertThat(fixture.state().ingressPortOwner(Protocol.TCP, port))
        .contains(fixture.service(service).id());
  }

  @Test
  void movesPortBetweenStacksRegardlessOfNameOrder() {
    fixture.request(apply(List.of(), stack("a", port(8080)), stack("b")));
    fixture.request(apply(List.of(), stack("a"), stack("b", port(8080))));
    assertPortOwner(8080, "b_web");
    fixture.request(apply(List.of(), stack("a", port(8080)), stack("b")));
    assertPortOwner(8080, "a_web");
  }

  @Test
  void handlesChainedPortTransfersBetweenStacks() {
    fixture.request(
        apply(List.of(), stack("a", port(1)), stack("b", port(2)), stack("c", port(3))));
    fixture.request(
        apply(List.of(), stack("a", port(2)), stack("b", port(3)), stack("c", port(4))));
    assertPortOwner(2, "a_web");
    assertPortOwner(4, "c_web");
  }

  @Test
  void renamedStackKeepsItsPublishedPort() {
    fixture.request(apply(List.of(), stack("old", port(8080))));
    fixture.request(apply(List.of(), stack("new", port(8080))));
    assertPortOwner(8080, "new_web");
    assertThat(fixture.state().serviceByName("old_web")).isEmpty();
  }

  @Test
  void rejectsTwoStacksThatPublishSamePort() {
    assertThat(fixture.rejection(apply(List.of(), stack("a", port(8080)), stack("b", port(8080)))))
        .isInstanceOf(Rejection.Invalid.class);
  }

  @Test
  void rejectsNetworkDefinedInBothSetAndStack() {
    DesiredNetwork standalone = new DesiredNetwork("shared", Map.of(), false, OVERLAY);
    DesiredNetwork stackNetwork =
        new DesiredNetwork("shared", Map.of(Stack.NAMESPACE_LABEL, "a"), false, OVERLAY);
    DesiredStack stack =
        new DesiredStack("a", "", List.of(), List.of(stackNetwork), List.of(), List.of());
    assertThat(fixture.rejection(apply(List.of(standalone), stack)))
        .isEqualTo(
            new Rejection.AlreadyExists(
                "network shared of stack a is also defined outside the stack; rename one of them,"
                    + " or reference the other one with 'external: true'"));
  }
}

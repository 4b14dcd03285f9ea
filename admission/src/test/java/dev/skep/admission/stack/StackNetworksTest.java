package dev.skep.admission.stack;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.payload.StagedPayloads;
import dev.skep.api.intent.DesiredNetwork;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Network;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.TaskSpec.NetworkAttachment;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.value.Kind;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how applying a stack creates, updates and validates its networks. */
class StackNetworksTest {
  private static final Network.Spec OVERLAY =
      new Network.Spec("overlay", false, false, false, Map.of(), List.of());
  private static final Network.Spec ATTACHABLE =
      new Network.Spec("overlay", true, false, false, Map.of(), List.of());

  private static DesiredNetwork owned(String name, Network.Spec spec) {
    return new DesiredNetwork(name, AdmissionFixture.stackLabels(), false, spec);
  }

  private static DesiredNetwork external(String name) {
    return new DesiredNetwork(name, Map.of(), true, OVERLAY);
  }

  private static DesiredStack stackWith(DesiredNetwork network, ServiceSpec... services) {
    return AdmissionFixture.stack(List.of(services), List.of(network), List.of(), List.of());
  }

  private static ServiceSpec attached(String network) {
    ServiceSpec spec = AdmissionFixture.inStack("shop_web", 1);
    TaskSpec task = spec.task();
    return spec.withTask(
        new TaskSpec(
            task.container(),
            task.resources(),
            task.restart(),
            task.placement(),
            List.of(new NetworkAttachment(network, List.of("web"))),
            0,
            IsolationPolicy.keep()));
  }

  private static AdmissionFixture.Operation apply(DesiredStack desired) {
    return AdmissionFixture.applyOperation(desired, StagedPayloads.none());
  }

  private static AdmissionFixture withExistingNetwork(String name) {
    return AdmissionFixture.with(
        new Mutation.Put(new Network(Metadata.of(Samples.id(name), name, Map.of()), OVERLAY)));
  }

  @Test
  void createsNetworkOnlyOnFirstApply() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    DesiredStack desired = stackWith(owned("shop_net", OVERLAY), attached("shop_net"));
    assertThat(AdmissionFixture.describeChanges(fixture.apply(desired)))
        .contains("network shop_net created");
    assertThat(fixture.state().idByName(Kind.NETWORK, "shop_net")).isPresent();
    assertThat(fixture.apply(desired).changesNothing()).isTrue();
  }

  @Test
  void updatesNetworkLabels() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.apply(stackWith(owned("shop_net", OVERLAY)));
    Map<String, String> labels = Map.of(Stack.NAMESPACE_LABEL, AdmissionFixture.STACK, "a", "b");
    AdmittedRequest admitted =
        fixture.apply(stackWith(new DesiredNetwork("shop_net", labels, false, OVERLAY)));
    assertThat(AdmissionFixture.describeChanges(admitted)).contains("network shop_net updated");
    assertThat(fixture.state().resources(Kind.NETWORK))
        .singleElement()
        .extracting(network -> network.meta().labels())
        .isEqualTo(labels);
  }

  @Test
  void rejectsNetworkSettingsChange() {
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.apply(stackWith(owned("shop_net", OVERLAY)));
    assertThat(fixture.applyRejection(stackWith(owned("shop_net", ATTACHABLE))))
        .isEqualTo(
            new Rejection.Invalid(
                "network shop_net already exists with different settings, which cannot be changed;"
                    + " use a different name or remove the stack first"));
  }

  @Test
  void rejectsNameOfNetworkOutsideStack() {
    assertThat(
            withExistingNetwork("shop_net").applyRejection(stackWith(owned("shop_net", OVERLAY))))
        .isEqualTo(new Rejection.NetworkExists("shop_net"));
  }

  @Test
  void rejectsInvalidNetworkName() {
    assertThat(AdmissionFixture.empty().applyRejection(stackWith(owned("shop net", OVERLAY))))
        .isInstanceOfSatisfying(
            Rejection.Invalid.class,
            rejection ->
                assertThat(rejection.message())
                    .startsWith("network name 'shop net' may contain only"));
  }

  @Test
  void externalNetworkMustExist() {
    assertThat(AdmissionFixture.empty().applyRejection(stackWith(external("shared"))))
        .isEqualTo(
            new Rejection.Invalid(
                "network \"shared\" is declared as external, but could not be found. You need to"
                    + " create a swarm-scoped network before the stack is deployed"));
    AdmissionFixture fixture = withExistingNetwork("shared");
    fixture.apply(stackWith(external("shared"), attached("shared")));
    assertThat(fixture.state().serviceByName("shop_web")).isPresent();
  }

  @Test
  void conflictsWhenNetworkWasDeletedAfterAdmission() {
    AdmissionFixture fixture = withExistingNetwork("shared");
    AdmittedRequest stale =
        fixture.evaluate(apply(stackWith(external("shared"), attached("shared"))));
    fixture.and(List.of(new Mutation.Delete(Kind.NETWORK, Samples.id("shared"))));
    assertThat(fixture.commit(stale.transaction()))
        .isInstanceOf(TransactionOutcome.Conflicted.class);
    assertThat(fixture.state().serviceByName("shop_web")).isEmpty();
  }

  @Test
  void rejectsAttachmentToUnknownNetwork() {
    assertThat(
            AdmissionFixture.empty().applyRejection(AdmissionFixture.services(attached("nowhere"))))
        .isEqualTo(new Rejection.NotFound("network nowhere not found"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"host", "bridge", "none"})
  void acceptsPredefinedEngineNetworks(String name) {
    AdmissionFixture fixture = AdmissionFixture.empty();
    fixture.apply(stackWith(external(name), attached(name)));
    assertThat(fixture.state().count(Kind.NETWORK)).isZero();
    assertThat(fixture.state().serviceByName("shop_web")).isPresent();
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      value = {
        "10.9.0.1 | 10.9.0.1 is not an assignable address: it must be in 10.9.0.0/24",
        "10.8.0.9 | 10.8.0.9 is not an assignable address: it must be in 10.9.0.0/24",
        "10.9.0.7 | 10.9.0.7 is already used by service",
      })
  void rejectsStaticVipThatIsUnassignableOrInUse(String address, String problem) {
    Network.Spec fixedSubnet =
        new Network.Spec("overlay", false, false, false, Map.of(), List.of("10.9.0.0/24"));
    ServiceSpec other =
        SpecModifier.staticVip("shop_net", "10.9.0.7").apply(AdmissionFixture.inStack("other", 1));
    ServiceSpec web =
        SpecModifier.staticVip("shop_net", address).apply(AdmissionFixture.inStack("shop_web", 1));
    assertThat(
            AdmissionFixture.empty()
                .applyRejection(stackWith(owned("shop_net", fixedSubnet), other, web)))
        .isInstanceOfSatisfying(
            Rejection.Invalid.class,
            rejection ->
                assertThat(rejection.message())
                    .contains(": networks.shop_net.ipv4_address: " + problem));
  }

  @Test
  void staticVipRequiresFixedSubnetAndVipEndpointMode() {
    ServiceSpec web =
        SpecModifier.staticVip("shop_net", "10.0.1.7")
            .apply(AdmissionFixture.inStack("shop_web", 1));
    assertThat(
            AdmissionFixture.empty()
                .applyRejection(stackWith(owned("shop_net", OVERLAY), web))
                .toString())
        .contains("set ipam.config.subnet on the network");
    ServiceSpec dnsrr = SpecModifier.dnsRoundRobin().apply(web);
    assertThat(
            AdmissionFixture.empty()
                .applyRejection(stackWith(owned("shop_net", OVERLAY), dnsrr))
                .toString())
        .contains("a service with endpoint_mode dnsrr has none");
  }

  @Test
  void rejectsAttachmentToIngressNetwork() {
    assertThat(
            AdmissionFixture.empty().applyRejection(AdmissionFixture.services(attached("ingress"))))
        .isEqualTo(
            new Rejection.Invalid(
                "Service cannot be explicitly attached to the ingress network \"ingress\""));
  }
}

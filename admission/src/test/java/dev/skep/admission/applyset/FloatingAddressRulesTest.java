package dev.skep.admission.applyset;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.admission.AdmissionFixture.Operation;
import dev.skep.admission.decision.Request;
import dev.skep.admission.node.NewNode;
import dev.skep.admission.payload.StagedPayloads;
import dev.skep.admission.restore.RestoreAdmission;
import dev.skep.api.intent.DesiredFloatingAddress;
import dev.skep.api.intent.DesiredNetwork;
import dev.skep.api.intent.DesiredObject;
import dev.skep.api.intent.DesiredObjects;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.HealthReason;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.state.Backup;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.api.value.Cidr;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.controllers.placement.AddressCandidates;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FloatingAddressRulesTest {
  private static final FloatingAddress.Hook HOOK =
      new FloatingAddress.Hook(
          "dns:1", List.of("update"), Map.of(), Map.of(), Duration.ofMinutes(1));
  private static final DesiredFloatingAddress FRONT = address("front", "10.0.0.50");

  private final AdmissionFixture fixture =
      AdmissionFixture.with(
          new Mutation.Put(Samples.cluster()),
          new Mutation.Put(Samples.node("a")),
          new Mutation.DescribeNode(
              Samples.id("a"),
              Samples.node("a")
                  .description()
                  .withDataPathAddress("fd00:0:0:0:0:0:0:1")
                  .withNetwork(
                      NodeNetworkStatus.healthy(1500)
                          .withRoutes(List.of(Cidr.parse("10.0.0.0/24"))))));

  private static DesiredFloatingAddress address(String name, String address) {
    return new DesiredFloatingAddress(
        name, Map.of(), new FloatingAddress.Spec(address, "", List.of(), null));
  }

  private static DesiredFloatingAddress routed(String address) {
    return new DesiredFloatingAddress(
        "front", Map.of(), FRONT.spec().withAddress(address).withOnMove(HOOK));
  }

  private static Operation apply(String set, DesiredObject... objects) {
    ApplyOptions options = new ApplyOptions(Optional.of(set), true, List.of());
    return (state, request) ->
        ApplySetAdmission.apply(
            state, request, DesiredObjects.of(objects), StagedPayloads.none(), options);
  }

  private FloatingAddress stored() {
    return fixture.state().floatingAddresses().findFirst().orElseThrow();
  }

  @ParameterizedTest
  @CsvSource({
    "10.0.0.1, address of node a",
    "fd00::1, address of node a",
    "10.0.0.50, is also floating address front",
    "10.0.0.0, network address of 10.0.0.0/24",
    "10.0.0.255, broadcast address of 10.0.0.0/24",
    "10.7.0.5, not on the network of any node"
  })
  void rejectsUnusableAddress(String address, String problem) {
    fixture.request(apply("edge", FRONT));

    assertThat(fixture.rejection(apply("other", address("second", address))).message())
        .contains(problem);
  }

  @Test
  void addressMayBeElsewhereIfAHookRoutesItOrTheNetworksAreUnknown() {
    assertThat(fixture.admits(apply("edge", routed("10.7.0.5")))).isTrue();
    assertThat(fixture.admits(apply("edge", address("front", "fd07::5")))).isTrue();

    fixture.and(List.of(new Mutation.Put(Samples.node("b"))));

    assertThat(fixture.admits(apply("edge", address("front", "10.7.0.5")))).isTrue();
  }

  @Test
  void addressAndOverlaySubnetExcludeEachOtherInAnyOrder() {
    DesiredNetwork network =
        new DesiredNetwork(
            "back",
            Map.of(),
            false,
            new Network.Spec(
                "overlay",
                false,
                false,
                false,
                Map.of(),
                List.of("10.7.0.0/24"),
                List.of(),
                List.of()));
    DesiredFloatingAddress inside = routed("10.7.0.5");

    assertThat(fixture.rejection(apply("edge", network, inside)).message())
        .contains("of network back");
    fixture.request(apply("edge", inside));
    assertThat(fixture.rejection(apply("other", network)).message())
        .contains("contains floating address front");
    fixture.request(apply("edge", FRONT));
    fixture.request(apply("other", network));
    assertThat(fixture.rejection(apply("edge", inside)).message()).contains("of network back");
  }

  @Test
  void onlyAChangeOfTheSpecStartsANewGeneration() {
    fixture.request(apply("edge", FRONT));
    FloatingAddress first = stored();

    fixture.request(
        apply("edge", new DesiredFloatingAddress("front", Map.of("a", "b"), FRONT.spec())));
    assertThat(stored().generation()).isEqualTo(first.generation());

    fixture.request(apply("edge", address("front", "10.0.0.51")));
    assertThat(stored().generation()).isGreaterThan(first.generation());
    assertThat(stored().routerId()).isEqualTo(first.routerId());
  }

  @Test
  void addressCanBeRenamedInOneApply() {
    fixture.request(apply("edge", FRONT));

    fixture.request(apply("edge", address("renamed", "10.0.0.50")));

    assertThat(stored().meta().name()).isEqualTo("renamed");
  }

  @Test
  void concurrentRequestsCannotCreateTheSameAddress() {
    Transaction concurrent =
        fixture.evaluate(apply("other", address("second", "10.0.0.50"))).transaction();
    fixture.request(apply("edge", FRONT));

    assertThat(fixture.commit(concurrent)).isInstanceOf(TransactionOutcome.Rejected.class);
  }

  @Test
  void addressCannotChangeToOneThatAConcurrentRequestCreates() {
    fixture.request(apply("edge", FRONT));
    Transaction change =
        fixture.evaluate(apply("edge", address("front", "10.0.0.51"))).transaction();
    fixture.request(apply("other", address("second", "10.0.0.51")));

    assertThat(fixture.commit(change)).isInstanceOf(TransactionOutcome.Rejected.class);
  }

  @Test
  void addressesCanBeSwappedInOneApply() {
    fixture.request(apply("edge", FRONT, address("second", "10.0.0.51")));

    fixture.request(apply("edge", address("front", "10.0.0.51"), address("second", "10.0.0.50")));

    assertThat(stored().spec().address()).isEqualTo("10.0.0.51");
  }

  @Test
  void numberOfAddressesIsLimited() {
    fixture.request(
        apply(
            "edge",
            IntStream.range(0, FloatingAddress.MAX_ADDRESSES)
                .mapToObj(i -> address("a" + i, "10.0.0." + (100 + i)))
                .toArray(DesiredObject[]::new)));

    assertThat(fixture.rejection(apply("other", FRONT)).message()).contains("at most 16");
  }

  @Test
  void requiresFeatureLevelTwo() {
    assertThat(
            FeatureLevel.checkTransaction(
                    fixture.state(), fixture.evaluate(apply("edge", FRONT)).transaction())
                .orElseThrow())
        .contains("requires feature level 2", "skep cluster finalize");
  }

  @Test
  void restoredAddressExcludesNewNodesUntilAForcedApply() {
    fixture.request(apply("edge", routed("")));
    Instant now = fixture.state().time().plusSeconds(3600);
    ClusterState restored =
        RestoreAdmission.restore(
            new Backup(fixture.state().time(), "0.1.0", "key", fixture.state()),
            new Request(Samples.id("restore"), now, "restore"),
            new NewNode(
                Samples.id("copy"),
                Node.Role.MANAGER,
                Node.Availability.ACTIVE,
                Samples.node("copy").description(),
                Optional.of(new Node.Manager("10.0.0.9:2377", "10.0.0.9:2378"))),
            Duration.ofHours(1));
    FloatingAddress address = restored.floatingAddress(stored().id()).orElseThrow();

    assertThat(AddressCandidates.of(restored, address).nodes())
        .map(Node::id)
        .containsExactly(Samples.id("a"));
    assertThat(new ClusterHealth(restored, now).of(address).knownReason())
        .isEqualTo(HealthReason.RESTORE_UNCONFIRMED);

    fixture.and(List.of(new Mutation.Put(address)));
    assertThat(fixture.request(apply("edge", routed(""))).warnings())
        .anyMatch(it -> it.reason() == ChangeRisk.ADDRESS_TAKEOVER && it.requiresForce());
    assertThat(stored().restoredAt()).isNull();
  }
}

package dev.skep.controllers.network;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.FloatingAddressStatus;
import dev.skep.api.model.FloatingAddressStatus.HookState;
import dev.skep.api.model.FloatingAddressStatus.Readiness;
import dev.skep.api.model.Ingress;
import dev.skep.api.model.Node;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.agent.AssignedAddress;
import dev.skep.api.wire.agent.NetworkEdit;
import dev.skep.api.wire.agent.NetworkStateLine;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.SessionMessage;
import dev.skep.api.wire.codec.SessionCodec;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.Plan;
import dev.skep.controllers.ingress.FloatingAddressController;
import dev.skep.controllers.placement.AddressCandidates;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class AddressAssignmentsTest {
  private static final UnaryOperator<FloatingAddressStatus> HOLDING =
      it -> it.withHeldSince(Instant.EPOCH);

  private ClusterFixture cluster = ClusterFixture.nodes("a", "b", "c");

  private List<AssignedAddress> assigned(String node) {
    return ClusterNetworks.of(cluster.state()).forNode(Samples.id(node)).floatingAddresses();
  }

  private List<String> nodesWith(Predicate<AssignedAddress> condition) {
    return cluster
        .state()
        .nodes()
        .map(it -> it.meta().name())
        .filter(it -> assigned(it).stream().anyMatch(condition))
        .toList();
  }

  private List<String> preferred(String address) {
    return nodesWith(it -> it.name().equals(address) && it.rank() == 0);
  }

  @Test
  void addressesThatAreCreatedTogetherPreferDifferentNodes() {
    List.of("x", "y", "z").forEach(name -> cluster.floatingAddress(name, it -> it));

    assertThat(nodesWith(it -> it.rank() == 0)).hasSize(3);
  }

  @Test
  void laterAddressPrefersTheNodeThatHoldsNone() {
    cluster.floatingAddress("x", it -> it).reportAddress("a", "x", HOLDING);
    cluster.floatingAddress("y", it -> it).reportAddress("c", "y", HOLDING);
    cluster.floatingAddress("later", it -> it);

    assertThat(preferred("later")).containsExactly("b");
  }

  @Test
  void pausedAndDedicatedNodesRankLastButDoNotLeave() {
    cluster.floatingAddress("x", it -> it).floatingAddress("y", it -> it);
    cluster.node("a", Node.Availability.PAUSE).put(cluster.node("b").withDedicated("db"));

    assertThat(nodesWith(it -> it.rank() == 0)).containsExactly("c");
    assertThat(nodesWith(it -> !it.leaving())).hasSize(3);
  }

  @Test
  void nodesThatCannotRunTheProxyLeaveWhileItExists() {
    cluster.floatingAddress("x", it -> it);
    cluster.commit(
        Plan.of(
            Samples.create(
                ProxyService.spec(
                    Ingress.Spec.DEFAULTS.withConstraints(List.of("node.hostname==b"))))));
    assertThat(preferred("x")).containsExactly("b");
    assertThat(nodesWith(it -> it.leaving() && it.needsProxy()))
        .containsExactlyInAnyOrder("a", "c");

    cluster.removeService(ProxyService.NAME);
    assertThat(nodesWith(it -> it.leaving() || it.needsProxy())).isEmpty();
  }

  @Test
  void formerCandidateHandsOverAndGetsAdvertisementsUntilItWithdraws() {
    cluster
        .floatingAddress("x", it -> it.withConstraints(List.of("node.hostname!=a")))
        .reportAddress("a", "x", HOLDING);
    assertThat(nodesWith(AssignedAddress::leaving)).containsExactly("a");

    cluster.reportAddress("a", "x", it -> it);
    assertThat(assigned("a")).isEmpty();
    assertThat(assigned("b").getFirst().candidates()).hasSize(3);

    cluster.reportNetwork("a", it -> it);
    assertThat(assigned("b").getFirst().candidates()).hasSize(2);
  }

  @Test
  void excludedHolderKeepsARoutedAddressUntilTheHookOfItsSuccessorHasSucceeded() {
    FloatingAddress.Hook hook =
        new FloatingAddress.Hook(
            "cloud:1", List.of("assign"), Map.of(), Map.of(), Duration.ofMinutes(1));
    cluster.floatingAddress(
        "x", it -> it.withOnMove(hook).withConstraints(List.of("node.hostname!=a")));
    reportHolder("a", HookState.SUCCEEDED);

    cluster.reportAddress("a", "x", it -> it);
    reportHolder("b", HookState.PENDING);
    assertThat(assigned("a").getFirst().candidates()).doesNotContain(Samples.id("a"));

    reportHolder("b", HookState.SUCCEEDED);
    assertThat(assigned("a")).isEmpty();
  }

  private void reportHolder(String node, HookState hook) {
    cluster.reportAddress(node, "x", it -> HOLDING.apply(it).withHook(hook));
    cluster.reconcile(new FloatingAddressController(), Samples.id("x"));
  }

  @Test
  void candidateThatMayHaveTheAddressAsItsOwnIsAForeignMachine() {
    UnaryOperator<FloatingAddressStatus> withMac =
        it -> it.withHardwareAddresses(List.of("02:00:00:00:00:01"));
    Reason own = ReasonCode.ADDRESS_CONFIGURED_ON_HOST.of("fd00::1", "eth0");
    cluster.floatingAddress("x", it -> it);

    cluster.reportAddress("a", "x", it -> withMac.apply(it).withProblem(own));
    assertThat(assigned("b").getFirst().hardwareAddresses()).isEmpty();

    cluster.reportAddress("a", "x", it -> withMac.apply(it).withVersion(-1));
    assertThat(assigned("b").getFirst().hardwareAddresses()).isEmpty();

    cluster.reportAddress("a", "x", it -> HOLDING.apply(withMac.apply(it)).withVersion(-1));
    assertThat(assigned("b").getFirst().hardwareAddresses()).hasSize(1);
  }

  @Test
  void removedNodeBecomesAForeignMachine() {
    cluster
        .floatingAddress("x", it -> it)
        .reportAddress("a", "x", it -> it.withHardwareAddresses(List.of("02:00:00:00:00:01")));
    cluster.node("a", Node.State.DOWN);
    assertThat(assigned("b").getFirst().hardwareAddresses()).hasSize(1);

    cluster.apply(new Mutation.Delete(Kind.NODE, Samples.id("a")));
    assertThat(assigned("b").getFirst().hardwareAddresses()).isEmpty();
    assertThat(assigned("b").getFirst().candidates()).hasSize(2);
  }

  @Test
  void largeClusterHasFewCandidatesThatDependOnSuitabilityAndIncludeTheHolder() {
    cluster =
        ClusterFixture.nodes(IntStream.range(0, 20).mapToObj(i -> "n" + i).toArray(String[]::new))
            .floatingAddress("x", it -> it);
    List<Id> before = assigned("n0").getFirst().candidates();
    assertThat(before).hasSize(AddressCandidates.MAX_CANDIDATES);

    String first = preferred("x").getFirst();
    cluster.node(first, Node.State.DOWN);
    assertThat(assigned("n0").getFirst().candidates()).isEqualTo(before);

    cluster.reportAddress(
        first,
        "x",
        it -> it.withReadiness(Readiness.UNABLE).withProblem(ReasonCode.KEEPALIVED_MISSING.of()));
    assertThat(assigned("n0").getFirst().candidates())
        .hasSameSizeAs(before)
        .doesNotContain(Samples.id(first));

    String other =
        nodesWith(it -> it.rank() == before.size()).stream()
            .filter(it -> !it.equals(first))
            .findAny()
            .orElseThrow();
    cluster.reportAddress(other, "x", HOLDING);
    assertThat(assigned(other).getFirst().candidates()).contains(Samples.id(other));
    assertThat(nodesWith(AssignedAddress::leaving)).isEmpty();
  }

  @Test
  void assignmentSurvivesTheWireFormat() {
    NodeNetworks sent =
        ClusterNetworks.of(cluster.floatingAddress("x", it -> it).state()).forNode(Samples.id("a"));
    List<NetworkStateLine> lines = NetworkStateLine.of(sent);
    SessionMessage message =
        new SessionMessage.Networks(1, 1, 1, 1, List.of(new NetworkEdit(0, 0, lines)));

    assertThat(SessionCodec.decode(SessionCodec.encode(message))).isEqualTo(message);
    assertThat(NetworkStateLine.parse(sent.revision(), sent.port(), sent.encryptionPort(), lines))
        .isEqualTo(sent);
  }
}

package dev.skep.controllers.network;

import static dev.skep.api.state.SpecModifier.networks;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Metadata;
import dev.skep.api.model.Network;
import dev.skep.api.model.Network.LoadBalancer;
import dev.skep.api.model.Node;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.wire.agent.NodeNetworks.Endpoint;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.network.AllocationController.Scope;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/**
 * Tests attachable networks. Standalone containers can attach on any node, so every node reserves
 * addresses for them in advance.
 */
class AttachableNetworksTest {
  private static final AllocationController ALLOCATION = new AllocationController();

  private static ClusterFixture fixture(String... subnets) {
    ClusterFixture fixture = ClusterFixture.nodes();
    for (String name : List.of("a", "b", "c")) {
      Node.Status status = new Node.Status(Node.State.READY, "", "host-" + name);
      fixture.node(name, node -> node.withStatus(status));
    }
    Network.Spec spec = new Network.Spec("overlay", true, false, false, Map.of(), List.of(subnets));
    return allocate(
        fixture.put(new Network(Metadata.of(Samples.id("net"), "net", Map.of()), spec)));
  }

  private static ClusterFixture allocate(ClusterFixture fixture) {
    return fixture.reconcile(ALLOCATION, Scope.CLUSTER);
  }

  private static List<String> nodeAllocations(ClusterFixture fixture) {
    return Objects.requireNonNull(fixture.state().network(Samples.id("net")).orElseThrow().status())
        .loadBalancers()
        .stream()
        .map(LoadBalancer::toString)
        .map(text -> text.replaceAll(".*address=([0-9.]+), standaloneBlock=(.*)]", "$1 $2"))
        .sorted()
        .toList();
  }

  @Test
  void allocatesLoadBalancerAndAddressBlockForEveryNode() {
    ClusterFixture fixture = fixture();
    assertThat(nodeAllocations(fixture))
        .containsExactly(
            "10.0.1.2 10.0.1.240/29", "10.0.1.3 10.0.1.232/29", "10.0.1.4 10.0.1.224/29");
    assertThat(fixture.state().networkUsage("net").allocatedCount()).isEqualTo(27);
    fixture.assertSettled(ALLOCATION, Scope.CLUSTER);
  }

  @Test
  void reusesAddressBlockOfRemovedNode() {
    ClusterFixture fixture = fixture();
    List<String> before = nodeAllocations(fixture);
    fixture.apply(new Mutation.Delete(dev.skep.api.value.Kind.NODE, Samples.id("b")));
    assertThat(nodeAllocations(fixture)).hasSize(2);
    assertThat(fixture.state().networkUsage("net").allocatedCount()).isEqualTo(18);
    assertThat(nodeAllocations(allocate(fixture.node("d", node -> node)))).isEqualTo(before);
    fixture.assertSettled(ALLOCATION, Scope.CLUSTER);
  }

  @Test
  void limitsAddressBlocksToHalfOfSubnetAndReportsShortage() {
    ClusterFixture fixture = fixture("10.7.0.0/27");
    assertThat(nodeAllocations(fixture))
        .containsExactly("10.7.0.2 10.7.0.16/29", "10.7.0.3 null", "10.7.0.4 null");
    assertThat(fixture.waitReason(Samples.id("net")))
        .isEqualTo(
            "network net cannot reserve 8 addresses for standalone containers on every node; use a"
                + " network with a larger subnet; affected nodes: 2");
    fixture.assertSettled(ALLOCATION, Scope.CLUSTER);

    fixture.apply(new Mutation.Delete(dev.skep.api.value.Kind.NODE, Samples.id("a")));
    fixture.apply(new Mutation.Delete(dev.skep.api.value.Kind.NODE, Samples.id("b")));
    allocate(fixture);
    assertThat(nodeAllocations(fixture)).singleElement().asString().endsWith("10.7.0.16/29");
    assertThat(fixture.waitReason(Samples.id("net"))).isEmpty();
  }

  @Test
  void nodeWithoutTasksReceivesNetworkAndAllRemoteEndpoints() {
    ClusterFixture fixture = fixture();
    fixture.service("web", 1, networks("net"));
    allocate(fixture.tasks("web", "1 running@a"));
    Overlay overlay =
        ClusterNetworks.of(fixture.state()).forNode(Samples.id("c")).overlays().getFirst();
    LoadBalancer localLoadBalancer =
        Objects.requireNonNull(fixture.state().network(Samples.id("net")).orElseThrow().status())
            .findLoadBalancer(Samples.id("c"))
            .orElseThrow();
    assertThat(overlay.standaloneBlock()).isEqualTo(localLoadBalancer.standaloneBlock());
    assertThat(overlay.endpoints())
        .hasSize(2 * 9 + 1)
        .extracting(Endpoint::address)
        .doesNotContainAnyElementsOf(
            Objects.requireNonNull(localLoadBalancer.standaloneBlock()).addresses());
  }
}

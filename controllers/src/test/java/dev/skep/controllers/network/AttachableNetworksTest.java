package dev.skep.controllers.network;

import static dev.skep.api.state.SpecModifier.networks;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Metadata;
import dev.skep.api.model.Network;
import dev.skep.api.model.Network.LoadBalancer;
import dev.skep.api.model.Node;
import dev.skep.api.model.NodeNetworkStatus.Attachment;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks.Endpoint;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.controllers.ClusterFixture;
import dev.skep.controllers.network.AllocationController.Scope;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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
        .map(balancer -> balancer.address() + " " + balancer.standaloneBlock())
        .sorted()
        .toList();
  }

  @Test
  void allocatesLoadBalancerAndAddressBlockForEveryNode() {
    ClusterFixture fixture = fixture();
    assertThat(nodeAllocations(fixture))
        .containsExactly(
            "10.0.8.2 10.0.15.192/27", "10.0.8.3 10.0.15.160/27", "10.0.8.4 10.0.15.128/27");
    assertThat(fixture.state().networkUsage("net").allocatedCount()).isEqualTo(3 * 33);
    fixture.assertSettled(ALLOCATION, Scope.CLUSTER);
  }

  @Test
  void reusesAddressBlockOfRemovedNode() {
    ClusterFixture fixture = fixture();
    List<String> before = nodeAllocations(fixture);
    fixture.apply(new Mutation.Delete(dev.skep.api.value.Kind.NODE, Samples.id("b")));
    assertThat(nodeAllocations(fixture)).hasSize(2);
    assertThat(fixture.state().networkUsage("net").allocatedCount()).isEqualTo(2 * 33);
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
        .hasSize(2 * 33 + 1)
        .extracting(Endpoint::address)
        .doesNotContainAnyElementsOf(
            Objects.requireNonNull(localLoadBalancer.standaloneBlock()).addresses());
  }

  @ParameterizedTest(name = "{0}: {1} addresses")
  @CsvSource({"10.7.0.0/16, 256", "10.7.0.0/20, 64", "10.7.0.0/24, 16", "10.7.0.0/26, 8"})
  void blockSizeFollowsSubnetSizeIfAllNodesFit(String subnet, long size) {
    assertThat(status(fixture(subnet)).standaloneBlocks())
        .extracting(Cidr::size)
        .containsExactly(size, size, size);
  }

  private static Network.Status status(ClusterFixture fixture) {
    return Objects.requireNonNull(
        fixture.state().network(Samples.id("net")).orElseThrow().status());
  }

  private static void reportContainers(ClusterFixture fixture, String node, String... addresses) {
    List<Attachment> attachments =
        Stream.of(addresses)
            .map(address ->
                new Attachment(
                    Samples.id("net"),
                    "c1",
                    Ipv4.parse(address),
                    List.of("db"),
                    List.of(Ipv4.parse("172.17.0.2"))))
            .toList();
    fixture.reportNetwork(node, status -> status.withAttachments(attachments));
  }

  private static Overlay overlayFor(ClusterFixture fixture, String node) {
    return ClusterNetworks.of(fixture.state()).forNode(Samples.id(node)).overlays().getFirst();
  }

  @Test
  void doesNotAllocateAddressesOfStandaloneContainers() {
    ClusterFixture fixture = fixture("10.7.0.0/16");
    reportContainers(fixture, "a", "10.7.0.5", "10.7.251.200");

    assertThat(nodeAllocations(allocate(fixture.node("d", node -> node))))
        .contains("10.7.0.6 10.7.250.0/24");
  }

  @Test
  void announcesStandaloneContainerWithChosenAddressToAllNodes() {
    ClusterFixture fixture = fixture("10.7.0.0/24");
    reportContainers(fixture, "a", "10.7.0.77");

    assertThat(overlayFor(fixture, "a").containers())
        .singleElement()
        .satisfies(local -> assertThat(local.attachment().otherAddresses()).hasSize(1));
    Overlay remote = overlayFor(fixture, "b");
    assertThat(remote.endpoints()).contains(new Endpoint(Ipv4.parse("10.7.0.77"), "host-a"));
    assertThat(remote.containers())
        .singleElement()
        .satisfies(container -> {
          assertThat(container.attachment().names()).containsExactly("db");
          assertThat(container.attachment().otherAddresses()).isEmpty();
        });
    assertThat(overlayFor(fixture.node("a", Node.State.DOWN), "b").containers()).isEmpty();
  }

  @Test
  void ignoresStandaloneContainerWhoseAddressBelongsToSomethingElse() {
    ClusterFixture fixture = fixture("10.7.0.0/24");
    String own =
        Objects.requireNonNull(overlayFor(fixture, "a").standaloneBlock()).first().toString();
    Overlay other = overlayFor(fixture, "b");
    String foreign = Objects.requireNonNull(other.standaloneBlock()).first().toString();
    reportContainers(
        fixture, "a", own, foreign, String.valueOf(other.loadBalancer()), "10.7.0.1", "10.8.0.9");

    assertThat(overlayFor(fixture, "c").containers())
        .extracting(container -> container.attachment().address().toString())
        .containsExactly(own);
  }
}

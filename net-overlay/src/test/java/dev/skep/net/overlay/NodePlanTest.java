package dev.skep.net.overlay;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Protocol;
import dev.skep.api.wire.agent.NodeNetworks.Endpoint;
import dev.skep.api.wire.agent.NodeNetworks.IngressPort;
import dev.skep.api.wire.agent.NodeNetworks.Service;
import dev.skep.net.netlink.InterfaceAddresses.InterfaceAddress;
import dev.skep.net.netlink.Link;
import dev.skep.net.netlink.MacAddress;
import dev.skep.net.netlink.Neighbors.FdbEntry;
import dev.skep.net.netlink.Neighbors.Neighbor;
import dev.skep.net.netlink.NetlinkRequest;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class NodePlanTest {
  private static final int VNI = 7;
  private static final int MTU = 1450;
  private static final Ipv4 BALANCER = Ipv4.parse("10.0.0.3");
  private static final Ipv4 TASK = Ipv4.parse("10.0.0.9");
  private static final InetAddress LOCAL_HOST = InetAddress.ofLiteral("192.0.2.1");
  private static final InetAddress REMOTE_HOST = InetAddress.ofLiteral("192.0.2.2");
  private static final Link.Tunnel TUNNEL = new Link.Tunnel(VNI, LOCAL_HOST, Overlays.PORT);

  /** An address on another node. Its FDB and neighbor entries already exist. */
  private static final Ipv4 OTHER = Ipv4.parse("10.0.0.4");

  private static final List<Endpoint> REMOTE_ENDPOINTS = List.of(endpoint(OTHER));

  private static final Link BRIDGE = link(1, "skep7", 0);
  private static final Link VXLAN =
      new Link(2, "skep-vx7", Link.VXLAN, BRIDGE.index(), MTU, true, null, TUNNEL, null);
  private static final Link PORT = link(3, "skep-lb7", BRIDGE.index());

  private static Endpoint endpoint(Ipv4 address) {
    return new Endpoint(address, REMOTE_HOST.getHostAddress());
  }

  private static FdbEntry fdbEntry(Ipv4 address) {
    return new FdbEntry(VXLAN.index(), MacAddress.of(address), REMOTE_HOST);
  }

  private static Neighbor neighbor(Ipv4 address) {
    return new Neighbor(VXLAN.index(), address, MacAddress.of(address));
  }

  private static Link link(int index, String name, int master) {
    String kind = name.matches("skep\\d+") ? "bridge" : "";
    return new Link(index, name, kind, master, MTU, true, null, null, null);
  }

  private static Segment segment(List<Endpoint> endpoints, Service... services) {
    return Overlays.segment(
        Overlays.overlay(VNI, BALANCER, endpoints, List.of(services)), LOCAL_HOST);
  }

  private static NodePlan plan(NamespaceState node, Set<Integer> loadBalancers) {
    return new NodePlan(node, loadBalancers, List.of(), Map.of());
  }

  private static NamespaceState node(Link... links) {
    return node(Set.of(fdbEntry(OTHER)), Set.of(neighbor(OTHER)), links);
  }

  private static NamespaceState node(
      Set<FdbEntry> fdbEntries, Set<Neighbor> neighbors, Link... links) {
    return new NamespaceState(
        Arrays.asList(links),
        Stream.of(links)
            .filter(link -> link.name().equals("skep7"))
            .map(link -> new InterfaceAddress(link.index(), Overlays.RANGE.first().plus(1), 16))
            .toList(),
        List.of(),
        Map.of(VXLAN.index(), fdbEntries),
        Map.of(VXLAN.index(), neighbors),
        Map.of(),
        Optional.empty());
  }

  private static List<String> describe(List<KernelOperation> operations) {
    return operations.stream().flatMap(NodePlanTest::describe).toList();
  }

  private static Stream<String> describe(KernelOperation operation) {
    return switch (operation) {
      case KernelOperation.UpdateDevices devices ->
          devices.requests().stream().map(NetlinkRequest::operation);
      case KernelOperation.UpdateNeighbors entries ->
          entries.requests().stream().map(NetlinkRequest::operation);
      default -> Stream.of(operation.getClass().getSimpleName());
    };
  }

  @Test
  void createsMissingBridgeFirst() {
    assertThat(describe(plan(node(), Set.of()).operations(segment(REMOTE_ENDPOINTS))))
        .containsExactly("create bridge skep7");
  }

  @Test
  void deletesUnencryptedTunnelOfEncryptedNetworkBeforeAnythingCanFail() {
    Segment clear = segment(REMOTE_ENDPOINTS);
    Segment encrypted =
        new Segment(
            clear.overlay().withEncrypted(true),
            TUNNEL,
            MTU,
            clear.remoteHosts(),
            clear.loadBalancerConfig());

    assertThat(describe(plan(node(BRIDGE, VXLAN), Set.of()).operations(encrypted)))
        .containsExactly("delete skep-vx7", "CreateLoadBalancer", "CreateEncryptedTunnel");
  }

  @Test
  void ignoresEndpointsOnHostsWithInvalidAddressesOrAnotherFamily() {
    Segment segment =
        segment(
            List.of(
                endpoint(OTHER),
                new Endpoint(TASK, "fd00::4"),
                new Endpoint(TASK.plus(1), "not an address")));

    assertThat(plan(node(BRIDGE, VXLAN, PORT), Set.of(VNI)).operations(segment)).isEmpty();
  }

  @Test
  void plansOnlyTheDifferenceToTheAppliedEntries() {
    Map<Ipv4, InetAddress> applied = Map.of(OTHER, REMOTE_HOST, TASK.plus(1), REMOTE_HOST);
    NodePlan plan =
        new NodePlan(
            node(Set.of(), Set.of(), BRIDGE, VXLAN, PORT),
            Set.of(VNI),
            List.of(),
            Map.of(VNI, applied));
    Segment desired = segment(List.of(endpoint(OTHER), endpoint(TASK)));

    assertThat(describe(plan.operations(desired)))
        .containsExactly(
            "add the FDB entry for 02:42:0a:00:00:09 via 192.0.2.2",
            "add the neighbor entry for 10.0.0.9");
    assertThat(describe(plan.staleEntryRemovals(desired)))
        .hasSize(3)
        .allMatch(removal -> removal.matches(".*(10.0.0.10|00:0a).*"));
  }

  @Test
  void createsVxlanDeviceAndLoadBalancerForBridge() {
    assertThat(describe(plan(node(BRIDGE), Set.of()).operations(segment(REMOTE_ENDPOINTS))))
        .containsExactly(
            "CreateLoadBalancer", "create VXLAN device skep-vx7 with VNI 7 on UDP port 4789");
  }

  @Test
  void plansNothingWhenInSync() {
    NodePlan plan = plan(node(BRIDGE, VXLAN, PORT), Set.of(VNI));

    assertThat(plan.operations(segment(REMOTE_ENDPOINTS))).isEmpty();
    assertThat(plan.staleEntryRemovals(segment(REMOTE_ENDPOINTS))).isEmpty();
    assertThat(plan.orphanRemovals(List.of(segment(REMOTE_ENDPOINTS)), Set.of())).isEmpty();
  }

  @Test
  void reattachesDevicesToRecreatedBridge() {
    Link newBridge = link(8, "skep7", 0);

    assertThat(
            describe(
                plan(node(newBridge, VXLAN, PORT), Set.of(VNI))
                    .operations(segment(REMOTE_ENDPOINTS))))
        .containsExactly("attach skep-lb7 to its bridge", "attach skep-vx7 to its bridge");
  }

  @Test
  void recreatesVxlanDeviceWithWrongPort() {
    Link old =
        new Link(
            2,
            "skep-vx7",
            Link.VXLAN,
            BRIDGE.index(),
            MTU,
            true,
            null,
            new Link.Tunnel(VNI, LOCAL_HOST, 8472),
            null);

    assertThat(
            describe(
                plan(node(BRIDGE, old, PORT), Set.of(VNI)).operations(segment(REMOTE_ENDPOINTS))))
        .containsExactly(
            "delete skep-vx7", "create VXLAN device skep-vx7 with VNI 7 on UDP port 4789");
  }

  @Test
  void recreatesIncompleteLoadBalancer() {
    assertThat(
            describe(
                plan(node(BRIDGE, VXLAN, PORT), Set.of()).operations(segment(REMOTE_ENDPOINTS))))
        .containsExactly("delete skep-lb7", "CreateLoadBalancer");
    assertThat(
            describe(plan(node(BRIDGE, VXLAN), Set.of(VNI)).operations(segment(REMOTE_ENDPOINTS))))
        .containsExactly("RemoveLoadBalancer", "CreateLoadBalancer");
  }

  @Test
  void addsFdbEntryFirstAndRemovesItLast() {
    List<Endpoint> endpoints = List.of(endpoint(OTHER), endpoint(TASK));
    NamespaceState withEntries =
        node(
            Set.of(fdbEntry(OTHER), fdbEntry(TASK)),
            Set.of(neighbor(OTHER), neighbor(TASK)),
            BRIDGE,
            VXLAN,
            PORT);

    assertThat(
            describe(plan(node(BRIDGE, VXLAN, PORT), Set.of(VNI)).operations(segment(endpoints))))
        .containsExactly(
            "add the FDB entry for 02:42:0a:00:00:09 via 192.0.2.2",
            "add the neighbor entry for 10.0.0.9");
    assertThat(plan(withEntries, Set.of(VNI)).operations(segment(endpoints))).isEmpty();
    assertThat(
            describe(plan(withEntries, Set.of(VNI)).staleEntryRemovals(segment(REMOTE_ENDPOINTS))))
        .containsExactly(
            "remove the neighbor entry for 10.0.0.9",
            "remove the FDB entry for 02:42:0a:00:00:09 via 192.0.2.2",
            "remove the bridge FDB entry for 02:42:0a:00:00:09");
  }

  @Test
  void networkWithoutRemoteEndpointsNeedsNoVxlanDevice() {
    Segment localOnly = segment(List.of());

    assertThat(describe(plan(node(BRIDGE), Set.of()).operations(localOnly)))
        .containsExactly("CreateLoadBalancer");
    assertThat(describe(plan(node(BRIDGE, VXLAN, PORT), Set.of(VNI)).operations(localOnly)))
        .containsExactly("delete skep-vx7");
  }

  @Test
  void ingressLinkExistsOnlyWhilePortsArePublished() {
    Service published =
        Overlays.service(
            Ipv4.parse("10.0.0.2"), List.of(new IngressPort(Protocol.TCP, 8080, 80)), List.of());
    Link ingress = link(4, "skep-in7", 0);
    NamespaceState found = node(BRIDGE, VXLAN, PORT, ingress);

    assertThat(
            describe(
                plan(node(BRIDGE, VXLAN, PORT), Set.of(VNI))
                    .operations(segment(REMOTE_ENDPOINTS, published))))
        .containsExactly("CreateIngress");
    assertThat(describe(plan(found, Set.of(VNI)).operations(segment(REMOTE_ENDPOINTS, published))))
        .containsExactly(
            "add address " + new InterfaceAddress(4, LoadBalancerPlan.HOST_ADDRESS, 30));
    assertThat(describe(plan(found, Set.of(VNI)).operations(segment(REMOTE_ENDPOINTS))))
        .containsExactly("delete skep-in7");
  }

  @Test
  void removesOnlyDevicesOfDeletedNetworks() {
    NamespaceState found = node(BRIDGE, VXLAN, PORT, link(5, "eth0", 0), link(6, "skep-vpn", 0));

    assertThat(describe(plan(found, Set.of(VNI)).orphanRemovals(List.of(), Set.of())))
        .containsExactly(
            "delete skep7", "delete skep-vx7", "delete skep-lb7", "RemoveLoadBalancer");
  }

  @Test
  void keepsBridgeThatHasAContainerOrWasJustPrepared() {
    List<ContainerPort> attached =
        List.of(new ContainerPort(link(9, "veth1", BRIDGE.index()), List.of()));

    assertThat(
            new NodePlan(node(BRIDGE), Set.of(), attached, Map.of())
                .orphanRemovals(List.of(), Set.of()))
        .isEmpty();
    assertThat(plan(node(BRIDGE), Set.of()).orphanRemovals(List.of(), Set.of(VNI))).isEmpty();
  }
}

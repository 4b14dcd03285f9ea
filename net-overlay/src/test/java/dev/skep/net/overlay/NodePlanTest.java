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
      new Link(2, "skep-vx7", Link.VXLAN, BRIDGE.index(), MTU, true, null, TUNNEL);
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
    return new Link(index, name, "", master, MTU, true, null, null);
  }

  private static Segment segment(List<Endpoint> endpoints, Service... services) {
    return Segment.of(
        Overlays.overlay(VNI, BALANCER, endpoints, List.of(services)),
        TUNNEL,
        MTU,
        LoadBalancerMode.NFTABLES);
  }

  private static NamespaceState node(Link... links) {
    return node(Set.of(fdbEntry(OTHER)), Set.of(neighbor(OTHER)), links);
  }

  private static NamespaceState node(
      Set<FdbEntry> fdbEntries, Set<Neighbor> neighbors, Link... links) {
    return new NamespaceState(
        Arrays.asList(links),
        List.of(),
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
  void plansNothingUntilBridgeExists() {
    assertThat(new NodePlan(node(), Set.of()).operations(segment(REMOTE_ENDPOINTS))).isEmpty();
  }

  @Test
  void createsVxlanDeviceAndLoadBalancerForBridge() {
    assertThat(describe(new NodePlan(node(BRIDGE), Set.of()).operations(segment(REMOTE_ENDPOINTS))))
        .containsExactly(
            "CreateLoadBalancer", "create VXLAN device skep-vx7 with VNI 7 on UDP port 4789");
  }

  @Test
  void plansNothingWhenInSync() {
    NodePlan plan = new NodePlan(node(BRIDGE, VXLAN, PORT), Set.of(VNI));

    assertThat(plan.operations(segment(REMOTE_ENDPOINTS))).isEmpty();
    assertThat(plan.staleEntryRemovals(segment(REMOTE_ENDPOINTS))).isEmpty();
    assertThat(plan.orphanRemovals(List.of(segment(REMOTE_ENDPOINTS)))).isEmpty();
  }

  @Test
  void reattachesDevicesToRecreatedBridge() {
    Link newBridge = link(8, "skep7", 0);

    assertThat(
            describe(
                new NodePlan(node(newBridge, VXLAN, PORT), Set.of(VNI))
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
            new Link.Tunnel(VNI, LOCAL_HOST, 8472));

    assertThat(
            describe(
                new NodePlan(node(BRIDGE, old, PORT), Set.of(VNI))
                    .operations(segment(REMOTE_ENDPOINTS))))
        .containsExactly(
            "delete skep-vx7", "create VXLAN device skep-vx7 with VNI 7 on UDP port 4789");
  }

  @Test
  void recreatesIncompleteLoadBalancer() {
    assertThat(
            describe(
                new NodePlan(node(BRIDGE, VXLAN, PORT), Set.of())
                    .operations(segment(REMOTE_ENDPOINTS))))
        .containsExactly("delete skep-lb7", "CreateLoadBalancer");
    assertThat(
            describe(
                new NodePlan(node(BRIDGE, VXLAN), Set.of(VNI))
                    .operations(segment(REMOTE_ENDPOINTS))))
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
            describe(
                new NodePlan(node(BRIDGE, VXLAN, PORT), Set.of(VNI))
                    .operations(segment(endpoints))))
        .containsExactly(
            "add the FDB entry for 02:42:0a:00:00:09 via 192.0.2.2",
            "add the neighbor entry for 10.0.0.9");
    assertThat(new NodePlan(withEntries, Set.of(VNI)).operations(segment(endpoints))).isEmpty();
    assertThat(
            describe(
                new NodePlan(withEntries, Set.of(VNI))
                    .staleEntryRemovals(segment(REMOTE_ENDPOINTS))))
        .containsExactly(
            "remove the neighbor entry for 10.0.0.9",
            "remove the FDB entry for 02:42:0a:00:00:09 via 192.0.2.2",
            "remove the bridge FDB entry for 02:42:0a:00:00:09");
  }

  @Test
  void networkWithoutRemoteEndpointsNeedsNoVxlanDevice() {
    Segment localOnly = segment(List.of());

    assertThat(describe(new NodePlan(node(BRIDGE), Set.of()).operations(localOnly)))
        .containsExactly("CreateLoadBalancer");
    assertThat(describe(new NodePlan(node(BRIDGE, VXLAN, PORT), Set.of(VNI)).operations(localOnly)))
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
                new NodePlan(node(BRIDGE, VXLAN, PORT), Set.of(VNI))
                    .operations(segment(REMOTE_ENDPOINTS, published))))
        .containsExactly("CreateIngress");
    assertThat(
            describe(
                new NodePlan(found, Set.of(VNI)).operations(segment(REMOTE_ENDPOINTS, published))))
        .containsExactly(
            "add address " + new InterfaceAddress(4, LoadBalancerPlan.HOST_ADDRESS, 30));
    assertThat(describe(new NodePlan(found, Set.of(VNI)).operations(segment(REMOTE_ENDPOINTS))))
        .containsExactly("delete skep-in7");
  }

  @Test
  void removesOnlyDevicesOfDeletedNetworks() {
    NamespaceState found = node(BRIDGE, VXLAN, PORT, link(5, "eth0", 0), link(6, "skep-vpn", 0));

    assertThat(describe(new NodePlan(found, Set.of(VNI)).orphanRemovals(List.of())))
        .containsExactly("delete skep-vx7", "delete skep-lb7", "RemoveLoadBalancer");
  }
}

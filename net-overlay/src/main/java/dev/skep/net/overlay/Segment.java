package dev.skep.net.overlay;

import dev.skep.api.model.Network;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Endpoint;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.net.netlink.InterfaceAddresses.InterfaceAddress;
import dev.skep.net.netlink.Link;
import dev.skep.net.nftables.Table;
import java.net.InetAddress;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The desired kernel configuration of one network on this node.
 *
 * @param overlay the network as described by the cluster state
 * @param tunnel the settings of the VXLAN tunnel to other nodes
 * @param mtu the MTU in bytes
 * @param loadBalancerConfig the load balancer configuration, which is derived only from the overlay
 */
record Segment(
    Overlay overlay, Link.Tunnel tunnel, int mtu, LoadBalancerConfig loadBalancerConfig) {
  static Segment of(Overlay overlay, Link.Tunnel tunnel, int mtu, LoadBalancerMode mode) {
    return new Segment(overlay, tunnel, mtu, mode.buildConfig(overlay, Optional.empty()));
  }

  /**
   * Builds the desired configuration for all of a node's networks.
   *
   * @param previous the previous result, from which unchanged load balancer configuration is reused
   */
  static List<Segment> of(
      NodeNetworks networks,
      Underlay underlay,
      LoadBalancerMode mode,
      Collection<Segment> previous) {
    return networks.overlays().stream()
        .map(overlay ->
            new Segment(
                overlay,
                new Link.Tunnel(overlay.vni(), underlay.local(), networks.port()),
                mtu(overlay, underlay),
                loadBalancerConfig(overlay, mode, previous)))
        .toList();
  }

  private static LoadBalancerConfig loadBalancerConfig(
      Overlay overlay, LoadBalancerMode mode, Collection<Segment> previous) {
    Optional<Segment> previousSegment =
        previous.stream().filter(segment -> segment.vni() == overlay.vni()).findFirst();
    return previousSegment
        .filter(segment -> segment.overlay.equals(overlay))
        .map(Segment::loadBalancerConfig)
        .orElseGet(() -> mode.buildConfig(overlay, previousSegment));
  }

  /**
   * Returns the configured MTU, or the largest MTU that the underlay supports if none is
   * configured.
   */
  static int mtu(Overlay overlay, Underlay underlay) {
    return overlay.mtu() == 0 ? underlay.mtu() : overlay.mtu();
  }

  int vni() {
    return overlay.vni();
  }

  /** Returns the nftables table of the network's load balancer. */
  Table rules() {
    return loadBalancerConfig.rules();
  }

  /** Returns a map from each remote overlay address to the address of its host. */
  Map<Ipv4, InetAddress> remoteHosts() {
    return overlay.endpoints().stream()
        .collect(
            Collectors.toMap(
                Endpoint::address,
                endpoint -> InetAddress.ofLiteral(endpoint.host()),
                (first, second) -> second));
  }

  /**
   * Returns the addresses to assign to the load balancer: its own address and the services' virtual
   * IPs.
   */
  Set<InterfaceAddress> loadBalancerAddresses(Link device) {
    int prefix =
        overlay.subnets().stream()
            .map(Network.Subnet::range)
            .filter(range -> range.contains(overlay.loadBalancer()))
            .mapToInt(Cidr::prefix)
            .findFirst()
            .orElse(Integer.SIZE);
    Stream<InterfaceAddress> virtualIps =
        overlay.services().stream()
            .flatMap(service -> Stream.ofNullable(service.address()))
            .map(address -> new InterfaceAddress(device.index(), address, Integer.SIZE));
    InterfaceAddress own = new InterfaceAddress(device.index(), overlay.loadBalancer(), prefix);
    return Stream.concat(Stream.of(own), virtualIps).collect(Collectors.toSet());
  }

  /** Returns whether any service on this network publishes a port on the node's addresses. */
  boolean hasPublishedPorts() {
    return overlay.services().stream()
        .map(NodeNetworks.Service::ports)
        .anyMatch(ports -> !ports.isEmpty());
  }

  /** Returns whether a VNI is not used by any desired network. */
  static boolean isOrphaned(int vni, Collection<Segment> desired) {
    return desired.stream().noneMatch(segment -> segment.vni() == vni);
  }
}

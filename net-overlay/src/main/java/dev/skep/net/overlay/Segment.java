package dev.skep.net.overlay;

import dev.skep.api.model.Network;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.NodeNetworks.Endpoint;
import dev.skep.api.wire.agent.NodeNetworks.IngressPort;
import dev.skep.api.wire.agent.NodeNetworks.Member;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.net.DeviceNames;
import dev.skep.net.netlink.InterfaceAddresses.InterfaceAddress;
import dev.skep.net.netlink.Link;
import dev.skep.net.nftables.Table;
import java.net.InetAddress;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The desired kernel configuration of one network on this node.
 *
 * @param overlay the network as described by the cluster state
 * @param tunnel the settings of the VXLAN tunnel to other nodes
 * @param mtu the MTU in bytes
 * @param remoteHosts the tunnel destination of each address that is on another node
 * @param loadBalancerConfig the load balancer configuration, which is derived only from the overlay
 */
record Segment(
    Overlay overlay,
    Link.Tunnel tunnel,
    int mtu,
    Map<Ipv4, InetAddress> remoteHosts,
    LoadBalancerConfig loadBalancerConfig) {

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
        .map(Segment::withoutIngressVirtualIps)
        .map(overlay ->
            new Segment(
                overlay,
                tunnel(overlay, networks, underlay),
                underlay.mtu(overlay),
                remoteHosts(
                    overlay,
                    overlay.encrypted()
                        ? host -> tunnelAddress(networks, host)
                        : underlay::parsePeer),
                loadBalancerConfig(overlay, mode, previous)))
        .toList();
  }

  /**
   * A virtual IP would expose all of a service's ports to the other tasks on the ingress network.
   */
  private static Overlay withoutIngressVirtualIps(Overlay overlay) {
    return overlay.isIngress()
        ? overlay.withServices(
            overlay.services().stream().map(service -> service.withAddress(null)).toList())
        : overlay;
  }

  private static Link.Tunnel tunnel(Overlay overlay, NodeNetworks networks, Underlay underlay) {
    return overlay.encrypted()
        ? new Link.Tunnel(
            overlay.vni(),
            networks.self().map(Segment::tunnelAddress).orElse(null),
            networks.port())
        : underlay.tunnel(overlay.vni(), networks.port());
  }

  /** Returns the tunnel address of a host. A host that has joined again also has an old node. */
  private static Optional<InetAddress> tunnelAddress(NodeNetworks networks, String host) {
    return networks.peers().stream()
        .filter(peer -> peer.host().equals(host))
        .min(Comparator.comparing(Member::state))
        .map(Segment::tunnelAddress);
  }

  private static InetAddress tunnelAddress(Member member) {
    return InetAddress.ofLiteral(member.tunnelAddress().toString());
  }

  private static Map<Ipv4, InetAddress> remoteHosts(
      Overlay overlay, Function<String, Optional<InetAddress>> destination) {
    Map<String, Optional<InetAddress>> destinations = new HashMap<>();
    Map<Ipv4, InetAddress> hosts = HashMap.newHashMap(overlay.endpoints().size());
    for (Endpoint endpoint : overlay.endpoints()) {
      destinations
          .computeIfAbsent(endpoint.host(), destination)
          .ifPresent(host -> hosts.put(endpoint.address(), host));
    }
    return hosts;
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

  String bridge() {
    return DeviceNames.bridge(vni());
  }

  Network.Subnet subnet() {
    return overlay.subnets().getFirst();
  }

  /** Returns the addresses of the tasks and standalone containers on this node. */
  Stream<Ipv4> localAddresses() {
    return Stream.concat(
            overlay.services().stream()
                .flatMap(service -> service.tasks().stream())
                .map(Backend::address),
            overlay.containers().stream().map(container -> container.attachment().address()))
        .filter(this::isLocal);
  }

  boolean isLocal(Ipv4 address) {
    return !remoteHosts.containsKey(address);
  }

  /** Returns the addresses of the other nodes' load balancers. */
  List<Ipv4> remoteLoadBalancers() {
    return overlay.endpoints().stream()
        .filter(Endpoint::loadBalancer)
        .map(Endpoint::address)
        .toList();
  }

  /** Returns the routing mesh ports of all services on this network. */
  Stream<IngressPort> ports() {
    return overlay.services().stream().flatMap(service -> service.ports().stream());
  }

  int vni() {
    return overlay.vni();
  }

  /** Returns the nftables table of the network's load balancer. */
  Table rules() {
    return loadBalancerConfig.rules();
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
    return ports().findAny().isPresent();
  }

  /** Returns whether a VNI is not used by any desired network. */
  static boolean isOrphaned(int vni, Collection<Segment> desired) {
    return desired.stream().noneMatch(segment -> segment.vni() == vni);
  }
}

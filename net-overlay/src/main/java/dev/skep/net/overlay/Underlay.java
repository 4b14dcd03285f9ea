package dev.skep.net.overlay;

import dev.skep.api.wire.agent.NodeNetworks.Member;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.net.netlink.InterfaceAddresses.InterfaceAddress;
import dev.skep.net.netlink.Link;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The network between nodes that carries the overlay traffic.
 *
 * @param address the node's data path address
 * @param assigned whether a local device has that address, which is not the case behind NAT
 * @param hostMtu the smallest MTU of the devices through which this node reaches the other nodes
 * @param pathMtu the smallest {@code hostMtu} of all nodes
 */
record Underlay(InetAddress address, boolean assigned, int hostMtu, int pathMtu) {
  private static final int ETHERNET_MTU = 1500;

  /** A node that reports a smaller MTU than every IPv4 host must support (RFC 791) is ignored. */
  private static final int MIN_MTU = 576;

  /** VXLAN overhead over IPv4, in bytes: the IP, UDP, VXLAN and Ethernet headers (RFC 7348). */
  static final int VXLAN_OVERHEAD = 50;

  /** WireGuard overhead over IPv4, in bytes: the IP, UDP and WireGuard headers and the tag. */
  private static final int WIREGUARD_OVERHEAD = 60;

  /** The number of bytes by which an IPv6 header is longer than an IPv4 header. */
  private static final int IPV6_EXTRA = 20;

  /**
   * Returns the underlay network of a node.
   *
   * @param peerDevices the indexes of the devices through which the other nodes are reached
   */
  static Underlay of(
      InetAddress address, NamespaceState node, Set<Integer> peerDevices, List<Member> peers) {
    Set<Integer> ownDevices =
        node.addresses().stream()
            .filter(assigned -> assigned.address().toString().equals(address.getHostAddress()))
            .map(InterfaceAddress::link)
            .collect(Collectors.toSet());
    int hostMtu = minMtu(node, peerDevices).or(() -> minMtu(node, ownDevices)).orElse(ETHERNET_MTU);
    int pathMtu =
        peers.stream()
            .mapToInt(Member::mtu)
            .filter(mtu -> mtu >= MIN_MTU)
            .reduce(hostMtu, Math::min);
    return new Underlay(address, !ownDevices.isEmpty(), hostMtu, pathMtu);
  }

  private static Optional<Integer> minMtu(NamespaceState node, Set<Integer> devices) {
    return node.links().stream()
        .filter(link -> devices.contains(link.index()) && !link.name().equals("lo"))
        .map(Link::mtu)
        .min(Integer::compare);
  }

  /** Parses an IP address, or returns empty if the string is not one. */
  static Optional<InetAddress> parse(String host) {
    try {
      return Optional.of(InetAddress.ofLiteral(host));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  /**
   * Parses another node's data path address. The result is empty if the address is invalid or in
   * the other family, so that one node's data cannot break the tunnels to the others.
   */
  Optional<InetAddress> parsePeer(String host) {
    return parse(host).filter(peer -> peer instanceof Inet4Address == isIpv4());
  }

  private boolean isIpv4() {
    return address instanceof Inet4Address;
  }

  /** Returns the settings of an unencrypted tunnel. An IPv6 tunnel always needs a local address. */
  Link.Tunnel tunnel(int vni, int port) {
    return new Link.Tunnel(vni, assigned || !isIpv4() ? address : null, port);
  }

  /** Returns the MTU of the WireGuard device, in bytes. */
  int wireGuardMtu() {
    return pathMtu - WIREGUARD_OVERHEAD - (isIpv4() ? 0 : IPV6_EXTRA);
  }

  /** Returns the largest MTU of an unencrypted network, in bytes. */
  int vxlanMtu() {
    return pathMtu - VXLAN_OVERHEAD - (isIpv4() ? 0 : IPV6_EXTRA);
  }

  /**
   * Returns the largest MTU that all nodes support for a network, or its smaller configured MTU.
   */
  int mtu(Overlay overlay) {
    int largest = overlay.encrypted() ? wireGuardMtu() - VXLAN_OVERHEAD : vxlanMtu();
    return overlay.mtu() == 0 ? largest : Math.min(overlay.mtu(), largest);
  }
}

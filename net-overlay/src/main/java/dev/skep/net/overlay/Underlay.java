package dev.skep.net.overlay;

import dev.skep.net.netlink.InterfaceAddresses.InterfaceAddress;
import dev.skep.net.netlink.Link;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The network between nodes that carries the overlay traffic.
 *
 * @param local the node's address on the underlay. It is null if no local device has that address,
 *     for example behind NAT, in which case the kernel selects the source address.
 * @param mtu the largest overlay MTU that the underlay supports, in bytes
 */
record Underlay(@Nullable InetAddress local, int mtu) {
  private static final int ETHERNET_MTU = 1500;

  /** VXLAN encapsulation overhead in bytes: the IP, UDP, VXLAN and Ethernet headers (RFC 7348). */
  private static final int OVERHEAD_IPV4 = 50;

  private static final int OVERHEAD_IPV6 = 70;

  /** Returns the underlay network for a local address. */
  static Underlay of(InetAddress local, List<Link> links, List<InterfaceAddress> addresses) {
    boolean ipv4 = local instanceof Inet4Address;
    int overhead = ipv4 ? OVERHEAD_IPV4 : OVERHEAD_IPV6;
    return addresses.stream()
        .filter(assigned -> assigned.address().toString().equals(local.getHostAddress()))
        .flatMap(assigned -> links.stream().filter(link -> link.index() == assigned.link()))
        .findFirst()
        .map(link -> new Underlay(local, link.mtu() - overhead))
        .orElse(new Underlay(ipv4 ? null : local, ETHERNET_MTU - overhead));
  }
}

package dev.skep.net.host;

import dev.skep.net.netlink.KernelException;
import dev.skep.net.netlink.Link;
import dev.skep.net.netlink.Links;
import dev.skep.net.netlink.MacAddress;
import dev.skep.net.netlink.NeighborSocket;
import dev.skep.net.netlink.Neighbors;
import dev.skep.net.netlink.NetlinkSocket;
import dev.skep.net.netlink.NetlinkSocket.Family;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.net.netlink.Routes;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds the other machines on a link that use an IP address, with ARP or neighbor discovery. */
public final class AddressProbe {
  /** PROBE_NUM in RFC 5227. */
  private static final int PROBES = 3;

  private static final Duration RESPONSE_TIMEOUT = Duration.ofMillis(100);
  private static final int ENODEV = 19;

  private AddressProbe() {}

  /**
   * Returns the hardware addresses of the other machines that respond, such as {@code
   * 02:42:0a:00:00:05}. Blocks for 300 ms. The result is empty for a device that is not Ethernet.
   *
   * @param routed whether a provider routes the address, so that a gateway may respond as a proxy
   * @throws KernelException if the probe cannot be sent, for example because the device is down
   */
  public static Set<String> run(
      NetworkNamespace namespace, String interfaceName, InetAddress address, boolean routed)
      throws InterruptedException {
    try (NetlinkSocket kernel = NetlinkSocket.open(namespace, Family.ROUTE)) {
      List<Link> links = kernel.query(Links.list());
      Link link =
          links.stream()
              .filter(device -> device.name().equals(interfaceName))
              .findFirst()
              .orElseThrow(() -> new KernelException("find " + interfaceName, ENODEV, ""));
      Set<MacAddress> owners = probe(namespace, link, address);
      // Linux responds for its addresses on all its devices, and several can be on one link.
      links.forEach(device -> owners.remove(device.macAddress()));
      if (routed && !owners.isEmpty()) {
        proxies(kernel, link, address).forEach(owners::remove);
      }
      return owners.stream().map(MacAddress::toString).collect(Collectors.toUnmodifiableSet());
    }
  }

  private static Set<MacAddress> probe(NetworkNamespace namespace, Link link, InetAddress address)
      throws InterruptedException {
    Set<MacAddress> owners = new HashSet<>();
    MacAddress sender = link.macAddress();
    if (sender != null) {
      try (NeighborSocket socket = NeighborSocket.open(namespace, link, address)) {
        for (int i = 0; i < PROBES; i++) {
          socket.send(sender);
          Thread.sleep(RESPONSE_TIMEOUT);
          owners.addAll(socket.receive());
        }
      }
    }
    return owners;
  }

  /** Returns the hardware addresses of the gateways, unless the address is a gateway's own. */
  private static List<MacAddress> proxies(NetlinkSocket kernel, Link link, InetAddress address) {
    Set<InetAddress> gateways =
        kernel.query(Routes.listAll()).stream()
            .flatMap(route -> Stream.ofNullable(route.gateway()))
            .collect(Collectors.toSet());
    return gateways.contains(address)
        ? List.of()
        : kernel.query(Neighbors.macAddresses(link.index(), gateways));
  }
}

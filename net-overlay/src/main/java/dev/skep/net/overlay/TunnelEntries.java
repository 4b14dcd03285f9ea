package dev.skep.net.overlay;

import dev.skep.api.value.Ipv4;
import dev.skep.net.netlink.Link;
import dev.skep.net.netlink.MacAddress;
import dev.skep.net.netlink.Neighbors;
import dev.skep.net.netlink.Neighbors.FdbEntry;
import dev.skep.net.netlink.Neighbors.Neighbor;
import dev.skep.net.netlink.NetlinkRequest;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Plans the changes to the FDB and neighbor entries of a VXLAN device.
 *
 * @param link the index of the device
 * @param desired the tunnel destination of each remote address
 */
record TunnelEntries(
    int link,
    Set<FdbEntry> actualFdb,
    Set<Neighbor> actualNeighbors,
    Map<Ipv4, InetAddress> desired) {
  /** Compares the desired entries with those that were read from the kernel. */
  static TunnelEntries of(Link tunnel, NamespaceState actual, Map<Ipv4, InetAddress> desired) {
    return new TunnelEntries(
        tunnel.index(), actual.fdbEntries(tunnel), actual.neighbors(tunnel), desired);
  }

  /** Compares the desired entries with those that were applied before, which is much faster. */
  static TunnelEntries between(
      Link tunnel, Map<Ipv4, InetAddress> applied, Map<Ipv4, InetAddress> desired) {
    Map<Ipv4, InetAddress> obsolete = difference(applied, desired);
    int link = tunnel.index();
    return new TunnelEntries(
        link, fdbEntries(link, obsolete), neighbors(link, obsolete), difference(desired, applied));
  }

  /**
   * Returns the operations that add the missing entries. The device answers ARP requests for every
   * neighbor entry but drops frames that have no FDB entry, so neighbor entries are added last and
   * removed first.
   */
  List<KernelOperation> additions() {
    return toOperations(
        Stream.concat(
                fdbEntries(link, desired).stream()
                    .filter(entry -> !actualFdb.contains(entry))
                    .map(Neighbors::add),
                neighbors(link, desired).stream()
                    .filter(entry -> !actualNeighbors.contains(entry))
                    .map(Neighbors::add))
            .toList());
  }

  /**
   * Returns the operations that remove the stale entries.
   *
   * @param bridged whether the device is attached to a bridge
   */
  List<KernelOperation> removals(boolean bridged) {
    Set<MacAddress> remaining =
        desired.keySet().stream().map(MacAddress::of).collect(Collectors.toSet());
    Set<FdbEntry> desiredFdb = fdbEntries(link, desired);
    List<NetlinkRequest> requests = new ArrayList<>();
    actualNeighbors.stream()
        .filter(entry -> !desired.containsKey(entry.address()))
        .forEach(entry -> requests.add(Neighbors.remove(entry)));
    for (FdbEntry entry : actualFdb) {
      if (!desiredFdb.contains(entry)) {
        requests.add(Neighbors.remove(entry));
        if (bridged && !remaining.contains(entry.macAddress())) {
          // The address may be reused by a container on this node.
          requests.add(Neighbors.removeFromBridge(entry));
        }
      }
    }
    return toOperations(requests);
  }

  private static List<KernelOperation> toOperations(List<NetlinkRequest> requests) {
    return requests.isEmpty() ? List.of() : List.of(new KernelOperation.UpdateNeighbors(requests));
  }

  private static Set<FdbEntry> fdbEntries(int link, Map<Ipv4, InetAddress> hosts) {
    return hosts.entrySet().stream()
        .map(remote -> new FdbEntry(link, MacAddress.of(remote.getKey()), remote.getValue()))
        .collect(Collectors.toSet());
  }

  private static Set<Neighbor> neighbors(int link, Map<Ipv4, InetAddress> hosts) {
    return hosts.keySet().stream()
        .map(address -> new Neighbor(link, address, MacAddress.of(address)))
        .collect(Collectors.toSet());
  }

  private static Map<Ipv4, InetAddress> difference(
      Map<Ipv4, InetAddress> hosts, Map<Ipv4, InetAddress> others) {
    Map<Ipv4, InetAddress> different = new HashMap<>();
    hosts.forEach((address, host) -> {
      if (!host.equals(others.get(address))) {
        different.put(address, host);
      }
    });
    return different;
  }
}

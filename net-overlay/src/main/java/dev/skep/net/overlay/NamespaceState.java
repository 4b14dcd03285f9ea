package dev.skep.net.overlay;

import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.net.netlink.InterfaceAddresses.InterfaceAddress;
import dev.skep.net.netlink.Link;
import dev.skep.net.netlink.Neighbors.FdbEntry;
import dev.skep.net.netlink.Neighbors.Neighbor;
import dev.skep.net.netlink.Routes;
import dev.skep.net.nftables.KernelTable;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * A snapshot of the state of a network namespace.
 *
 * @param links the devices
 * @param addresses the addresses of all devices
 * @param gateways the gateways of the default routes
 * @param fdbEntries the FDB entries of each VXLAN device, keyed by device index
 * @param neighbors the permanent neighbor entries of each device, keyed by device index
 * @param sysctls the values of the requested sysctls that exist, keyed by path relative to {@code
 *     /proc/sys}
 * @param rules the load balancer's nftables table, or empty if the namespace has none
 */
record NamespaceState(
    List<Link> links,
    List<InterfaceAddress> addresses,
    List<Ipv4> gateways,
    Map<Integer, Set<FdbEntry>> fdbEntries,
    Map<Integer, Set<Neighbor>> neighbors,
    Map<String, String> sysctls,
    Optional<KernelTable> rules) {
  Optional<Link> link(String name) {
    return links.stream().filter(link -> link.name().equals(name)).findFirst();
  }

  Set<FdbEntry> fdbEntries(Link link) {
    return fdbEntries.getOrDefault(link.index(), Set.of());
  }

  Set<Neighbor> neighbors(Link link) {
    return neighbors.getOrDefault(link.index(), Set.of());
  }

  List<InterfaceAddress> addresses(Link link) {
    return addresses.stream().filter(address -> address.link() == link.index()).toList();
  }

  /**
   * Returns the operations that restore deleted routes to the subnets of some devices. The kernel
   * adds such a route only when the address is added or the device comes up.
   */
  List<KernelOperation> routeRepairs(List<Routes.Route> routes, Predicate<String> deviceNames) {
    Set<Cidr> routed = routes.stream().map(Routes.Route::destination).collect(Collectors.toSet());
    return links.stream()
        .filter(link -> link.up() && deviceNames.test(link.name()))
        .flatMap(link -> addresses(link).stream())
        .filter(address -> address.prefix() < Integer.SIZE)
        .map(address ->
            new Routes.Route(Cidr.containing(address.address(), address.prefix()), address.link()))
        .filter(route -> !routed.contains(route.destination()))
        .<KernelOperation>map(route -> KernelOperation.UpdateDevices.of(Routes.add(route)))
        .toList();
  }
}

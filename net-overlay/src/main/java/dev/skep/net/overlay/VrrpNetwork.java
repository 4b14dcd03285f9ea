package dev.skep.net.overlay;

import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.net.DeviceNames;
import dev.skep.net.netlink.InterfaceAddresses;
import dev.skep.net.netlink.InterfaceAddresses.InterfaceAddress;
import dev.skep.net.netlink.Link;
import dev.skep.net.netlink.Links;
import dev.skep.net.netlink.MacAddress;
import dev.skep.net.netlink.NetlinkRequest;
import dev.skep.net.netlink.Routes;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Plans the VXLAN network that carries the VRRP advertisements for floating addresses. It has no
 * containers, and exists only on candidates. Its device is in the host namespace, like keepalived.
 *
 * @param node the state of the host namespace
 * @param routes the host's routes
 */
record VrrpNetwork(
    NodeNetworks desired, Underlay underlay, NamespaceState node, List<Routes.Route> routes) {
  static final int VNI = ProbeNetwork.VNI - 1;

  /** Advertisements are small. An MTU below 1280 also keeps IPv6 off the device. */
  private static final int MTU = 500;

  /** Returns whether this node is a candidate for any floating address. */
  static boolean isNeeded(NodeNetworks networks) {
    return networks.floatingAddresses().stream()
        .anyMatch(address ->
            networks.self().filter(self -> address.candidates().contains(self.id())).isPresent());
  }

  /**
   * Returns the operations that create, repair or remove the network.
   *
   * @param hasEntries whether {@code node} includes the FDB and neighbor entries
   */
  List<KernelOperation> operations(boolean hasEntries) {
    Optional<Link> device = node.link(DeviceNames.VRRP);
    Link.Tunnel tunnel = underlay.tunnel(VNI, desired.port());
    if (device.isEmpty()) {
      return isNeeded(desired)
          ? List.of(
              KernelOperation.UpdateDevices.of(Links.createVxlan(DeviceNames.VRRP, tunnel, MTU, 0)))
          : List.of();
    }
    Link link = device.get();
    if (!isNeeded(desired) || !tunnel.equals(link.tunnel())) {
      return List.of(KernelOperation.UpdateDevices.of(Links.delete(link)));
    }
    Ipv4 self = desired.self().orElseThrow().tunnelAddress();
    List<NetlinkRequest> repairs = new ArrayList<>(NodePlan.linkRepairs(link, MTU, 0));
    if (!MacAddress.of(self).equals(link.macAddress())) {
      // A device that has an address was configured for another tunnel address.
      repairs.add(
          node.addresses(link).isEmpty()
              ? Links.setMacAddress(link, MacAddress.of(self))
              : Links.delete(link));
    }
    if (!repairs.isEmpty()) {
      return List.of(new KernelOperation.UpdateDevices(repairs));
    }
    Map<Ipv4, InetAddress> peers = ProbeNetwork.peerHosts(desired, underlay);
    List<KernelOperation> operations = new ArrayList<>();
    if (hasEntries) {
      TunnelEntries entries = TunnelEntries.of(link, node, peers);
      operations.addAll(entries.additions());
      operations.addAll(entries.removals(false));
    }
    LoadBalancerPlan.addRequests(operations, routeChanges(link, peers.keySet()));
    // The address comes last, because keepalived is started as soon as it exists.
    InterfaceAddress address = new InterfaceAddress(link.index(), self, Integer.SIZE);
    if (!node.addresses(link).contains(address)) {
      operations.add(KernelOperation.UpdateDevices.of(InterfaceAddresses.add(address)));
    }
    return operations;
  }

  /**
   * Reverse path filtering needs a route to each peer. One route to all tunnel addresses would
   * disconnect a host that uses other parts of that reserved range.
   */
  private List<NetlinkRequest> routeChanges(Link link, Set<Ipv4> peers) {
    Set<Routes.Route> actual =
        routes.stream().filter(route -> route.link() == link.index()).collect(Collectors.toSet());
    Set<Routes.Route> needed =
        peers.stream()
            .map(peer -> new Routes.Route(Cidr.containing(peer, Integer.SIZE), link.index()))
            .collect(Collectors.toSet());
    List<NetlinkRequest> requests = new ArrayList<>();
    needed.stream().filter(it -> !actual.contains(it)).map(Routes::add).forEach(requests::add);
    actual.stream().filter(it -> !needed.contains(it)).map(Routes::remove).forEach(requests::add);
    return requests;
  }
}

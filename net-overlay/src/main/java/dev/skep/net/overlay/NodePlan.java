package dev.skep.net.overlay;

import dev.skep.api.value.Ipv4;
import dev.skep.net.DeviceNames;
import dev.skep.net.netlink.InterfaceAddresses;
import dev.skep.net.netlink.InterfaceAddresses.InterfaceAddress;
import dev.skep.net.netlink.Link;
import dev.skep.net.netlink.Links;
import dev.skep.net.netlink.MacAddress;
import dev.skep.net.netlink.Neighbors;
import dev.skep.net.netlink.Neighbors.FdbEntry;
import dev.skep.net.netlink.Neighbors.Neighbor;
import dev.skep.net.netlink.NetlinkRequest;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Plans the changes needed in the host namespace. Changes that depend on a device that does not
 * exist yet are planned in the next pass.
 *
 * @param loadBalancerVnis the VNIs of the networks that have a load balancer namespace
 */
record NodePlan(NamespaceState node, Set<Integer> loadBalancerVnis) {
  /** Returns the operations for one network, or an empty list if its bridge does not exist yet. */
  List<KernelOperation> operations(Segment desired) {
    List<KernelOperation> operations = new ArrayList<>();
    Optional<Link> bridge = node.link(DeviceNames.bridge(desired.vni()));
    if (bridge.isEmpty()) {
      return operations;
    }
    Optional<Link> loadBalancerPort =
        node.link(DeviceNames.loadBalancer(desired.vni()))
            .filter(port -> loadBalancerVnis.contains(desired.vni()));
    if (loadBalancerPort.isPresent()) {
      addLinkRepairs(operations, loadBalancerPort.get(), desired.mtu(), bridge.get().index());
    } else {
      addLoadBalancer(operations, desired, bridge.get());
    }
    addIngress(operations, desired, loadBalancerPort.isPresent());
    addTunnel(operations, desired, bridge.get());
    return operations;
  }

  /**
   * Adds the operations for the VXLAN device. This step comes last so that local services still
   * work if it fails. A network without remote endpoints needs no VXLAN device, so a single-node
   * cluster works without VXLAN support.
   */
  private void addTunnel(List<KernelOperation> operations, Segment desired, Link bridge) {
    String name = DeviceNames.tunnel(desired.vni());
    Optional<Link> existing = node.link(name).filter(link -> link.tunnel() != null);
    boolean needed = !desired.overlay().endpoints().isEmpty();
    if (needed && existing.isPresent() && desired.tunnel().equals(existing.get().tunnel())) {
      addLinkRepairs(operations, existing.get(), desired.mtu(), bridge.index());
      addEntries(operations, existing.get(), desired.remoteHosts());
      return;
    }
    List<NetlinkRequest> requests = new ArrayList<>();
    existing.map(Links::delete).ifPresent(requests::add);
    if (needed) {
      requests.add(Links.createVxlan(name, desired.tunnel(), desired.mtu(), bridge.index()));
    }
    LoadBalancerPlan.addRequests(operations, requests);
  }

  /** Repairs a device so that it is up, attached to its bridge and has the correct MTU. */
  private static void addLinkRepairs(
      List<KernelOperation> operations, Link link, int mtu, int bridge) {
    List<NetlinkRequest> requests = new ArrayList<>();
    if (link.mtu() != mtu) {
      requests.add(Links.setMtu(link, mtu));
    }
    if (link.master() != bridge) {
      requests.add(Links.setMaster(link, bridge));
    }
    if (!link.up()) {
      requests.add(Links.setUp(link));
    }
    LoadBalancerPlan.addRequests(operations, requests);
  }

  /**
   * Adds the missing FDB and neighbor entries. The VXLAN device answers ARP requests for every
   * neighbor entry but drops frames that have no FDB entry, so neighbor entries are added last and
   * removed first.
   */
  private void addEntries(
      List<KernelOperation> operations, Link tunnel, Map<Ipv4, InetAddress> remotes) {
    List<NetlinkRequest> requests = new ArrayList<>();
    difference(desiredFdbEntries(tunnel, remotes), node.fdbEntries(tunnel))
        .forEach(entry -> requests.add(Neighbors.add(entry)));
    difference(desiredNeighbors(tunnel, remotes), node.neighbors(tunnel))
        .forEach(entry -> requests.add(Neighbors.add(entry)));
    if (!requests.isEmpty()) {
      operations.add(new KernelOperation.UpdateNeighbors(requests));
    }
  }

  /**
   * Returns the operations that remove a network's stale FDB and neighbor entries. Run them only
   * after the load balancer has stopped using those addresses, because a lost SYN delays a client
   * by one second.
   */
  List<KernelOperation> staleEntryRemovals(Segment desired) {
    Optional<Link> tunnel = node.link(DeviceNames.tunnel(desired.vni()));
    Map<Ipv4, InetAddress> remotes = desired.remoteHosts();
    if (tunnel.isEmpty() || remotes.isEmpty()) {
      // Without remote endpoints, the VXLAN device is deleted along with its entries.
      return List.of();
    }
    Set<MacAddress> remainingMacs =
        remotes.keySet().stream().map(MacAddress::of).collect(Collectors.toSet());
    List<NetlinkRequest> requests = new ArrayList<>();
    node.neighbors(tunnel.get()).stream()
        .filter(entry -> !remotes.containsKey(entry.address()))
        .forEach(entry -> requests.add(Neighbors.remove(entry)));
    difference(node.fdbEntries(tunnel.get()), desiredFdbEntries(tunnel.get(), remotes))
        .forEach(entry -> {
          requests.add(Neighbors.remove(entry));
          if (!remainingMacs.contains(entry.macAddress())) {
            // The address may be reused by a container on this node.
            requests.add(Neighbors.removeFromBridge(entry));
          }
        });
    return requests.isEmpty() ? List.of() : List.of(new KernelOperation.UpdateNeighbors(requests));
  }

  private static Set<FdbEntry> desiredFdbEntries(Link tunnel, Map<Ipv4, InetAddress> remotes) {
    return remotes.entrySet().stream()
        .map(remote ->
            new FdbEntry(tunnel.index(), MacAddress.of(remote.getKey()), remote.getValue()))
        .collect(Collectors.toSet());
  }

  private static Set<Neighbor> desiredNeighbors(Link tunnel, Map<Ipv4, InetAddress> remotes) {
    return remotes.keySet().stream()
        .map(address -> new Neighbor(tunnel.index(), address, MacAddress.of(address)))
        .collect(Collectors.toSet());
  }

  private static <T> List<T> difference(Set<T> elements, Set<T> others) {
    return elements.stream().filter(element -> !others.contains(element)).toList();
  }

  /** Creates the load balancer, after removing any parts of an incomplete one. */
  private void addLoadBalancer(List<KernelOperation> operations, Segment desired, Link bridge) {
    int vni = desired.vni();
    Stream.of(DeviceNames.loadBalancer(vni), DeviceNames.ingress(vni))
        .flatMap(name -> node.link(name).stream())
        .forEach(link -> operations.add(KernelOperation.UpdateDevices.of(Links.delete(link))));
    if (loadBalancerVnis.contains(vni)) {
      operations.add(new KernelOperation.RemoveLoadBalancer(vni));
    }
    operations.add(
        new KernelOperation.CreateLoadBalancer(
            vni, desired.mtu(), bridge.index(), desired.overlay().loadBalancer()));
  }

  /**
   * Adds the operations for the ingress device, which must be recreated along with the load
   * balancer.
   */
  private void addIngress(
      List<KernelOperation> operations, Segment desired, boolean loadBalancerExists) {
    Optional<Link> existing =
        node.link(DeviceNames.ingress(desired.vni())).filter(link -> loadBalancerExists);
    if (!desired.hasPublishedPorts()) {
      existing.map(Links::delete).map(KernelOperation.UpdateDevices::of).ifPresent(operations::add);
    } else if (existing.isEmpty()) {
      operations.add(new KernelOperation.CreateIngress(desired.vni(), desired.mtu()));
    } else {
      addLinkRepairs(operations, existing.get(), desired.mtu(), 0);
      InterfaceAddress address =
          new InterfaceAddress(
              existing.get().index(),
              LoadBalancerPlan.HOST_ADDRESS,
              LoadBalancerPlan.PREFIX_LENGTH);
      if (!node.addresses(existing.get()).contains(address)) {
        operations.add(KernelOperation.UpdateDevices.of(InterfaceAddresses.add(address)));
      }
    }
  }

  /**
   * Returns the operations that remove the devices and namespaces of networks that are no longer
   * assigned to this node.
   */
  List<KernelOperation> orphanRemovals(Collection<Segment> desired) {
    List<KernelOperation> operations = new ArrayList<>();
    for (Link link : node.links()) {
      DeviceNames.parseVni(link.name()).stream()
          .filter(vni -> Segment.isOrphaned(vni, desired))
          .forEach(vni -> operations.add(KernelOperation.UpdateDevices.of(Links.delete(link))));
    }
    loadBalancerVnis.stream()
        .filter(vni -> Segment.isOrphaned(vni, desired))
        .forEach(vni -> operations.add(new KernelOperation.RemoveLoadBalancer(vni)));
    return operations;
  }
}

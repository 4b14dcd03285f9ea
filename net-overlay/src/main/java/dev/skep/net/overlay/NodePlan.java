package dev.skep.net.overlay;

import dev.skep.api.model.Network;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.net.DeviceNames;
import dev.skep.net.netlink.InterfaceAddresses;
import dev.skep.net.netlink.InterfaceAddresses.InterfaceAddress;
import dev.skep.net.netlink.Link;
import dev.skep.net.netlink.Links;
import dev.skep.net.netlink.MacAddress;
import dev.skep.net.netlink.NetlinkRequest;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Plans the changes needed in the host namespace. Changes that depend on a device that does not
 * exist yet are planned in the next pass.
 *
 * @param loadBalancerVnis the VNIs of the networks that have a load balancer namespace
 * @param containers the container ports that are attached to skep's bridges or to no bridge
 * @param appliedEntries the tunnel entries that the kernel is known to have, by VNI. The entries of
 *     other networks are taken from {@code node}.
 */
record NodePlan(
    NamespaceState node,
    Set<Integer> loadBalancerVnis,
    List<ContainerPort> containers,
    Map<Integer, Map<Ipv4, InetAddress>> appliedEntries) {
  /** Returns the operations for one network. */
  List<KernelOperation> operations(Segment desired) {
    List<KernelOperation> operations = new ArrayList<>();
    // This comes first, so that no failure leaves an encrypted network with an unencrypted tunnel.
    node.link(DeviceNames.tunnel(desired.vni()))
        .filter(_ -> currentTunnel(desired).isEmpty())
        .ifPresent(link -> operations.add(KernelOperation.UpdateDevices.of(Links.delete(link))));
    Optional<Link> bridge = node.link(desired.bridge());
    if (bridge.isEmpty()) {
      operations.add(
          KernelOperation.UpdateDevices.of(createBridge(desired.overlay(), desired.mtu())));
      return operations;
    }
    addBridgeRepairs(operations, desired, bridge.get());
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

  static NetlinkRequest createBridge(Overlay overlay, int mtu) {
    return Links.createBridge(
        DeviceNames.bridge(overlay.vni()), mtu, MacAddress.forBridge(overlay.loadBalancer()));
  }

  /** Repairs the bridge, and attaches the containers that have lost their connection to it. */
  private void addBridgeRepairs(List<KernelOperation> operations, Segment desired, Link bridge) {
    addLinkRepairs(operations, bridge, desired.mtu(), 0);
    Network.Subnet subnet = desired.subnet();
    if (node.addresses(bridge).stream()
        .noneMatch(found -> found.address().equals(subnet.gateway()))) {
      InterfaceAddress gateway =
          new InterfaceAddress(bridge.index(), subnet.gateway(), subnet.range().prefix());
      operations.add(KernelOperation.UpdateDevices.of(InterfaceAddresses.add(gateway)));
    }
    for (ContainerPort port : containers) {
      // The engine has finished attaching a container only when the container has an address.
      boolean belongs =
          port.link().master() == bridge.index()
              ? !port.addresses().isEmpty()
              : port.link().master() == 0
                  && port.addresses().stream().anyMatch(subnet.range()::contains)
                  && desired.localAddresses().anyMatch(port.addresses()::contains);
      if (belongs && isSuperseded(port, bridge)) {
        if (port.link().up()) {
          operations.add(
              new KernelOperation.UpdateContainerPort(List.of(Links.setDown(port.link()))));
        }
      } else if (belongs) {
        List<NetlinkRequest> repairs = linkRepairs(port.link(), desired.mtu(), bridge.index());
        if (!repairs.isEmpty()) {
          operations.add(new KernelOperation.UpdateContainerPort(repairs));
        }
      }
    }
  }

  /**
   * Returns whether a newer container has the port's address. An engine that restarts can leave the
   * interface of a dead container behind, which then rejects the new container's connections until
   * its last socket has timed out.
   */
  private boolean isSuperseded(ContainerPort port, Link bridge) {
    Ipv4 address = port.addresses().getFirst();
    return containers.stream()
        .filter(other -> other.link().master() == bridge.index() && !other.addresses().isEmpty())
        .anyMatch(other ->
            other.link().index() > port.link().index()
                && other.addresses().getFirst().equals(address));
  }

  /**
   * Returns the network's VXLAN device if it can be kept. A network without remote endpoints needs
   * none, so a single-node cluster works without VXLAN support. The socket of an encrypted tunnel
   * is in the WireGuard namespace.
   */
  private Optional<Link> currentTunnel(Segment desired) {
    return node.link(DeviceNames.tunnel(desired.vni()))
        .filter(link -> !desired.remoteHosts().isEmpty() && desired.tunnel().equals(link.tunnel()))
        .filter(link -> desired.overlay().encrypted() == (link.peer() != null));
  }

  /** Adds the operations for the VXLAN device last, so that local services work if they fail. */
  private void addTunnel(List<KernelOperation> operations, Segment desired, Link bridge) {
    Optional<Link> existing = currentTunnel(desired);
    if (existing.isPresent()) {
      addLinkRepairs(operations, existing.get(), desired.mtu(), bridge.index());
      operations.addAll(entries(existing.get(), desired).additions());
    } else if (!desired.remoteHosts().isEmpty()) {
      String name = DeviceNames.tunnel(desired.vni());
      operations.add(
          desired.overlay().encrypted()
              ? new KernelOperation.CreateEncryptedTunnel(name, desired.tunnel(), desired.mtu())
              : KernelOperation.UpdateDevices.of(
                  Links.createVxlan(name, desired.tunnel(), desired.mtu(), bridge.index())));
    }
  }

  private TunnelEntries entries(Link tunnel, Segment desired) {
    Map<Ipv4, InetAddress> applied = appliedEntries.get(desired.vni());
    return applied == null
        ? TunnelEntries.of(tunnel, node, desired.remoteHosts())
        : TunnelEntries.between(tunnel, applied, desired.remoteHosts());
  }

  /** Repairs a device so that it is up, attached to its bridge and has the correct MTU. */
  private static void addLinkRepairs(
      List<KernelOperation> operations, Link link, int mtu, int bridge) {
    LoadBalancerPlan.addRequests(operations, linkRepairs(link, mtu, bridge));
  }

  static List<NetlinkRequest> linkRepairs(Link link, int mtu, int bridge) {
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
    return requests;
  }

  /**
   * Returns the operations that remove a network's stale FDB and neighbor entries. Run them only
   * after the load balancer has stopped using those addresses, because a lost SYN delays a client
   * by one second.
   */
  List<KernelOperation> staleEntryRemovals(Segment desired) {
    return currentTunnel(desired)
        .map(tunnel -> entries(tunnel, desired).removals(true))
        .orElse(List.of());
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
   * assigned to this node. A bridge remains as long as a container is attached to it.
   *
   * @param prepared the VNIs of the bridges that were created for networks that are about to be
   *     added
   */
  List<KernelOperation> orphanRemovals(Collection<Segment> desired, Set<Integer> prepared) {
    List<KernelOperation> operations = new ArrayList<>();
    for (Link link : node.links()) {
      IntStream.concat(
              DeviceNames.parseVni(link.name()).stream(),
              DeviceNames.parseBridgeVni(link.name()).stream()
                  .filter(vni -> link.kind().equals("bridge") && !prepared.contains(vni))
                  .filter(_ ->
                      containers.stream().noneMatch(port -> port.link().master() == link.index())))
          .filter(vni -> Segment.isOrphaned(vni, desired))
          .forEach(vni -> operations.add(KernelOperation.UpdateDevices.of(Links.delete(link))));
    }
    loadBalancerVnis.stream()
        .filter(vni -> Segment.isOrphaned(vni, desired))
        .forEach(vni -> operations.add(new KernelOperation.RemoveLoadBalancer(vni)));
    return operations;
  }
}

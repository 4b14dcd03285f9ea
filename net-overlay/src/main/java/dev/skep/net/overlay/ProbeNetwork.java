package dev.skep.net.overlay;

import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Member;
import dev.skep.net.TunnelPath;
import dev.skep.net.netlink.InterfaceAddresses;
import dev.skep.net.netlink.InterfaceAddresses.InterfaceAddress;
import dev.skep.net.netlink.Link;
import dev.skep.net.netlink.Links;
import dev.skep.net.netlink.MacAddress;
import dev.skep.net.netlink.NamespaceDirectory;
import dev.skep.net.netlink.NetlinkRequest;
import dev.skep.net.netlink.NetworkNamespace;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * A VXLAN network that connects all nodes and has no containers. Nodes ping each other through it
 * to test the data path. Its device is in a separate namespace, so that the kernel responds
 * regardless of the host's firewall.
 */
final class ProbeNetwork {
  /** The highest VNI below the range from which networks are allocated. */
  static final int VNI = 4_095;

  private static final String NAMESPACE = "probe";
  private static final String DEVICE = "skep-probe";

  private final NamespaceDirectory directory;
  private final Supplier<LocalKernel> kernels;

  /**
   * Creates an instance that changes nothing until it is reconciled.
   *
   * @param kernels opens the calling thread's namespace
   */
  ProbeNetwork(NamespaceDirectory directory, Supplier<LocalKernel> kernels) {
    this.directory = directory;
    this.kernels = kernels;
  }

  /**
   * Configures the network, or removes it if the node has no peers. Must be called in the host
   * namespace.
   *
   * @return the path that the network provides, or empty if it is not needed
   */
  Optional<TunnelPath> reconcile(NodeNetworks desired, Underlay underlay, RepairReport report) {
    Optional<Member> self = desired.self().filter(_ -> !desired.peers().isEmpty());
    if (self.isEmpty()) {
      directory.find(NAMESPACE).ifPresent(namespace -> namespace.run(() -> removeDevice(report)));
      directory.remove(NAMESPACE);
      return Optional.empty();
    }
    NetworkNamespace namespace =
        directory.find(NAMESPACE).orElseGet(() -> directory.create(NAMESPACE));
    Link.Tunnel tunnel = underlay.tunnel(VNI, desired.port());
    Map<Ipv4, InetAddress> peers = peerHosts(desired, underlay);
    desired.peers().stream()
        .filter(peer -> isDownCandidate(peer, desired))
        .forEach(peer -> peers.remove(peer.tunnelAddress()));
    int mtu = underlay.vxlanMtu();
    Ipv4 address = self.get().tunnelAddress();
    if (!namespace.call(() -> configure(tunnel, mtu, address, peers, report))) {
      try (LocalKernel kernel = kernels.get();
          NetworkNamespace.Handle target = namespace.open()) {
        report.run(
            kernel,
            List.of(
                KernelOperation.UpdateDevices.of(Links.createVxlan(DEVICE, tunnel, mtu, target))));
      }
    }
    return Optional.of(
        new TunnelPath(namespace, false, desired.port(), mtu, underlay.pathMtu() - mtu));
  }

  /**
   * A node that is down can still be running, such as a locked manager, but its backends become
   * outdated. The missing replies distinguish this from a loss of quorum, and make it hand over its
   * floating addresses.
   */
  private static boolean isDownCandidate(Member peer, NodeNetworks desired) {
    return peer.state() == Member.State.DOWN
        && desired.floatingAddresses().stream().anyMatch(it -> it.candidates().contains(peer.id()));
  }

  /** Returns the data path addresses of the other nodes, by tunnel address. */
  static Map<Ipv4, InetAddress> peerHosts(NodeNetworks desired, Underlay underlay) {
    Map<Ipv4, InetAddress> peers = new HashMap<>();
    desired
        .peers()
        .forEach(peer ->
            underlay
                .parsePeer(peer.host())
                .ifPresent(host -> peers.put(peer.tunnelAddress(), host)));
    return peers;
  }

  /** Configures the device, and returns false if it must be created first. */
  private boolean configure(
      Link.Tunnel tunnel,
      int mtu,
      Ipv4 address,
      Map<Ipv4, InetAddress> peers,
      RepairReport report) {
    try (LocalKernel kernel = kernels.get()) {
      NamespaceState actual = kernel.readState(List.of(), true, Optional.empty());
      Optional<Link> device = actual.link(DEVICE).filter(link -> tunnel.equals(link.tunnel()));
      if (device.isEmpty()) {
        removeDevice(report);
        return false;
      }
      Link link = device.get();
      List<NetlinkRequest> requests = new ArrayList<>(deviceRepairs(actual, link, mtu, address));
      if (!MacAddress.of(address).equals(link.macAddress())) {
        requests.add(Links.setMacAddress(link, MacAddress.of(address)));
      }
      List<KernelOperation> operations =
          new ArrayList<>(actual.routeRepairs(kernel.readRoutes(), DEVICE::equals));
      LoadBalancerPlan.addRequests(operations, requests);
      TunnelEntries entries = TunnelEntries.of(link, actual, peers);
      operations.addAll(entries.additions());
      operations.addAll(entries.removals(false));
      report.run(kernel, operations);
      return true;
    }
  }

  /** Returns the requests that bring a device up with a tunnel address as its only address. */
  static List<NetlinkRequest> deviceRepairs(
      NamespaceState actual, Link link, int mtu, Ipv4 address) {
    InterfaceAddress desired =
        new InterfaceAddress(link.index(), address, Member.TUNNEL_RANGE.prefix());
    List<NetlinkRequest> requests = new ArrayList<>(NodePlan.linkRepairs(link, mtu, 0));
    actual.addresses(link).stream()
        .filter(found -> !found.equals(desired))
        .map(InterfaceAddresses::remove)
        .forEach(requests::add);
    if (!actual.addresses(link).contains(desired)) {
      requests.add(InterfaceAddresses.add(desired));
    }
    return requests;
  }

  /** Deletes the device directly, because the kernel destroys a namespace only after a delay. */
  private void removeDevice(RepairReport report) {
    try (LocalKernel kernel = kernels.get()) {
      kernel
          .readState(List.of(), false, Optional.empty())
          .link(DEVICE)
          .ifPresent(link ->
              report.run(kernel, List.of(KernelOperation.UpdateDevices.of(Links.delete(link)))));
    }
  }
}

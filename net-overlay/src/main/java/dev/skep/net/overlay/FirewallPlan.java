package dev.skep.net.overlay;

import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.net.DeviceNames;
import dev.skep.net.dns.DnsEndpoint;
import dev.skep.net.netlink.HostAddress;
import dev.skep.net.netlink.InterfaceAddresses;
import dev.skep.net.netlink.InterfaceAddresses.InterfaceAddress;
import dev.skep.net.netlink.Link;
import dev.skep.net.nftables.KernelTable;
import dev.skep.net.nftables.Table;
import dev.skep.net.nftables.TableEdit;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Plans the changes to skep's nftables tables in the host namespace.
 *
 * @param hostAddresses the addresses of both families, or none if no floating address is assigned
 * @param tables returns the actual state of a table, or empty if it does not exist
 */
record FirewallPlan(
    NodeNetworks networks,
    List<Segment> segments,
    NamespaceState node,
    List<HostAddress> hostAddresses,
    Function<String, Optional<KernelTable>> tables) {
  /**
   * Returns the sysctl that allows loopback (127.0.0.1) traffic to be routed to the load balancer
   * (see ip-sysctl).
   */
  static String routeLocalnetSysctl(int vni) {
    return "net/ipv4/conf/" + DeviceNames.ingress(vni) + "/route_localnet";
  }

  /** Returns the operations for the packet filter, which also protects the probe network. */
  List<KernelOperation> filter() {
    // A manifest that names one of the host's own addresses must not cut the node off.
    List<InetAddress> floating = floatingAddresses().filter(it -> !hasAddress(it, false)).toList();
    FilterRules rules =
        new FilterRules(networks, segments, LocalPort.of(segments), node.links(), floating);
    return update(FilterRules.TABLE, rules.isNeeded(), rules::toTable);
  }

  /** Returns the operations for the rules that check the frames of containers. */
  List<KernelOperation> bridge(List<ContainerPort> containers) {
    return update(
        BridgeRules.TABLE, !segments.isEmpty(), () -> BridgeRules.of(segments, node, containers));
  }

  /** Returns the operations for DNS, published ports and egress. */
  List<KernelOperation> nat(List<Ipv4> nameServers) {
    List<KernelOperation> operations = new ArrayList<>();
    node.link("lo").ifPresent(loopback -> addDnsAddress(operations, loopback));
    segments.stream()
        .filter(Segment::hasPublishedPorts)
        .forEach(segment ->
            LoadBalancerPlan.addSysctls(
                operations, node, Map.of(routeLocalnetSysctl(segment.vni()), "1")));
    Set<String> held =
        floatingAddresses()
            .filter(it -> it instanceof Inet4Address && hasAddress(it, true))
            .map(InetAddress::getHostAddress)
            .collect(Collectors.toSet());
    NatRules rules =
        new NatRules(segments, LocalPort.of(segments), nameServers, node.links(), held);
    List<KernelOperation> update = update(NatRules.TABLE, !segments.isEmpty(), rules::toTable);
    operations.addAll(update);
    if (!update.isEmpty()) {
      Set<Ipv4> addresses =
          node.addresses().stream().map(InterfaceAddress::address).collect(Collectors.toSet());
      rules.staleFlowRemoval(tables.apply(NatRules.TABLE), addresses).ifPresent(operations::add);
    }
    return operations;
  }

  private Stream<InetAddress> floatingAddresses() {
    return networks.floatingAddresses().stream()
        .flatMap(it -> Underlay.parse(it.address()).stream());
  }

  private boolean hasAddress(InetAddress address, boolean floating) {
    return hostAddresses.stream()
        .anyMatch(it -> it.floating() == floating && it.address().equals(address));
  }

  private void addDnsAddress(List<KernelOperation> operations, Link loopback) {
    InterfaceAddress address =
        new InterfaceAddress(loopback.index(), DnsEndpoint.ADDRESS, Integer.SIZE);
    if (node.addresses(loopback).contains(address) == segments.isEmpty()) {
      operations.add(
          KernelOperation.UpdateDevices.of(
              segments.isEmpty()
                  ? InterfaceAddresses.remove(address)
                  : InterfaceAddresses.addWithHostScope(address)));
    }
  }

  private List<KernelOperation> update(String name, boolean needed, Supplier<Table> desired) {
    List<KernelOperation> operations = new ArrayList<>();
    Optional<KernelTable> actual = tables.apply(name);
    if (needed) {
      Table table = desired.get();
      LoadBalancerPlan.addRules(operations, TableEdit.between(actual, table), table);
    } else if (actual.isPresent()) {
      operations.add(new KernelOperation.RemoveRules(name));
    }
    return operations;
  }
}

package dev.skep.net.overlay;

import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.net.DeviceNames;
import dev.skep.net.dns.DnsEndpoint;
import dev.skep.net.netlink.InterfaceAddresses;
import dev.skep.net.netlink.InterfaceAddresses.InterfaceAddress;
import dev.skep.net.netlink.Link;
import dev.skep.net.nftables.KernelTable;
import dev.skep.net.nftables.Table;
import dev.skep.net.nftables.TableEdit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Plans the changes to skep's nftables tables in the host namespace.
 *
 * @param tables returns the actual state of a table, or empty if it does not exist
 */
record FirewallPlan(
    NodeNetworks networks,
    List<Segment> segments,
    NamespaceState node,
    FloatingDestinations floating,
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
    NatRules rules =
        new NatRules(segments, LocalPort.of(segments), nameServers, node.links(), floating);
    List<KernelOperation> update = update(NatRules.TABLE, !segments.isEmpty(), rules::toTable);
    operations.addAll(update);
    if (!update.isEmpty()) {
      Set<Ipv4> addresses =
          node.addresses().stream().map(InterfaceAddress::address).collect(Collectors.toSet());
      rules.staleFlowRemoval(tables.apply(NatRules.TABLE), addresses).ifPresent(operations::add);
    }
    return operations;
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

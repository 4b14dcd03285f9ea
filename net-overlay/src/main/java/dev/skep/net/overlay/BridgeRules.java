package dev.skep.net.overlay;

import dev.skep.api.value.Ipv4;
import dev.skep.net.DeviceNames;
import dev.skep.net.netlink.Link;
import dev.skep.net.netlink.MacAddress;
import dev.skep.net.nftables.Table;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Builds the rules for frames on skep's bridges. A container may only send IPv4 and ARP with its
 * own addresses. On the ingress network, tasks can exchange packets only with load balancers.
 */
final class BridgeRules {
  static final String TABLE = "bridge skep";
  private static final int PRIORITY = -200;
  private static final String CONTAINERS = ChainBuilder.quote("veth*");

  private BridgeRules() {}

  static Table of(List<Segment> segments, NamespaceState node, List<ContainerPort> containers) {
    List<String> ports = new ArrayList<>();
    List<String> sources = new ArrayList<>();
    ChainBuilder check = new ChainBuilder();
    ChainBuilder prerouting = new ChainBuilder();
    ChainBuilder forward = new ChainBuilder();
    for (Segment segment : segments) {
      int bridge = node.link(segment.bridge()).map(Link::index).orElse(-1);
      List<ContainerPort> attached =
          containers.stream()
              .filter(port -> port.link().master() == bridge && !port.addresses().isEmpty())
              .toList();
      Set<Ipv4> reserved = new HashSet<>(segment.remoteLoadBalancers());
      reserved.addAll(List.of(segment.overlay().loadBalancer(), segment.subnet().gateway()));
      for (ContainerPort port : attached) {
        ports.add(name(port));
        port.addresses().stream()
            .filter(address -> !reserved.contains(address))
            .forEach(address -> sources.add(name(port) + " . " + address));
      }
      if (segment.overlay().isIngress()) {
        protectIngress(segment, node.link(segment.bridge()), reserved, prerouting);
        isolateIngress(segment, attached, check, forward);
      }
    }
    check
        .add("iifname . ip saddr %s accept", sources)
        .add("iifname . arp saddr ip %s accept", sources)
        .add("drop");
    return Table.empty(TABLE)
        .with("check-source", check.toChain())
        .with(
            "prerouting",
            prerouting
                .add("iifname %s jump check-source", ports)
                .toChain("filter", "prerouting", PRIORITY))
        .with("forward", forward.toChain("filter", "forward", PRIORITY));
  }

  /**
   * Adds the rules that do not depend on a container's addresses, and therefore also apply while it
   * has none. A container cannot act as a load balancer, or reach other tasks through the gateway.
   */
  private static void protectIngress(
      Segment segment, Optional<Link> bridge, Set<Ipv4> reserved, ChainBuilder prerouting) {
    prerouting
        .add("iifname %s ip saddr %s drop", CONTAINERS, reserved)
        .add("iifname %s arp saddr ip %s drop", CONTAINERS, reserved)
        .add(
            "iifname %s ether saddr %s drop",
            CONTAINERS,
            Stream.concat(
                    Stream.of(segment.overlay().loadBalancer()),
                    segment.remoteLoadBalancers().stream())
                .map(MacAddress::of)
                .toList())
        .add(
            "iifname %s ether daddr %s ip daddr %s ip daddr != %s drop",
            CONTAINERS,
            bridge.map(Link::macAddress).stream().toList(),
            segment.subnet().range(),
            segment.subnet().gateway());
  }

  private static void isolateIngress(
      Segment segment, List<ContainerPort> attached, ChainBuilder check, ChainBuilder forward) {
    // A task with a load balancer's MAC address would receive the responses of other services.
    check.add(
        "iifname %s iifname . ether saddr != %s drop",
        attached.stream().map(BridgeRules::name).toList(),
        attached.stream()
            .map(port -> name(port) + " . " + MacAddress.of(port.addresses().getFirst()))
            .toList());
    String tunnel = ChainBuilder.quote(DeviceNames.tunnel(segment.vni()));
    forward
        .add(
            "iifname %s oifname %s ip daddr %s drop",
            CONTAINERS, CONTAINERS, segment.subnet().range())
        .add(
            "iifname %s oifname %s drop",
            attached.stream().map(BridgeRules::name).toList(), CONTAINERS)
        .add("iifname %s ether type arp accept", tunnel)
        .add("iifname %s ip saddr %s accept", tunnel, segment.remoteLoadBalancers())
        .add(
            "iifname %s oifname != %s drop",
            tunnel, ChainBuilder.quote(DeviceNames.loadBalancer(segment.vni())));
  }

  private static String name(ContainerPort port) {
    return ChainBuilder.quote(port.link().name());
  }
}

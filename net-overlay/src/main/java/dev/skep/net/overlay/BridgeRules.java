package dev.skep.net.overlay;

import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.NodeNetworks.Service;
import dev.skep.net.DeviceNames;
import dev.skep.net.netlink.Link;
import dev.skep.net.netlink.MacAddress;
import dev.skep.net.nftables.Table;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Builds the rules for frames on skep's bridges. A container may only send IPv4 and ARP with its
 * own addresses. On the ingress network, tasks can exchange packets only with load balancers and
 * the proxy, and only the proxy can connect to a routed port.
 */
final class BridgeRules {
  static final String TABLE = "bridge skep";
  private static final int PRIORITY = -200;
  private static final String CONTAINERS = ChainBuilder.quote("veth*");

  /** Matches the TCP packets that cannot open a connection. */
  private static final String NOT_FIRST_PACKET = "tcp flags & (syn | ack) != syn";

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
        admitProxy(segment, attached, prerouting, forward);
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

  /**
   * Allows the proxy's TCP connections to routed ports. Only the first packet is checked against
   * the ports, so a route can change without cutting connections. A bridge tracks no connections.
   */
  private static void admitProxy(
      Segment segment,
      List<ContainerPort> attached,
      ChainBuilder prerouting,
      ChainBuilder forward) {
    List<Service> services = segment.overlay().services();
    List<Ipv4> proxies =
        services.stream()
            .filter(Service::isProxy)
            .flatMap(service -> service.tasks().stream())
            .map(Backend::address)
            .toList();
    List<String> routed =
        services.stream()
            .flatMap(service ->
                Stream.concat(
                    service.routedPorts().stream()
                        .flatMap(port ->
                            service.tasks().stream().map(task -> task.address() + " . " + port)),
                    service.tasks().stream()
                        .flatMap(task ->
                            service
                                .earlierPortsOf(task)
                                .map(port -> task.address() + " . " + port))))
            .distinct()
            .toList();
    // These rules also cover a container whose own addresses are not known yet.
    String others =
        attached.stream()
            .filter(port -> port.addresses().stream().anyMatch(proxies::contains))
            .map(port -> " iifname != " + name(port))
            .sorted()
            .collect(Collectors.joining("", "iifname " + CONTAINERS, ""));
    prerouting
        .add("%s ip saddr %s drop", others, proxies)
        .add("%s arp saddr ip %s drop", others, proxies)
        .add("%s ether saddr %s drop", others, proxies.stream().map(MacAddress::of).toList());
    forward
        .add("ip saddr %s %s accept", proxies, NOT_FIRST_PACKET)
        .add("ip daddr %s %s accept", proxies, NOT_FIRST_PACKET)
        .add("ip saddr %s ip daddr . tcp dport %s accept", proxies, routed)
        .add("arp saddr ip %s accept", proxies)
        .add("arp daddr ip %s accept", proxies);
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

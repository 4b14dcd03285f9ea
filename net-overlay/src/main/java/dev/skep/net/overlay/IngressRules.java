package dev.skep.net.overlay;

import dev.skep.api.wire.agent.NodeNetworks.Service;
import dev.skep.net.DeviceNames;
import dev.skep.net.nftables.Table;
import dev.skep.net.nftables.Table.Chain;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Builds the nftables rules for the host namespace. They redirect traffic for a published port on
 * any of the node's addresses to the load balancer.
 */
final class IngressRules {
  /** Chain priorities, chosen to run before the Docker Engine's chains at -100 and 100. */
  private static final int DNAT_PRIORITY = -101;

  private static final int SNAT_PRIORITY = 99;

  private IngressRules() {}

  /**
   * Rule that exempts DNS queries to a network's gateway, so that containers reach the node's DNS
   * server even if a service publishes port 53.
   */
  private static final String DNS_EXEMPTION_RULE =
      "meta l4proto { tcp, udp } th dport 53 ip daddr @gateways return";

  /**
   * Builds the table.
   *
   * @param segment the network whose services have published ports
   * @param allSegments all networks on the node
   */
  static Table of(Segment segment, Collection<Segment> allSegments) {
    Set<String> ports =
        segment.overlay().services().stream()
            .map(Service::ports)
            .flatMap(List::stream)
            .map(LoadBalancerRules::portKey)
            .collect(Collectors.toSet());
    Set<String> gateways =
        allSegments.stream()
            .flatMap(network -> network.overlay().subnets().stream())
            .map(subnet -> subnet.gateway().toString())
            .collect(Collectors.toSet());
    String dnatRule =
        "fib daddr type local meta l4proto . th dport @published dnat to "
            + LoadBalancerPlan.LOAD_BALANCER_ADDRESS;
    return Table.empty(LoadBalancerRules.TABLE)
        .with("published", Table.NamedSet.set("type inet_proto . inet_service", ports))
        .with("gateways", Table.NamedSet.set("type ipv4_addr", gateways))
        .with(
            "prerouting",
            new Chain(
                "type nat hook prerouting priority " + DNAT_PRIORITY,
                List.of(DNS_EXEMPTION_RULE, dnatRule)))
        .with(
            "output",
            new Chain("type nat hook output priority " + DNAT_PRIORITY, List.of(dnatRule)))
        .with(
            "postrouting",
            new Chain(
                "type nat hook postrouting priority " + SNAT_PRIORITY, masqueradeRules(segment)));
  }

  /**
   * Returns the masquerade rules. A client's source address is normally preserved until the packet
   * reaches the load balancer. Traffic from the host itself and from containers on the same network
   * is masqueraded, because the replies would otherwise take a different route.
   */
  private static List<String> masqueradeRules(Segment segment) {
    String device = "oifname \"" + DeviceNames.ingress(segment.vni()) + "\"";
    List<String> rules = new ArrayList<>();
    rules.add(device + " fib saddr type local masquerade");
    segment
        .overlay()
        .subnets()
        .forEach(subnet -> rules.add(device + " ip saddr " + subnet.range() + " masquerade"));
    return rules;
  }
}

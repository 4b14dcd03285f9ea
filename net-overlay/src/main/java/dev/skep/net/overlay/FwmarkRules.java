package dev.skep.net.overlay;

import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.NodeNetworks.IngressPort;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.api.wire.agent.NodeNetworks.Service;
import dev.skep.net.netlink.Ipvs.Destination;
import dev.skep.net.nftables.Table;
import dev.skep.net.nftables.Table.Chain;
import dev.skep.net.nftables.Table.NamedSet;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;

/**
 * Builds the load balancer configuration for IPVS mode: nftables rules that set a firewall mark on
 * packets for a service, and one IPVS service per mark. Each virtual IP and each published port has
 * its own mark, so each rotates through the backends independently.
 */
final class FwmarkRules {
  /**
   * Multiplier for the protocol number in a published port's firewall mark. For example, TCP port
   * 8080 has the mark 608080, which is easy to read in the decimal output of {@code ipvsadm}. The
   * mark of a virtual IP is its 32-bit address. The two cannot collide, because port marks fall in
   * the reserved range 0.0.0.0/8.
   */
  private static final int PROTOCOL_MULTIPLIER = 100_000;

  /**
   * Priority of the marking chain, which runs before NAT (NF_IP_PRI_MANGLE in
   * linux/netfilter_ipv4.h).
   */
  private static final int PRIORITY = -150;

  private static final String ADDRESSES = "vip-marks";
  private static final String PUBLISHED = "port-marks";

  private FwmarkRules() {}

  /**
   * Builds the load balancer configuration for a network. A service without tasks gets no firewall
   * mark, so connections to it are refused by the load balancer namespace.
   */
  static LoadBalancerConfig buildConfig(Overlay overlay, Optional<Segment> previous) {
    List<String> addresses = new ArrayList<>();
    List<String> published = new ArrayList<>();
    Map<Integer, SequencedMap<Destination, Integer>> services = new LinkedHashMap<>();
    for (Service service : overlay.services()) {
      List<Backend> tasks = tasks(service, overlay.loadBalancer());
      if (tasks.isEmpty()) {
        continue;
      }
      Ipv4 virtualIp = service.address();
      if (virtualIp != null) {
        addresses.add(virtualIp + " : " + formatMark(virtualIp.bits()));
        services.put(virtualIp.bits(), destinations(tasks, 0));
      }
      for (IngressPort port : service.ports()) {
        int mark =
            LoadBalancerRules.protocolNumber(port.protocol()) * PROTOCOL_MULTIPLIER
                + port.published();
        published.add(LoadBalancerRules.portKey(port) + " : " + formatMark(mark));
        services.put(mark, destinations(tasks, port.target()));
      }
    }
    Table rules =
        ConnectionCounters.addTo(Table.empty(LoadBalancerRules.TABLE), overlay)
            .with(ADDRESSES, NamedSet.map("type ipv4_addr : mark", addresses))
            .with(PUBLISHED, NamedSet.map("type inet_proto . inet_service : mark", published))
            .with(
                LoadBalancerRules.BACKENDS,
                LoadBalancerRules.backendSet(LoadBalancerRules.backends(overlay, previous)))
            .with("mark-packets", markChain())
            .with("input", LoadBalancerRules.inputChain())
            .with("forward", LoadBalancerRules.forwardChain())
            .with("postrouting", LoadBalancerRules.postroutingChain("meta mark != 0", overlay));
    return new LoadBalancerConfig(rules, services);
  }

  /** Formats a mark the way nft prints it. */
  private static String formatMark(int mark) {
    return "0x%08x".formatted(mark);
  }

  /**
   * Returns the backends, rotated by a node-specific offset. Otherwise all nodes would send their
   * first connection to the same task.
   */
  private static List<Backend> tasks(Service service, Ipv4 loadBalancerAddress) {
    List<Backend> tasks =
        new ArrayList<>(service.tasks().stream().filter(Backend::hasConnections).toList());
    Collections.rotate(tasks, -(loadBalancerAddress.bits() & Byte.MAX_VALUE));
    return tasks;
  }

  private static SequencedMap<Destination, Integer> destinations(List<Backend> tasks, int port) {
    SequencedMap<Destination, Integer> destinations = new LinkedHashMap<>();
    for (Backend task : tasks) {
      int weight = task.state() == Backend.State.SERVING ? 1 : 0;
      destinations.put(new Destination(task.address(), port), weight);
    }
    return destinations;
  }

  /**
   * Builds the chain that marks packets. ICMP is not marked: the load balancer itself replies to
   * pings, even if the service has no tasks.
   */
  private static Chain markChain() {
    return new Chain(
        "type filter hook prerouting priority " + PRIORITY,
        List.of(
            "iifname \"%s\" meta mark set meta l4proto . th dport map @%s"
                .formatted(LoadBalancerPlan.INGRESS_DEVICE, PUBLISHED),
            "meta l4proto { tcp, udp, sctp } meta mark set ip daddr map @" + ADDRESSES));
  }
}

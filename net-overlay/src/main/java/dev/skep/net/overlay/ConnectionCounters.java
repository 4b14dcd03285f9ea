package dev.skep.net.overlay;

import dev.skep.api.wire.agent.NodeNetworks.IngressPort;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.api.wire.agent.NodeNetworks.Service;
import dev.skep.net.ServiceConnectionCount;
import dev.skep.net.netlink.NamespaceDirectory;
import dev.skep.net.netlink.NetlinkSocket;
import dev.skep.net.netlink.NetlinkSocket.Family;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.net.netlink.NftablesNetlink;
import dev.skep.net.nftables.Table;
import dev.skep.net.nftables.Table.Chain;
import dev.skep.net.nftables.Table.NamedSet;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The nftables rules that count connections per service in a load balancer, in both IPVS and
 * nftables mode. NAT chains are evaluated only for the first packet of a connection, so later
 * packets have no overhead. IPVS statistics are not used because they need one kernel thread per
 * network (run_estimation).
 *
 * <p>The counters are named objects, so they keep their values when the rules are replaced.
 */
final class ConnectionCounters {
  private static final String ADDRESSES = "vip-counters";
  private static final String PUBLISHED = "port-counters";

  /**
   * Priority of the counting chain. It must run before the DNAT chain (priority -100), because no
   * further NAT chain is evaluated once a backend has been selected.
   */
  private static final int PRIORITY = -102;

  private static final Logger LOG = LoggerFactory.getLogger(ConnectionCounters.class);

  private ConnectionCounters() {}

  /** Adds a counter for each service that has a virtual IP or a published port. */
  static Table addTo(Table table, Overlay overlay) {
    List<String> addresses = new ArrayList<>();
    List<String> published = new ArrayList<>();
    for (Service service : overlay.services()) {
      String name = name(service);
      if (service.address() != null) {
        addresses.add(service.address() + " : \"" + name + "\"");
      }
      for (IngressPort port : service.ports()) {
        published.add(LoadBalancerRules.portKey(port) + " : \"" + name + "\"");
      }
      if (service.address() != null || !service.ports().isEmpty()) {
        table.with(name);
      }
    }
    return table
        .with(ADDRESSES, NamedSet.map("type ipv4_addr : counter", addresses))
        .with(PUBLISHED, NamedSet.map("type inet_proto . inet_service : counter", published))
        .with("count-connections", countingChain());
  }

  private static String name(Service service) {
    return "connections-" + service.id();
  }

  private static Chain countingChain() {
    return new Chain(
        "type nat hook prerouting priority " + PRIORITY,
        List.of(
            "iifname \"%s\" counter name meta l4proto . th dport map @%s"
                .formatted(LoadBalancerPlan.INGRESS_DEVICE, PUBLISHED),
            "meta l4proto { tcp, udp, sctp } counter name ip daddr map @" + ADDRESSES));
  }

  /**
   * Reads the connection counts of the services on the given networks. Networks without a load
   * balancer namespace are skipped.
   */
  static List<ServiceConnectionCount> read(NamespaceDirectory namespaces, List<Overlay> overlays) {
    return collect(
        overlays,
        overlay ->
            namespaces.find(Integer.toString(overlay.vni())).stream()
                .flatMap(namespace -> read(namespace, overlay)));
  }

  /**
   * Collects the counts of each network. A failure on one network does not affect the results for
   * the others.
   */
  static List<ServiceConnectionCount> collect(
      List<Overlay> overlays, Function<Overlay, Stream<ServiceConnectionCount>> reader) {
    List<ServiceConnectionCount> all = new ArrayList<>();
    for (Overlay overlay : overlays) {
      try {
        all.addAll(reader.apply(overlay).toList());
      } catch (RuntimeException e) {
        // The usual cause is that the network is being removed concurrently.
        LOG.debug("cannot read the connection counters of network {}", overlay.name(), e);
      }
    }
    return List.copyOf(all);
  }

  private static Stream<ServiceConnectionCount> read(NetworkNamespace namespace, Overlay overlay) {
    Map<String, Long> counts;
    try (NetlinkSocket kernel = NetlinkSocket.open(namespace, Family.NETFILTER)) {
      counts =
          kernel.query(NftablesNetlink.counters(LoadBalancerRules.TABLE)).stream()
              .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    }
    return overlay.services().stream()
        .filter(service -> !service.name().isEmpty() && counts.containsKey(name(service)))
        .map(service ->
            new ServiceConnectionCount(
                service.name(), overlay.name(), counts.getOrDefault(name(service), 0L)));
  }
}

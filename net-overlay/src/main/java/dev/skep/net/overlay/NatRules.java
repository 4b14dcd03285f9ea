package dev.skep.net.overlay;

import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Protocol;
import dev.skep.api.wire.agent.NodeNetworks.StandaloneContainer;
import dev.skep.net.DeviceNames;
import dev.skep.net.dns.DnsEndpoint;
import dev.skep.net.netlink.Link;
import dev.skep.net.nftables.KernelTable;
import dev.skep.net.nftables.Table;
import dev.skep.net.nftables.Table.Chain;
import dev.skep.net.nftables.Table.NamedSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Builds the host's NAT rules. They redirect DNS queries to the node's DNS server and published
 * ports to the load balancer, and give containers access to external networks.
 *
 * @param nameServers the host's DNS servers, to which the engine sends the queries of standalone
 *     containers
 * @param links the host's devices
 */
record NatRules(
    List<Segment> segments, List<LocalPort> localPorts, List<Ipv4> nameServers, List<Link> links) {
  static final String TABLE = LoadBalancerRules.TABLE;
  private static final String PUBLISHED = "published";

  /** Chain priorities, chosen to run before the Docker Engine's chains at -100 and 100. */
  private static final int DNAT_PRIORITY = -101;

  private static final int SNAT_PRIORITY = 99;

  /**
   * Egress rules apply only if neither the engine nor the host's owner has set a source address.
   */
  private static final int EGRESS_PRIORITY = 110;

  private static final int UDP = LoadBalancerRules.protocolNumber(Protocol.UDP);

  private static final String TO_LOAD_BALANCER =
      "fib daddr type local meta l4proto . th dport @published dnat to "
          + LoadBalancerPlan.LOAD_BALANCER_ADDRESS;

  Table toTable() {
    Set<String> localBackends =
        localPorts.stream()
            .flatMap(port -> port.connected().stream())
            .map(Ipv4::toString)
            .collect(Collectors.toSet());
    List<Cidr> external =
        segments.stream()
            .filter(segment -> !segment.overlay().internal())
            .map(segment -> segment.subnet().range())
            .toList();
    return Table.empty(TABLE)
        .with(PUBLISHED, NamedSet.set("type inet_proto . inet_service", published()))
        // No rule uses this set. It changes when connections to a local task must be deleted.
        .with("local-backends", NamedSet.set("type ipv4_addr", localBackends))
        .with("prerouting", prerouting())
        .with(
            "output",
            new ChainBuilder().add(TO_LOAD_BALANCER).toChain("nat", "output", DNAT_PRIORITY))
        .with("postrouting", postrouting())
        .with(
            "egress",
            new ChainBuilder()
                .add("ip saddr %s oifname != %s masquerade", external, ChainBuilder.SKEP_DEVICES)
                .toChain("nat", "postrouting", EGRESS_PRIORITY));
  }

  private Set<String> published() {
    return segments.stream()
        .flatMap(Segment::ports)
        .map(LoadBalancerRules::portKey)
        .collect(Collectors.toSet());
  }

  private Chain prerouting() {
    ChainBuilder chain = new ChainBuilder();
    List<Ipv4> gateways = segments.stream().map(segment -> segment.subnet().gateway()).toList();
    // These rules come first, because a service may publish port 53.
    for (String protocol : List.of("udp", "tcp")) {
      String redirect =
          "%s dport 53 dnat to %s:%s".formatted(protocol, DnsEndpoint.ADDRESS, DnsEndpoint.PORT);
      chain
          .add("iifname %s ip daddr %s %s", ChainBuilder.SKEP_DEVICES, gateways, redirect)
          .add("ip saddr %s ip daddr %s %s", standaloneBlocks(), nameServers, redirect)
          .add("ip saddr %s ip daddr %s %s", standaloneAddresses(), nameServers, redirect);
    }
    if (!localPorts.isEmpty()) {
      // The engine drops the replies from one of its networks to another, such as docker0.
      chain.add("iifname %s " + TO_LOAD_BALANCER, FilterRules.engineBridges(links));
    }
    for (LocalPort port : localPorts) {
      // Replies to the cluster's own containers would bypass the host, so they use the routing
      // mesh.
      chain.add(
          "iifname != %s fib daddr type local %s %s",
          ChainBuilder.SKEP_DEVICES, port.match(), toLocalTasks(port));
    }
    return chain.add(TO_LOAD_BALANCER).toChain("nat", "prerouting", DNAT_PRIORITY);
  }

  /** Without a local task, the packet is not translated, and {@link FilterRules} rejects it. */
  private static String toLocalTasks(LocalPort port) {
    List<Ipv4> tasks = port.serving();
    return tasks.isEmpty()
        ? "accept"
        : "dnat to numgen inc mod %s map { %s } : %s"
            .formatted(
                tasks.size(),
                IntStream.range(0, tasks.size())
                    .mapToObj(i -> i + " : " + tasks.get(i))
                    .collect(Collectors.joining(", ")),
                port.port().target());
  }

  private List<Cidr> standaloneBlocks() {
    return segments.stream()
        .flatMap(segment -> Stream.ofNullable(segment.overlay().standaloneBlock()))
        .toList();
  }

  /** Returns all addresses from which this node's standalone containers can send DNS queries. */
  private List<Ipv4> standaloneAddresses() {
    return segments.stream()
        .flatMap(segment ->
            segment.overlay().containers().stream()
                .map(StandaloneContainer::attachment)
                .filter(container -> segment.isLocal(container.address())))
        .flatMap(container ->
            Stream.concat(Stream.of(container.address()), container.otherAddresses().stream()))
        .toList();
  }

  /**
   * Builds the masquerade rules for published ports. A client's source address is normally
   * preserved until the packet reaches the load balancer. Traffic from the host itself and from
   * containers on the same network is masqueraded, because the replies would otherwise take a
   * different route.
   */
  private Chain postrouting() {
    ChainBuilder chain = new ChainBuilder();
    for (Segment segment : segments.stream().filter(Segment::hasPublishedPorts).toList()) {
      String device = ChainBuilder.quote(DeviceNames.ingress(segment.vni()));
      chain
          .add("oifname %s fib saddr type local masquerade", device)
          .add("oifname %s ip saddr %s masquerade", device, segment.subnet().range());
    }
    return chain.toChain("nat", "postrouting", SNAT_PRIORITY);
  }

  /**
   * Returns the operation that deletes the connections that the previous rules have misdirected, if
   * there can be any. A UDP flow keeps its first destination for as long as its client keeps
   * sending.
   *
   * @param hostAddresses the host's own addresses
   */
  Optional<KernelOperation> staleFlowRemoval(
      Optional<KernelTable> previous, Set<Ipv4> hostAddresses) {
    Set<String> published = published();
    Map<String, LocalPort> local =
        localPorts.stream()
            .collect(
                Collectors.toMap(
                    port -> LoadBalancerRules.portKey(port.port()),
                    port -> port,
                    (first, _) -> first));
    boolean hasUdp =
        Stream.concat(
                published.stream(),
                previous.stream().flatMap(table -> table.elements(PUBLISHED).stream()))
            .anyMatch(key -> key.startsWith(UDP + " "));
    if (!hasUdp && local.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        new KernelOperation.FlushConntrack(flow -> {
          String key = flow.protocol() + " . " + flow.port();
          if (flow.backend().equals(LoadBalancerPlan.LOAD_BALANCER_ADDRESS)) {
            return flow.protocol() == UDP && !published.contains(key);
          }
          LocalPort port = local.get(key);
          boolean toHost =
              hostAddresses.contains(flow.destination())
                  && !flow.backend().equals(DnsEndpoint.ADDRESS);
          return toHost
              && (port == null
                  ? flow.protocol() == UDP && published.contains(key)
                  : !port.connected().contains(flow.backend()));
        }));
  }
}

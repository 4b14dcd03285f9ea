package dev.skep.net.overlay;

import dev.skep.api.value.Cidr;
import dev.skep.api.value.HostIp;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Protocol;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.NodeNetworks.IngressPort;
import dev.skep.api.wire.agent.NodeNetworks.StandaloneContainer;
import dev.skep.net.DeviceNames;
import dev.skep.net.dns.DnsEndpoint;
import dev.skep.net.netlink.Link;
import dev.skep.net.nftables.KernelTable;
import dev.skep.net.nftables.Table;
import dev.skep.net.nftables.Table.Chain;
import dev.skep.net.nftables.Table.NamedSet;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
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
    List<Segment> segments,
    List<LocalPort> localPorts,
    List<Ipv4> nameServers,
    List<Link> links,
    FloatingDestinations floating) {
  static final String TABLE = LoadBalancerRules.TABLE;
  private static final String PUBLISHED = "published";

  /** The ports that are open only on loopback addresses, and their IPv4 addresses. */
  private static final String LOOPBACK_PORTS = "loopback-ports";

  private static final String LOOPBACK_ADDRESSES = "loopback-addresses";
  private static final Cidr LOOPBACK = Cidr.parse("127.0.0.0/8");

  /** Chain priorities, chosen to run before the Docker Engine's chains at -100 and 100. */
  private static final int DNAT_PRIORITY = -101;

  private static final int SNAT_PRIORITY = 99;

  /**
   * Egress rules apply only if neither the engine nor the host's owner has set a source address.
   */
  private static final int EGRESS_PRIORITY = 110;

  private static final int UDP = LoadBalancerRules.protocolNumber(Protocol.UDP);

  private static final String TRANSLATE_PUBLISHED =
      "meta l4proto . th dport @published dnat to " + LoadBalancerPlan.LOAD_BALANCER_ADDRESS;

  private static final String TO_LOAD_BALANCER = "fib daddr type local " + TRANSLATE_PUBLISHED;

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
    Table table =
        Table.empty(TABLE)
            .with(PUBLISHED, NamedSet.set("type inet_proto . inet_service", published(segments)))
            // No rule uses this set. It changes when the connections to a port must be deleted.
            .with(LOOPBACK_PORTS, NamedSet.set("type inet_proto . inet_service", loopbackPorts()))
            .with(
                LOOPBACK_ADDRESSES,
                NamedSet.set("type ipv4_addr . inet_proto . inet_service", loopbackAddresses()))
            // No rule uses this set. It changes when connections to a local task must be deleted.
            .with("local-backends", NamedSet.set("type ipv4_addr", localBackends))
            .with("prerouting", prerouting())
            .with("output", output())
            .with("postrouting", postrouting())
            .with(
                "egress",
                new ChainBuilder()
                    .add(
                        "ip saddr %s oifname != %s masquerade", external, ChainBuilder.SKEP_DEVICES)
                    .toChain("nat", "postrouting", EGRESS_PRIORITY));
    // No rule uses this set. It changes when the flows to the previous holder must be deleted.
    Set<String> held = Set.copyOf(floating.held(Inet4Address.class));
    return held.isEmpty()
        ? table
        : table.with("floating-addresses", NamedSet.set("type ipv4_addr", held));
  }

  /** Returns the ports that are open on all addresses. */
  private static Set<String> published(List<Segment> segments) {
    return portKeys(segments, port -> port.loopbackAddresses().isEmpty());
  }

  private Set<String> loopbackPorts() {
    return portKeys(segments, port -> !port.loopbackAddresses().isEmpty());
  }

  private static Set<String> portKeys(List<Segment> segments, Predicate<IngressPort> condition) {
    return segments.stream()
        .flatMap(Segment::ports)
        .filter(condition)
        .map(LoadBalancerRules::portKey)
        .collect(Collectors.toSet());
  }

  private Set<String> loopbackAddresses() {
    return segments.stream()
        .flatMap(Segment::ports)
        .flatMap(port ->
            port.loopbackAddresses().stream()
                .filter(address -> !address.equals(HostIp.IPV6_LOOPBACK))
                .map(address -> address + " . " + LoadBalancerRules.portKey(port)))
        .collect(Collectors.toSet());
  }

  /**
   * Builds the rules for the host's own connections. Only this chain translates loopback ports. A
   * rule in the prerouting chain would also match the packets that a neighbor sends to 127.0.0.1,
   * because translation happens before the kernel drops them.
   */
  private static Chain output() {
    return new ChainBuilder()
        .add(TO_LOAD_BALANCER)
        .add(
            "ip daddr . meta l4proto . th dport @%s dnat to %s",
            LOOPBACK_ADDRESSES, LoadBalancerPlan.LOAD_BALANCER_ADDRESS)
        .toChain("nat", "output", DNAT_PRIORITY);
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
    List<String> routed = floating.routed(Inet4Address.class);
    for (LocalPort port : localPorts) {
      // Replies to the cluster's own containers would bypass the host, so they use the routing
      // mesh.
      chain.add(
          "iifname != %s fib daddr type local %s %s",
          ChainBuilder.SKEP_DEVICES, port.group().match(), toLocalTasks(port));
      chain.add(
          "ip daddr %s %s %s %s",
          routed, FloatingDestinations.MISDIRECTED, port.group().match(), toLocalTasks(port));
    }
    chain.add("ip daddr %s %s %s", routed, FloatingDestinations.MISDIRECTED, TRANSLATE_PUBLISHED);
    return chain.add(TO_LOAD_BALANCER).toChain("nat", "prerouting", DNAT_PRIORITY);
  }

  /**
   * Returns the chain for an {@code inet} table that passes the published ports of {@linkplain
   * FloatingDestinations#routed routed} IPv6 addresses to the relays, or empty if there are none.
   */
  static Optional<Chain> ipv6Prerouting(List<Segment> segments, FloatingDestinations floating) {
    List<String> routed = floating.routed(Inet6Address.class);
    return floating
        .ownIpv6Address()
        .filter(_ -> !routed.isEmpty())
        .map(own ->
            new ChainBuilder()
                .add(
                    "ip6 daddr %s %s meta l4proto . th dport %s dnat ip6 to %s",
                    routed, FloatingDestinations.MISDIRECTED, published(segments), own)
                .toChain("nat", "prerouting", DNAT_PRIORITY));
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
                port.group().target());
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
   * sending. A port that is now limited to loopback addresses loses its other connections.
   *
   * @param hostAddresses the host's own addresses
   */
  Optional<KernelOperation> staleFlowRemoval(
      Optional<KernelTable> previous, Set<Ipv4> hostAddresses) {
    Set<String> published = published(segments);
    List<String> held = floating.held(Inet4Address.class);
    Set<String> loopbackPorts = loopbackPorts();
    Set<String> loopbackAddresses = loopbackAddresses();
    Map<String, LocalPort> local = new HashMap<>();
    for (LocalPort entry : localPorts) {
      entry
          .group()
          .ports()
          .forEach(port -> local.putIfAbsent(LoadBalancerRules.portKey(port), entry));
    }
    boolean hasUdp =
        Stream.concat(
                published.stream(),
                previous.stream()
                    .flatMap(table ->
                        Stream.of(PUBLISHED, LOOPBACK_PORTS)
                            .flatMap(set -> table.elements(set).stream())))
            .anyMatch(key -> key.startsWith(UDP + " "));
    if (!hasUdp && local.isEmpty() && loopbackPorts.isEmpty() && held.isEmpty()) {
      return Optional.empty();
    }
    Set<Ipv4> tasks =
        segments.stream()
            .flatMap(segment -> segment.overlay().services().stream())
            .flatMap(service -> service.tasks().stream())
            .map(Backend::address)
            .collect(Collectors.toSet());
    return Optional.of(
        new KernelOperation.FlushConntrack(flow -> {
          String key = flow.protocol() + " . " + flow.port();
          boolean translated = !flow.backend().equals(flow.destination());
          if (flow.protocol() == UDP
              && !translated
              && held.contains(flow.destination().toString())) {
            // This includes the host-mode ports, which the engine translates.
            return true;
          }
          if (loopbackPorts.contains(key)) {
            if (loopbackAddresses.contains(flow.destination() + " . " + key)) {
              return flow.protocol() == UDP && !translated;
            }
            // The engine may publish the same port on another address.
            return (flow.backend().equals(LoadBalancerPlan.LOAD_BALANCER_ADDRESS)
                    || tasks.contains(flow.backend()))
                && translated
                && (LOOPBACK.contains(flow.destination())
                    || hostAddresses.contains(flow.destination()));
          }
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

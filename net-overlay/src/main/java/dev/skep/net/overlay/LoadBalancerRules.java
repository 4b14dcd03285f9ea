package dev.skep.net.overlay;

import dev.skep.api.Id;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Protocol;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.NodeNetworks.IngressPort;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.api.wire.agent.NodeNetworks.Service;
import dev.skep.net.nftables.Table;
import dev.skep.net.nftables.Table.Chain;
import dev.skep.net.nftables.Table.NamedSet;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Builds the nftables rules for a network's load balancer. Each service has a map from round-robin
 * slots to backends. Its virtual IP and each {@link PortGroup} have a separate rule, so each
 * rotates through the backends independently. When backends change, only the map elements are
 * updated and the rotation continues.
 */
final class LoadBalancerRules {
  static final String TABLE = "skep";

  /**
   * Name of the nftables set that lists the backends whose connections must be preserved. Each
   * element is a pair of service address and task address.
   */
  static final String BACKENDS = "backends";

  /**
   * Number of slots in a round-robin cycle. It is divisible by most common backend counts, so each
   * backend gets an equal share in strict rotation.
   */
  private static final int ROUND_ROBIN_SLOTS = 60;

  private static final String PUBLISHED = "published";
  private static final String VIRTUAL = "virtual";

  private LoadBalancerRules() {}

  /**
   * Builds the desired table for a network's load balancer.
   *
   * @param previous the previous state of the network. The slot maps of unchanged services are
   *     reused from it, because they have many elements.
   */
  static Table of(Overlay overlay, Optional<Segment> previous) {
    Map<Id, Service> previousServices =
        previous
            .map(Segment::overlay)
            .filter(before -> before.loadBalancer().equals(overlay.loadBalancer()))
            .map(LoadBalancerRules::servicesById)
            .orElse(Map.of());
    Table table = Table.empty(TABLE);
    List<String> virtual = new ArrayList<>();
    List<String> published = new ArrayList<>();
    for (Service service : overlay.services()) {
      String name = name(service);
      int slots =
          service.tasks().size() > ROUND_ROBIN_SLOTS
              ? Math.max(ROUND_ROBIN_SLOTS, servingAddresses(service).size())
              : ROUND_ROBIN_SLOTS;
      String roundRobin = "numgen inc mod " + slots + " map @" + name;
      table.with(
          name,
          previous
              .filter(_ -> service.equals(previousServices.get(service.id())))
              .map(before -> before.rules().collections().get(name))
              .orElseGet(() -> slots(servingAddresses(service), slots, overlay.loadBalancer())));
      if (service.address() != null) {
        table.with(name, Chain.of("dnat to " + roundRobin));
        virtual.add(service.address() + " : jump " + name);
      }
      for (PortGroup group : PortGroup.of(service.ports())) {
        String protocol = group.protocol().wireName();
        String chain = group.chainName();
        table.with(
            chain,
            Chain.of(
                "meta l4proto " + protocol + " dnat to " + roundRobin + " : " + group.target()));
        group.ports().forEach(port -> published.add(portKey(port) + " : jump " + chain));
      }
    }
    return ConnectionCounters.addTo(table, overlay)
        .with(VIRTUAL, NamedSet.map("type ipv4_addr : verdict", virtual))
        .with(PUBLISHED, NamedSet.map("type inet_proto . inet_service : verdict", published))
        .with(BACKENDS, backendSet(backends(overlay, previous)))
        .with("prerouting", preroutingChain())
        .with("input", inputChain())
        .with("forward", forwardChain())
        .with("postrouting", postroutingChain("ct status dnat", overlay));
  }

  private static String name(Service service) {
    return "to-" + (service.address() == null ? service.id() : service.address());
  }

  private static List<Ipv4> servingAddresses(Service service) {
    return service.tasks().stream()
        .filter(task -> task.state() == Backend.State.SERVING)
        .map(Backend::address)
        .toList();
  }

  /**
   * Builds the map from round-robin slots to backends. The round-robin counter starts at 0 on every
   * node, so the backend list is rotated by a node-specific offset. Otherwise all nodes would send
   * their first connection to the same backend.
   */
  private static NamedSet slots(List<Ipv4> servingAddresses, int slots, Ipv4 loadBalancerAddress) {
    int start = loadBalancerAddress.bits() & Byte.MAX_VALUE;
    List<String> addresses = servingAddresses.stream().map(address -> " : " + address).toList();
    return NamedSet.map(
        "typeof numgen inc mod " + ROUND_ROBIN_SLOTS + " : ip daddr",
        IntStream.range(0, addresses.isEmpty() ? 0 : slots)
            .mapToObj(slot -> slot + addresses.get((start + slot) % addresses.size()))
            .toList());
  }

  /** Returns the key of a published port in nftables sets and maps. */
  static String portKey(IngressPort port) {
    return protocolNumber(port.protocol()) + " . " + port.published();
  }

  /** Returns the IANA protocol number of a protocol. */
  static int protocolNumber(Protocol protocol) {
    return switch (protocol) {
      case TCP -> 6;
      case UDP -> 17;
      case SCTP -> 132;
    };
  }

  /** Builds the {@link #BACKENDS} set. */
  static NamedSet backendSet(Set<String> backends) {
    return NamedSet.set("type ipv4_addr . ipv4_addr", backends);
  }

  /**
   * Returns the elements of {@link #BACKENDS} for all serving and draining tasks.
   *
   * @param previous the previous state of the network, from which the elements of unchanged
   *     services are reused
   */
  static Set<String> backends(Overlay overlay, Optional<Segment> previous) {
    Map<Id, Service> obsolete = new HashMap<>();
    Set<String> backends = new LinkedHashSet<>();
    previous.ifPresent(before -> {
      obsolete.putAll(servicesById(before.overlay()));
      backends.addAll(before.rules().elements(BACKENDS));
    });
    List<Service> changed = new ArrayList<>();
    for (Service service : overlay.services()) {
      if (!obsolete.remove(service.id(), service)) {
        changed.add(service);
      }
    }
    obsolete.values().stream().flatMap(LoadBalancerRules::backends).forEach(backends::remove);
    changed.stream().flatMap(LoadBalancerRules::backends).forEach(backends::add);
    return backends;
  }

  private static Stream<String> backends(Service service) {
    String prefix = (service.address() == null ? new Ipv4(0) : service.address()) + " . ";
    return service.tasks().stream()
        .filter(Backend::hasConnections)
        .map(task -> prefix + task.address());
  }

  private static Map<Id, Service> servicesById(Overlay overlay) {
    Map<Id, Service> services = HashMap.newHashMap(overlay.services().size());
    overlay.services().forEach(service -> services.put(service.id(), service));
    return services;
  }

  /** Extracts the task address from an element of {@link #BACKENDS}. */
  static Ipv4 task(String backend) {
    return Ipv4.parse(backend.substring(backend.lastIndexOf(' ') + 1));
  }

  /**
   * Builds the prerouting chain. ICMP is not load-balanced: the load balancer itself replies to
   * pings, even if the service has no tasks.
   */
  private static Chain preroutingChain() {
    return new Chain(
        "type nat hook prerouting priority -100",
        List.of(
            "iifname \""
                + LoadBalancerPlan.INGRESS_DEVICE
                + "\" meta l4proto . th dport vmap @"
                + PUBLISHED,
            "meta l4proto { tcp, udp, sctp } ip daddr vmap @" + VIRTUAL));
  }

  /**
   * Builds the input chain, which rejects a datagram that has no backend before the kernel records
   * its flow. A recorded flow would stay without a backend for as long as its client keeps sending.
   */
  static Chain inputChain() {
    return new Chain(
        "type filter hook input priority 0", List.of("meta l4proto udp meta mark 0 reject"));
  }

  /**
   * Builds the forward chain, which drops all traffic that is not load-balanced. Otherwise the
   * namespace could be used as a router to bypass network isolation. With IPVS, only reply packets
   * traverse this chain.
   */
  static Chain forwardChain() {
    return new Chain(
        "type filter hook forward priority 0", List.of("ct status dnat,snat accept", "drop"));
  }

  /**
   * Builds the postrouting chain, which applies SNAT. Without it, tasks would reply directly to the
   * client and bypass the load balancer.
   *
   * @param match the nft expression that selects load-balanced packets
   */
  static Chain postroutingChain(String match, Overlay overlay) {
    return new Chain(
        "type nat hook postrouting priority 100",
        List.of(
            "oifname \"%s\" %s snat to %s"
                .formatted(LoadBalancerPlan.OVERLAY_DEVICE, match, overlay.loadBalancer())));
  }
}

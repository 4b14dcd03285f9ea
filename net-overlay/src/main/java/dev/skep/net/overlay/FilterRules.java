package dev.skep.net.overlay;

import dev.skep.api.value.Protocol;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Member;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.net.DeviceNames;
import dev.skep.net.dns.DnsEndpoint;
import dev.skep.net.netlink.Link;
import dev.skep.net.netlink.VrrpFlows;
import dev.skep.net.nftables.Table;
import dev.skep.net.nftables.Table.Chain;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Builds the host's packet filter, which isolates the networks from each other and protects the
 * cluster's ports. It does not rely on the Docker Engine's rules. A packet that these rules accept
 * must still pass all other tables.
 *
 * <p>Only replies are accepted by their connection state, so a connection that was opened while the
 * rules were missing is cut when they are restored.
 *
 * @param links the host's devices
 */
record FilterRules(
    NodeNetworks networks,
    List<Segment> segments,
    List<LocalPort> localPorts,
    List<Link> links,
    FloatingDestinations floating) {
  static final String TABLE = "inet skep";
  private static final int PRIORITY = -10;
  private static final Pattern ENGINE_BRIDGE =
      Pattern.compile("docker0|docker_gwbridge|br-[0-9a-f]{12}");

  /** Drops a packet whose source address does not belong to the network that it arrived from. */
  private static final String CHECK_SOURCE =
      "iifname %s meta nfproto ipv4 fib saddr . iif oif missing drop";

  /** Matches the VNI in the VXLAN header, which follows the UDP header (RFC 7348). */
  private static final String VNI = "@th,96,24";

  /** Returns whether the node has a network or a tunnel to protect. */
  boolean isNeeded() {
    return !bridges(_ -> true).isEmpty()
        || !networks.peers().isEmpty()
        || VrrpNetwork.isNeeded(networks);
  }

  Table toTable() {
    Table table = Table.empty(TABLE).with("input", input()).with("forward", forward());
    // The table of NatRules receives only IPv4 packets.
    return NatRules.ipv6Prerouting(segments, floating)
        .map(chain -> table.with("prerouting", chain))
        .orElse(table);
  }

  private Chain input() {
    List<Integer> vnis =
        Stream.concat(
                VrrpNetwork.isNeeded(networks)
                    ? Stream.of(ProbeNetwork.VNI, VrrpNetwork.VNI)
                    : Stream.of(ProbeNetwork.VNI),
                segments.stream().map(Segment::vni))
            .toList();
    int port = networks.port();
    ChainBuilder chain =
        new ChainBuilder()
            .add("iifname %s udp dport %s drop", containerBridges(), tunnelPorts())
            .add("udp dport %s ip saddr %s accept", port, members(Inet4Address.class))
            .add("udp dport %s ip6 saddr %s accept", port, members(Inet6Address.class))
            // Other software can share the port with its own VNIs.
            .add("udp dport %s %s %s drop", port, VNI, vnis)
            .add("iifname %s meta l4proto != %s drop", vrrpDevices(), VrrpFlows.PROTOCOL)
            .add("ct direction reply accept")
            .add("ct state related accept")
            .add("iifname \"lo\" accept")
            .add(CHECK_SOURCE, bridges(_ -> true))
            .add("ip daddr %s ct status dnat accept", DnsEndpoint.ADDRESS)
            .add("ip daddr %s drop", DnsEndpoint.ADDRESS)
            .add("iifname %s drop", bridges(Overlay::internal))
            .add(
                "iifname %s tcp dport %s drop",
                containerBridges(), raftPorts(networks.self().stream()));
    protectFloating(chain, "ip", floating.all(Inet4Address.class));
    protectFloating(chain, "ip6", floating.all(Inet6Address.class));
    for (LocalPort local : localPorts) {
      // An external load balancer's health check must fail on a node that has no task.
      chain.add(
          "meta nfproto ipv4 %s reject%s",
          local.group().match(), local.group().protocol() == Protocol.TCP ? " with tcp reset" : "");
    }
    return chain.toChain("filter", "input", PRIORITY);
  }

  private Chain forward() {
    List<String> bridges = bridges(_ -> true);
    List<String> internal = bridges(Overlay::internal);
    List<String> ingressDevices =
        segments.stream()
            .filter(Segment::hasPublishedPorts)
            .map(segment -> ChainBuilder.quote(DeviceNames.ingress(segment.vni())))
            .toList();
    ChainBuilder chain =
        new ChainBuilder()
            .add("iifname %s drop", vrrpDevices())
            .add("oifname %s drop", vrrpDevices())
            .add("ct direction reply accept")
            // Before version 28, the engine also translates the packets that other hosts send to a
            // host-mode port on a loopback address.
            .add("oifname %s ct original ip daddr 127.0.0.0/8 drop", ChainBuilder.SKEP_DEVICES)
            // With br_netfilter, frames that stay on one bridge also pass this hook.
            .add(
                "iifname . oifname %s accept",
                containerBridges().stream().map(name -> name + " . " + name).toList())
            .add("ct state related accept")
            .add("iifname %s drop", internal)
            .add("oifname %s drop", internal)
            .add(CHECK_SOURCE, bridges)
            // After masquerading, a container's packet would look like that of a member.
            .add("iifname %s udp dport %s drop", containerBridges(), networks.port());
    protectMembers(chain, "ip", members(Inet4Address.class));
    protectMembers(chain, "ip6", members(Inet6Address.class));
    return chain
        .add("ct status dnat accept")
        .add("oifname %s drop", Stream.concat(bridges.stream(), ingressDevices.stream()).toList())
        .add("iifname %s oifname %s drop", ChainBuilder.SKEP_DEVICES, engineBridges())
        .toChain("filter", "forward", PRIORITY);
  }

  /** Nodes never connect to these addresses, and other nodes let their containers reach them. */
  private void protectFloating(ChainBuilder chain, String family, List<String> addresses) {
    chain
        .add("%s daddr %s udp dport %s drop", family, addresses, networks.encryptionPort())
        .add(
            "%s daddr %s tcp dport %s drop",
            family, addresses, raftPorts(networks.self().stream()));
  }

  private void protectMembers(ChainBuilder chain, String family, List<String> members) {
    chain
        .add(
            "udp dport %s %s daddr %s %s saddr != %s drop",
            networks.port(), family, members, family, members)
        // Other hosts stay reachable on these ports, because memberlist also uses 7946.
        .add(
            "iifname %s udp dport %s %s daddr %s drop",
            containerBridges(), networks.encryptionPort(), family, members)
        .add(
            "iifname %s tcp dport %s %s daddr %s drop",
            containerBridges(), raftPorts(networks.members().stream()), family, members);
  }

  private List<String> vrrpDevices() {
    return VrrpNetwork.isNeeded(networks)
        ? List.of(ChainBuilder.quote(DeviceNames.VRRP))
        : List.of();
  }

  private List<Integer> tunnelPorts() {
    return List.of(networks.port(), networks.encryptionPort());
  }

  private static List<Integer> raftPorts(Stream<Member> members) {
    return members.map(Member::raftPort).filter(port -> port > 0).toList();
  }

  /** Returns the addresses of all nodes in one family. */
  private List<String> members(Class<? extends InetAddress> family) {
    return networks.members().stream()
        .flatMap(
            member -> Stream.concat(Stream.of(member.host()), member.otherAddresses().stream()))
        .flatMap(host -> Underlay.parse(host).stream())
        .filter(family::isInstance)
        .map(address -> address.getHostAddress().replaceFirst("%.*", ""))
        .toList();
  }

  /**
   * Returns the bridges of the matching networks, and all bridges whose network is unknown. Such a
   * bridge remains while a container is attached to it, and is treated as internal.
   */
  private List<String> bridges(Predicate<Overlay> condition) {
    return Stream.concat(
            segments.stream()
                .filter(segment -> condition.test(segment.overlay()))
                .map(Segment::bridge),
            unknownBridges())
        .map(ChainBuilder::quote)
        .toList();
  }

  private Stream<String> unknownBridges() {
    return links.stream()
        .filter(link -> link.kind().equals("bridge"))
        .map(Link::name)
        .filter(name ->
            DeviceNames.parseBridgeVni(name).stream()
                .anyMatch(vni -> Segment.isOrphaned(vni, segments)));
  }

  private List<String> engineBridges() {
    return engineBridges(links);
  }

  /** Returns the quoted names of the bridges of the Docker Engine's own networks. */
  static List<String> engineBridges(List<Link> links) {
    return links.stream()
        .map(Link::name)
        .filter(ENGINE_BRIDGE.asMatchPredicate())
        .map(ChainBuilder::quote)
        .toList();
  }

  private List<String> containerBridges() {
    return Stream.concat(bridges(_ -> true).stream(), engineBridges().stream()).toList();
  }
}

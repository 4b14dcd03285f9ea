package dev.skep.net.overlay;

import dev.skep.api.value.Protocol;
import dev.skep.api.wire.agent.NodeNetworks.IngressPort;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The published ports of one service and protocol that share an nftables rule, and therefore a
 * round-robin position.
 *
 * @param ports at least one port
 */
record PortGroup(List<IngressPort> ports) {
  /**
   * Maximum number of groups per service and protocol. Each port of an ordinary service has its own
   * rule, while a range adds only map elements, which cost much less.
   */
  static final int MAX_GROUPS = 16;

  /** Divides the ports of a service. Adjacent ports are in different groups. */
  static List<PortGroup> of(List<IngressPort> ports) {
    List<PortGroup> groups = new ArrayList<>();
    for (Protocol protocol : Protocol.values()) {
      List<IngressPort> all = ports.stream().filter(port -> port.protocol() == protocol).toList();
      for (int first = 0; first < Math.min(MAX_GROUPS, all.size()); first++) {
        groups.add(
            new PortGroup(
                IntStream.iterate(first, i -> i < all.size(), i -> i + MAX_GROUPS)
                    .mapToObj(all::get)
                    .toList()));
      }
    }
    return groups;
  }

  Protocol protocol() {
    return ports.getFirst().protocol();
  }

  /** Returns the name of the group's chain in the load balancer. */
  String chainName() {
    return protocol().wireName() + "-" + ports.getFirst().published();
  }

  /** Returns the nftables expression that matches the ports. */
  String match() {
    return protocol().wireName()
        + " dport "
        + (ports.size() == 1
            ? String.valueOf(ports.getFirst().published())
            : elements(port -> String.valueOf(port.published())));
  }

  /** Returns the nftables expression for the target port of a matching packet. */
  String target() {
    return ports.size() == 1
        ? String.valueOf(ports.getFirst().target())
        : protocol().wireName()
            + " dport map "
            + elements(port -> port.published() + " : " + port.target());
  }

  private String elements(Function<IngressPort, String> format) {
    return ports.stream().map(format).collect(Collectors.joining(", ", "{ ", " }"));
  }
}

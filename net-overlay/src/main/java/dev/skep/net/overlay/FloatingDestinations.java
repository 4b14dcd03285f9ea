package dev.skep.net.overlay;

import dev.skep.api.wire.agent.AssignedAddress;
import dev.skep.net.netlink.HostAddress;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The floating addresses in the host's packet rules. They exclude the host's own addresses, so that
 * a wrong manifest cannot disconnect the node.
 *
 * @param host the host's addresses; can be empty if no address is assigned
 */
record FloatingDestinations(List<AssignedAddress> assigned, List<HostAddress> host) {
  static final FloatingDestinations NONE = new FloatingDestinations(List.of(), List.of());

  /**
   * Matches a packet that the host would send back through the device on which it has arrived. This
   * excludes packets for the holder, and those that the host forwards for containers or a VPN.
   */
  static final String MISDIRECTED = "fib daddr . iif oif exists";

  List<String> all(Class<? extends InetAddress> family) {
    return addresses(family, _ -> true).map(InetAddress::getHostAddress).toList();
  }

  List<String> held(Class<? extends InetAddress> family) {
    return addresses(family, _ -> true)
        .filter(it -> has(it, true))
        .map(InetAddress::getHostAddress)
        .toList();
  }

  /**
   * Returns the addresses that have a hook. A provider routes such an address to its former holder
   * until the hook has succeeded, so nodes serve its published ports even if they do not hold it.
   */
  List<String> routed(Class<? extends InetAddress> family) {
    return addresses(family, AssignedAddress::hasHook).map(InetAddress::getHostAddress).toList();
  }

  /** Returns an address on which the host relays the published ports. */
  Optional<String> ownIpv6Address() {
    return host.stream()
        .filter(it -> it.stable() && it.address() instanceof Inet6Address)
        .map(it -> it.address().getHostAddress())
        .findFirst();
  }

  private Stream<InetAddress> addresses(
      Class<? extends InetAddress> family, Predicate<AssignedAddress> condition) {
    return assigned.stream()
        .filter(condition)
        .flatMap(it -> Underlay.parse(it.address()).stream())
        .filter(it -> family.isInstance(it) && !has(it, false));
  }

  private boolean has(InetAddress address, boolean floating) {
    return host.stream().anyMatch(it -> it.floating() == floating && it.address().equals(address));
  }
}

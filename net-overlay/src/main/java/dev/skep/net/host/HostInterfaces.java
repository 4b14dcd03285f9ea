package dev.skep.net.host;

import dev.skep.api.model.FloatingAddressStatus;
import dev.skep.net.netlink.HostAddress;
import dev.skep.net.netlink.KernelException;
import dev.skep.net.netlink.Link;
import dev.skep.net.netlink.Links;
import dev.skep.net.netlink.Links.LinkState;
import dev.skep.net.netlink.MacAddress;
import dev.skep.net.netlink.NetlinkSocket;
import dev.skep.net.netlink.NetlinkSocket.Family;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.net.netlink.Routes;
import dev.skep.net.netlink.Routes.HostRoute;
import java.math.BigInteger;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** An immutable snapshot of the host's interfaces, addresses and routes. */
public final class HostInterfaces {
  /** The devices that do not lead to other machines. */
  private static final Pattern INTERNAL =
      Pattern.compile("lo|docker0|docker_gwbridge|br-[0-9a-f]{12}|veth[0-9a-f]{7}|skep.*");

  /** The reason why a host cannot hold an address. */
  public enum Problem {
    /** The named interface does not exist, or does not lead to other machines. */
    NO_SUCH_INTERFACE,
    /** The address is not a host address on a network of the interface, or of any interface. */
    NOT_ON_NETWORK,
    /** The interface is down or has no carrier. */
    LINK_DOWN,
    /** The host has the address as its own, from an administrator or another program. */
    CONFIGURED
  }

  /**
   * The interface for a floating address.
   *
   * @param interfaceName the name, or an empty string if no interface matches
   * @param problem null if the host can hold the address
   */
  public record Selection(String interfaceName, @Nullable Problem problem) {}

  private final Map<Integer, LinkState> devices;
  private final List<HostAddress> addresses;
  private final List<HostRoute> routes;

  private HostInterfaces(NetlinkSocket kernel) {
    devices =
        kernel.query(Links.listStates()).stream()
            .collect(Collectors.toMap(state -> state.link().index(), state -> state, (a, _) -> a));
    addresses =
        HostAddress.readAll(kernel).stream()
            .filter(address -> devices.containsKey(address.link()))
            .toList();
    routes =
        kernel.query(Routes.listAll()).stream()
            .filter(route -> devices.containsKey(route.link()))
            .toList();
  }

  /**
   * Reads the current state. {@link NetworkNamespace#CURRENT} needs no privileges.
   *
   * @throws KernelException if a query fails
   */
  public static HostInterfaces read(NetworkNamespace namespace) {
    try (NetlinkSocket kernel =
        namespace.equals(NetworkNamespace.CURRENT)
            ? NetlinkSocket.open(Family.ROUTE)
            : NetlinkSocket.open(namespace, Family.ROUTE)) {
      return new HostInterfaces(kernel);
    }
  }

  /** Returns the floating addresses that the host holds. */
  public Set<InetAddress> floatingAddresses() {
    return addresses.stream()
        .filter(own -> own.floating() && !own.address().isLoopbackAddress())
        .map(HostAddress::address)
        .collect(Collectors.toUnmodifiableSet());
  }

  /**
   * Returns the host's own addresses that are suitable for DNS records, with public ones first.
   *
   * @param interfaceName an interface, or an empty string for those with a default route
   */
  public List<InetAddress> ownAddresses(String interfaceName) {
    return addresses.stream()
        .filter(HostAddress::stable)
        .filter(own ->
            interfaceName.isEmpty()
                ? hasDefaultRoute(own)
                : device(own.link()).link().name().equals(interfaceName))
        .map(HostAddress::address)
        .sorted(Comparator.comparing(HostInterfaces::isPrivate))
        .toList();
  }

  private boolean hasDefaultRoute(HostAddress own) {
    return routes.stream()
        .anyMatch(route ->
            route.prefix() == 0 && route.link() == own.link() && contains(route, own.address()));
  }

  /** See RFC 1918 and RFC 4193. */
  private static boolean isPrivate(InetAddress address) {
    return address.isSiteLocalAddress() || (address.getAddress()[0] & 0xfe) == 0xfc;
  }

  /**
   * Returns up to 8 hardware addresses from which the host can respond to a probe. Starting a
   * container or a virtual machine does not change them.
   */
  public List<String> hardwareAddresses() {
    Set<Integer> addressed =
        addresses.stream()
            .filter(own -> !own.floating() && !own.address().isLinkLocalAddress())
            .map(HostAddress::link)
            .collect(Collectors.toSet());
    return externalLinks()
        .filter(link -> !isBridge(link.master()))
        .sorted(
            Comparator.comparing((Link link) -> !addressed.contains(link.index()))
                .thenComparing(link -> !link.up())
                .thenComparingInt(Link::index))
        .flatMap(link -> Stream.ofNullable(link.macAddress()))
        .map(MacAddress::toString)
        .distinct()
        .limit(FloatingAddressStatus.MAX_HARDWARE_ADDRESSES)
        .sorted()
        .toList();
  }

  /**
   * Selects the interface with the most specific network that contains an address.
   *
   * @param interfaceName the only interface to consider, or an empty string for all
   * @param routed whether a provider routes the address to the host. It can then be outside the
   *     host's networks, and defaults to the interface through which it is reached.
   */
  public Selection select(InetAddress address, String interfaceName, boolean routed) {
    for (HostAddress own : addresses) {
      if (!own.floating() && own.address().equals(address)) {
        return new Selection(device(own.link()).link().name(), Problem.CONFIGURED);
      }
    }
    List<Integer> allowed =
        externalLinks()
            .filter(link -> interfaceName.isEmpty() || link.name().equals(interfaceName))
            .map(Link::index)
            .toList();
    if (!interfaceName.isEmpty()) {
      if (allowed.isEmpty()) {
        return new Selection("", Problem.NO_SUCH_INTERFACE);
      }
      if ((routed && accepts(allowed.getFirst(), address))
          || !device(allowed.getFirst()).running()) {
        return selection(allowed.getFirst());
      }
    }
    return networks()
        .filter(route -> allowed.contains(route.link()) && contains(route, address))
        .filter(route -> routed || isEthernetSubnet(route))
        .min(
            Comparator.comparing((HostRoute route) -> !isEthernetSubnet(route))
                .thenComparingInt(route -> -route.prefix())
                .thenComparing(route -> !device(route.link()).running()))
        .filter(route -> !(isEthernetSubnet(route) && isReserved(route, address)))
        .map(route -> selection(route.link()))
        .orElse(new Selection("", Problem.NOT_ON_NETWORK));
  }

  /** A device on which IPv6 is disabled has no IPv6 network, not even a link-local one. */
  private boolean accepts(int link, InetAddress address) {
    return address instanceof Inet4Address
        || networks().anyMatch(it -> it.link() == link && it.destination() instanceof Inet6Address);
  }

  /**
   * Returns the routes, followed by the subnets of the addresses. An address from DHCPv6 has no
   * subnet, and a device that is down has no routes.
   */
  private Stream<HostRoute> networks() {
    return Stream.concat(
        routes.stream(),
        addresses.stream()
            .filter(own -> !own.floating())
            .map(own -> new HostRoute(own.address(), own.prefix(), own.link(), null)));
  }

  private Stream<Link> externalLinks() {
    return devices.values().stream()
        .map(LinkState::link)
        .filter(link -> !INTERNAL.matcher(link.name()).matches());
  }

  private LinkState device(int index) {
    return Objects.requireNonNull(devices.get(index));
  }

  private boolean isBridge(int index) {
    return devices.containsKey(index) && device(index).link().kind().equals("bridge");
  }

  private Selection selection(int index) {
    LinkState device = device(index);
    return new Selection(device.link().name(), device.running() ? null : Problem.LINK_DOWN);
  }

  /** Returns whether an announcement can reach the machines of a route. */
  private boolean isEthernetSubnet(HostRoute route) {
    return route.gateway() == null
        && route.prefix() > 0
        && device(route.link()).link().macAddress() != null;
  }

  private static boolean contains(HostRoute route, InetAddress address) {
    return route.destination().getAddress().length == address.getAddress().length
        && bits(route.destination()).xor(bits(address)).bitLength() <= hostBits(route);
  }

  /** Returns whether an address is a subnet's first address or its IPv4 broadcast address. */
  private static boolean isReserved(HostRoute subnet, InetAddress address) {
    int size = hostBits(subnet);
    int ones = bits(address).mod(BigInteger.ONE.shiftLeft(size)).bitCount();
    return size > 1 && (ones == 0 || (ones == size && address instanceof Inet4Address));
  }

  private static int hostBits(HostRoute route) {
    return route.destination().getAddress().length * Byte.SIZE - route.prefix();
  }

  private static BigInteger bits(InetAddress address) {
    return new BigInteger(1, address.getAddress());
  }
}

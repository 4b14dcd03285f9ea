package dev.skep.server.cluster.membership.enrollment;

import dev.skep.net.host.HostInterfaces;
import dev.skep.net.netlink.KernelException;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.server.cluster.dispatcher.HostPort;
import dev.skep.server.cluster.membership.LifecycleException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Selects the address that a node advertises, following Docker Swarm's rules and error messages.
 * Unlike Swarm, it also accepts hostnames.
 *
 * @param interfaces the host's network interfaces that are up
 * @param floating the floating addresses that the host holds, which are never selected or accepted
 */
record AdvertiseAddressSelector(List<Interface> interfaces, Set<InetAddress> floating) {
  /** Matches engine bridges and container interfaces, which are not reachable from other hosts. */
  private static final Pattern INTERNAL =
      Pattern.compile("docker0|docker_gwbridge|br-.*|veth.*|skep.*|vx-.*");

  private static final String INVALID_ADVERTISE_ADDRESS =
      "advertise address must be a non-zero IP address or network interface (with optional port"
          + " number)";

  AdvertiseAddressSelector {
    interfaces = List.copyOf(interfaces);
    floating = Set.copyOf(floating);
  }

  AdvertiseAddressSelector(List<Interface> interfaces) {
    this(interfaces, Set.of());
  }

  /** A network interface and its addresses. */
  record Interface(String name, boolean loopback, List<InetAddress> addresses) {
    Interface {
      addresses = List.copyOf(addresses);
    }
  }

  private record Candidate(String name, InetAddress address) {}

  /** Creates a selector for the current network interfaces of this host. */
  static AdvertiseAddressSelector forLocalHost() {
    List<Interface> found = new ArrayList<>();
    try {
      List<NetworkInterface> all = Collections.list(NetworkInterface.getNetworkInterfaces());
      // Sort by kernel interface index, because the first interface is usually the primary one.
      all.sort(Comparator.comparingInt(NetworkInterface::getIndex));
      for (NetworkInterface networkInterface : all) {
        if (networkInterface.isUp()) {
          found.add(
              new Interface(
                  networkInterface.getName(),
                  networkInterface.isLoopback(),
                  Collections.list(networkInterface.getInetAddresses())));
        }
      }
      return new AdvertiseAddressSelector(found, findFloating(all));
    } catch (SocketException | KernelException e) {
      throw new LifecycleException(
          LifecycleException.Reason.BAD_ADDRESS,
          "could not list the network interfaces: " + e.getMessage());
    }
  }

  /** Only a host that has an address without a subnet needs the native query. */
  private static Set<InetAddress> findFloating(List<NetworkInterface> interfaces) {
    return interfaces.stream()
            .flatMap(device -> device.getInterfaceAddresses().stream())
            .filter(it -> !it.getAddress().isLoopbackAddress())
            .anyMatch(it ->
                it.getNetworkPrefixLength() == it.getAddress().getAddress().length * Byte.SIZE)
        ? HostInterfaces.read(NetworkNamespace.CURRENT).floatingAddresses()
        : Set.of();
  }

  /**
   * Returns the host and port to advertise.
   *
   * @param requested the user-specified address, or an empty string to select one automatically
   * @param defaultPort the port to use if none is specified
   */
  HostPort advertiseAddress(String requested, int defaultPort) {
    if (requested.isBlank()) {
      return new HostPort(text(onlyAddress()), defaultPort);
    }
    HostPort parsed = parse(requested, defaultPort);
    Optional<Interface> matching = findInterface(parsed.host());
    if (matching.isPresent()) {
      return new HostPort(text(addressOf(matching.get())), parsed.port());
    }
    InetAddress resolved = resolve(parsed.host());
    rejectFloating(resolved);
    if (resolved.isAnyLocalAddress()) {
      throw invalidAddress(INVALID_ADVERTISE_ADDRESS);
    }
    return parsed;
  }

  /**
   * Returns the address to listen on.
   *
   * @param requested an IP address or interface with an optional port, or an empty string to use
   *     {@code fallback}
   */
  HostPort listenAddress(String requested, HostPort fallback) {
    if (requested.isBlank()) {
      return fallback;
    }
    HostPort parsed = parse(requested, fallback.port());
    Optional<Interface> matching = findInterface(parsed.host());
    if (matching.isPresent()) {
      return new HostPort(text(addressOf(matching.get())), parsed.port());
    }
    if (!isIpAddress(parsed.host())) {
      throw invalidAddress(
          "listen address must be an IP address or network interface (with optional port number)");
    }
    rejectFloating(InetAddress.ofLiteral(parsed.host()));
    return parsed;
  }

  /**
   * Returns the address for container traffic between nodes.
   *
   * @param requested an IP address or interface, or an empty string to use the advertised address
   */
  String dataPathAddress(String requested) {
    Optional<Interface> matching = findInterface(requested);
    if (matching.isPresent()) {
      return text(addressOf(matching.get()));
    }
    if (!requested.isBlank() && !isIpAddress(requested)) {
      throw invalidAddress(
          "data path address must be an IP address or network interface, not " + requested);
    }
    if (!requested.isBlank()) {
      rejectFloating(InetAddress.ofLiteral(requested));
    }
    return requested.strip();
  }

  private void rejectFloating(InetAddress address) {
    if (floating.contains(address)) {
      throw invalidAddress(
          text(address)
              + " is a floating address, which moves between nodes; use one of this host's own addresses: "
              + String.join(", ", all()));
    }
  }

  /** Returns all addresses at which other hosts might reach this host. */
  List<String> all() {
    return candidates().stream().map(candidate -> text(candidate.address())).toList();
  }

  private List<Candidate> candidates() {
    return interfaces.stream()
        .filter(networkInterface ->
            !networkInterface.loopback() && !INTERNAL.matcher(networkInterface.name()).matches())
        .flatMap(networkInterface ->
            usableAddresses(networkInterface)
                .map(address -> new Candidate(networkInterface.name(), address)))
        .toList();
  }

  private InetAddress onlyAddress() {
    List<Candidate> candidates = candidates();
    List<Candidate> ipv4 =
        candidates.stream().filter(c -> c.address() instanceof Inet4Address).toList();
    List<Candidate> preferred = ipv4.isEmpty() ? candidates : ipv4;
    if (preferred.isEmpty()) {
      throw addressRequired("could not find the system's IP address");
    }
    if (preferred.size() > 1) {
      throw ambiguous(preferred.get(0), preferred.get(1));
    }
    return preferred.getFirst().address();
  }

  private static LifecycleException ambiguous(Candidate first, Candidate second) {
    String location =
        first.name().equals(second.name())
            ? "interface %s (%s and %s)"
                .formatted(first.name(), text(first.address()), text(second.address()))
            : "different interfaces (%s on %s and %s on %s)"
                .formatted(
                    text(first.address()), first.name(), text(second.address()), second.name());
    return addressRequired(
        "could not choose an IP address to advertise since this system has multiple addresses on "
            + location);
  }

  private InetAddress addressOf(Interface networkInterface) {
    List<InetAddress> ipv4 =
        usableAddresses(networkInterface).filter(Inet4Address.class::isInstance).toList();
    List<InetAddress> preferred =
        ipv4.isEmpty() ? usableAddresses(networkInterface).toList() : ipv4;
    if (preferred.isEmpty()) {
      throw invalidAddress(
          "interface " + networkInterface.name() + " has no usable IPv4 or IPv6 address");
    }
    if (preferred.size() > 1) {
      String family = ipv4.isEmpty() ? "IPv6" : "IPv4";
      throw invalidAddress(
          "interface %s has more than one %s address (%s and %s)"
              .formatted(
                  networkInterface.name(), family, text(preferred.get(0)), text(preferred.get(1))));
    }
    return preferred.getFirst();
  }

  private Optional<Interface> findInterface(String name) {
    return interfaces.stream()
        .filter(networkInterface -> networkInterface.name().equals(name))
        .findFirst();
  }

  private Stream<InetAddress> usableAddresses(Interface networkInterface) {
    return networkInterface.addresses().stream()
        .filter(address -> !floating.contains(address))
        .filter(address -> !address.isLinkLocalAddress() && !address.isMulticastAddress());
  }

  private static HostPort parse(String text, int defaultPort) {
    try {
      return HostPort.parse(text, defaultPort);
    } catch (IllegalArgumentException e) {
      throw invalidAddress(
          "address "
              + text
              + " must be an IP address, a network interface or a host name, with an"
              + " optional port number");
    }
  }

  private static InetAddress resolve(String host) {
    try {
      return InetAddress.getByName(host);
    } catch (UnknownHostException e) {
      throw new LifecycleException(
          LifecycleException.Reason.BAD_ADDRESS,
          "advertise address "
              + host
              + " cannot be resolved: use an IP address, a network interface or a name that all"
              + " nodes can resolve",
          INVALID_ADVERTISE_ADDRESS);
    }
  }

  private static boolean isIpAddress(String host) {
    try {
      InetAddress.ofLiteral(host);
      return true;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  private static String text(InetAddress address) {
    String text = address.getHostAddress();
    int scope = text.indexOf('%');
    return scope < 0 ? text : text.substring(0, scope);
  }

  /**
   * Creates the error for an advertise address that cannot be selected automatically. The Docker
   * API message omits the {@code --advertise-addr} hint, because the docker CLI appends it.
   */
  private static LifecycleException addressRequired(String problem) {
    return new LifecycleException(
        LifecycleException.Reason.BAD_ADDRESS,
        problem + " - specify one with --advertise-addr",
        problem);
  }

  private static LifecycleException invalidAddress(String message) {
    return new LifecycleException(LifecycleException.Reason.BAD_ADDRESS, message);
  }
}

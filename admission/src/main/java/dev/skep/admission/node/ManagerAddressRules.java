package dev.skep.admission.node;

import dev.skep.admission.decision.Rejection;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import java.net.InetAddress;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Validates the addresses that managers advertise. Each manager needs a unique address that all
 * other managers can reach. A manager that advertises another manager's address would count toward
 * the quorum without ever receiving the Raft log.
 *
 * <p>This class does not verify that an address actually reaches the host. The leader probes the
 * address before it admits a manager.
 */
public final class ManagerAddressRules {
  private ManagerAddressRules() {}

  /** Rejects the request if the node's advertised addresses are not usable for a manager. */
  public static void check(ClusterState state, Node node, Node.Manager desired) {
    endpoints(desired).forEach(endpoint -> rejectFloating(state, endpoint.host()));
    List<Node> others =
        state
            .nodes()
            .filter(other -> other.manager() != null && !other.id().equals(node.id()))
            .sorted(Comparator.comparing(Node::id))
            .toList();
    endpoints(desired)
        .filter(endpoint -> endpoint.isWildcardOrMulticast())
        .findFirst()
        .map(endpoint -> unreachableMessage(state, node, endpoint))
        .or(() ->
            others.stream()
                .flatMap(other -> findConflicts(state, node, desired, other))
                .findFirst())
        .or(() ->
            others.stream()
                .flatMap(other -> findLoopbackMismatch(state, node, desired, other))
                .findFirst())
        .ifPresent(problem -> {
          throw Rejection.failedPrecondition(problem);
        });
  }

  /** Rejects the request if an address that any node claims as its own is a floating address. */
  public static void checkNotFloating(ClusterState state, String host) {
    rejectFloating(state, HostAndPort.host(host));
  }

  private static void rejectFloating(ClusterState state, Object host) {
    state
        .floatingAddresses()
        .filter(
            it -> host instanceof InetAddress && host.equals(HostAndPort.host(it.spec().address())))
        .findFirst()
        .ifPresent(it -> {
          throw Rejection.failedPrecondition(
              "%s is the floating address '%s', which moves between nodes; set --advertise-addr and --data-path-addr to addresses that only this host uses"
                  .formatted(it.spec().address(), it.meta().name()));
        });
  }

  /**
   * A host and port, normalized so that different notations of the same address can be compared.
   */
  private record HostAndPort(String text, Object host, String port) {
    static HostAndPort of(String address) {
      int colon = address.lastIndexOf(':');
      String host = address.substring(0, Math.max(colon, 0)).replaceAll("[\\[\\]]", "");
      return new HostAndPort(address, host(host), address.substring(colon + 1));
    }

    /** Normalizes a host without a DNS lookup. An IPv4-mapped IPv6 address is converted to IPv4. */
    private static Object host(String text) {
      try {
        return InetAddress.ofLiteral(text);
      } catch (IllegalArgumentException e) {
        String name = text.toLowerCase(Locale.ROOT);
        return name.endsWith(".") ? name.substring(0, name.length() - 1) : name;
      }
    }

    boolean isSameAs(HostAndPort other) {
      return host.equals(other.host) && port.equals(other.port);
    }

    boolean isWildcardOrMulticast() {
      return host instanceof InetAddress address
          && (address.isAnyLocalAddress() || address.isMulticastAddress());
    }

    boolean isLoopback() {
      return host.equals("localhost")
          || (host instanceof InetAddress address && address.isLoopbackAddress());
    }
  }

  private static Stream<HostAndPort> endpoints(Node.Manager manager) {
    return Stream.of(manager.apiAddress(), manager.raftAddress()).map(HostAndPort::of);
  }

  /**
   * Returns a hint for fixing the address. A worker registers the addresses for its promotion only
   * when it joins.
   */
  private static String hint(ClusterState state, Node node) {
    return (state.node(node.id()).filter(it -> it.manager() == null).isPresent()
            ? "leave the swarm on that node, join again, and "
            : "")
        + "use --advertise-addr to set an address at which the other managers can reach "
        + node.meta().name();
  }

  private static String unreachableMessage(ClusterState state, Node node, HostAndPort endpoint) {
    return "a manager cannot be reached at " + endpoint.text() + ": " + hint(state, node);
  }

  private static Stream<String> findConflicts(
      ClusterState state, Node node, Node.Manager desired, Node other) {
    Node.Manager existing = Objects.requireNonNull(other.manager());
    return endpoints(desired)
        .filter(endpoint -> endpoints(existing).anyMatch(endpoint::isSameAs))
        .map(endpoint ->
            "%s is already the address of manager %s, so %s cannot use it: %s%s"
                .formatted(
                    endpoint.text(),
                    describe(other),
                    node.meta().name(),
                    hint(state, node),
                    replacementHint(other)));
  }

  /**
   * Returns an additional hint for a node that replaces a lost or departing manager and
   * legitimately reuses its address.
   */
  private static String replacementHint(Node other) {
    if (other.role() == Node.Role.WORKER) {
      return "; or retry shortly, because " + other.meta().name() + " is being demoted";
    }
    boolean lost =
        Boolean.FALSE.equals(Objects.requireNonNull(other.manager()).reachable())
            || other.status().state() == Node.State.DOWN;
    return !lost
        ? ""
        : ("; if this node replaces %s, which is unreachable, run 'skep node demote %s' on another"
                + " manager first")
            .formatted(other.meta().name(), other.id());
  }

  /**
   * Reports an error if only one of two managers advertises a loopback address. Loopback addresses
   * work only if all managers run on the same machine.
   */
  private static Stream<String> findLoopbackMismatch(
      ClusterState state, Node node, Node.Manager desired, Node other) {
    Node.Manager existing = Objects.requireNonNull(other.manager());
    Optional<HostAndPort> ownLoopback =
        endpoints(desired).filter(HostAndPort::isLoopback).findFirst();
    Optional<HostAndPort> otherLoopback =
        endpoints(existing).filter(HostAndPort::isLoopback).findFirst();
    if (ownLoopback.isPresent() == otherLoopback.isPresent()) {
      return Stream.empty();
    }
    return Stream.of(
        ownLoopback
            .map(endpoint ->
                "%s is a loopback address, so manager %s cannot use it to reach %s: %s"
                    .formatted(
                        endpoint.text(), describe(other), node.meta().name(), hint(state, node)))
            .orElseGet(() ->
                ("manager %s advertises the loopback address %s, which other hosts cannot reach:"
                        + " on that manager, run 'skep swarm reconnect --advertise-addr' with a routable"
                        + " address")
                    .formatted(describe(other), otherLoopback.map(HostAndPort::text).orElse(""))));
  }

  private static String describe(Node node) {
    return node.meta().name() + " (" + node.id() + ")";
  }
}

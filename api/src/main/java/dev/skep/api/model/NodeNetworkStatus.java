package dev.skep.api.model;

import dev.skep.api.Id;
import dev.skep.api.SinceLevel;
import dev.skep.api.Withers;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.Ipv4;
import java.util.List;
import java.util.Objects;

/**
 * The state of a node's networking, as reported by its agent.
 *
 * @param mtu the MTU of the node's routes to the other nodes, in bytes
 * @param routes the address ranges that the host uses for anything other than cluster networks: its
 *     routes, name servers and engine networks; at most {@link #MAX_ROUTES}
 * @param encryptionError why the node cannot use encrypted networks, or empty if it can
 * @param publicKey the node's WireGuard public key in Base64, or empty while it has no encrypted
 *     network
 * @param conditions the problems that the node cannot repair; at most {@link #MAX_CONDITIONS}
 * @param attachments the standalone containers on cluster networks; at most {@link
 *     #MAX_ATTACHMENTS}
 * @param closedPorts the routed ports on which a running task does not listen; at most {@link
 *     #MAX_CLOSED_PORTS}
 * @param invalidRoutes the {@linkplain Route#name names} of the routes for which the node's proxy
 *     has received only invalid responses; at most {@link #MAX_INVALID_ROUTES}
 * @param floatingAddresses the status of each floating address that is assigned to the node
 * @param checksPorts whether the node checks the routed ports of its tasks. It is not stored.
 * @param checkedTasks the tasks whose routed ports are known to be open or are reported as closed.
 *     They change with every task, and are not stored.
 */
@Withers
public record NodeNetworkStatus(
    int mtu,
    List<Cidr> routes,
    String encryptionError,
    String publicKey,
    List<Condition> conditions,
    List<Attachment> attachments,
    List<ClosedPort> closedPorts,
    List<String> invalidRoutes,
    @SinceLevel(2) List<FloatingAddressStatus> floatingAddresses,
    @SinceLevel(3) boolean checksPorts,
    @SinceLevel(3) List<Id> checkedTasks)
    implements NodeNetworkStatusBuilder.With {
  /** Maximum number of routes that a node reports. The widest ranges are kept. */
  public static final int MAX_ROUTES = 256;

  /** Maximum number of conditions that a node reports. */
  public static final int MAX_CONDITIONS = 16;

  /** Maximum number of attachments that a node reports. */
  public static final int MAX_ATTACHMENTS = 1_000;

  /** Maximum number of closed ports that a node reports. */
  public static final int MAX_CLOSED_PORTS = 64;

  /** Maximum number of invalid routes that a node reports. */
  public static final int MAX_INVALID_ROUTES = 64;

  private static final int MAX_CHECKED_TASKS = 10_000;

  /** The length of the longest valid host and path, rounded up. */
  private static final int MAX_ROUTE_LENGTH = 512;

  public NodeNetworkStatus {
    routes = limit(routes, MAX_ROUTES);
    encryptionError = Immutable.string(encryptionError);
    publicKey = Immutable.string(publicKey);
    conditions = limit(conditions, MAX_CONDITIONS);
    attachments = limit(attachments, MAX_ATTACHMENTS);
    closedPorts = limit(closedPorts, MAX_CLOSED_PORTS);
    checkedTasks = limit(checkedTasks, MAX_CHECKED_TASKS);
    floatingAddresses = limit(floatingAddresses, FloatingAddress.MAX_ADDRESSES);
    invalidRoutes =
        limit(invalidRoutes, MAX_INVALID_ROUTES).stream()
            .filter(name -> name.length() <= MAX_ROUTE_LENGTH)
            .toList();
  }

  private static <T> List<T> limit(List<T> items, int max) {
    List<T> all = Immutable.list(items);
    return all.size() > max ? List.copyOf(all.subList(0, max)) : all;
  }

  /** Returns the status of a node that has the given MTU, in bytes, and nothing else to report. */
  public static NodeNetworkStatus healthy(int mtu) {
    return new NodeNetworkStatus(
        mtu, List.of(), "", "", List.of(), List.of(), List.of(), List.of(), List.of(), false,
        List.of());
  }

  /**
   * A problem of the node's networking, proxy, or engine that needs the operator's attention.
   *
   * @param type the kind of problem
   * @param message what is wrong and how to fix it
   */
  public record Condition(Type type, String message) {
    public Condition {
      Objects.requireNonNull(type, "type");
      message = Immutable.string(message);
    }

    /** Returns the conditions that have appeared or whose message has changed. */
    public static List<Condition> added(List<Condition> before, List<Condition> after) {
      return after.stream().filter(condition -> !before.contains(condition)).toList();
    }

    /** Returns the conditions that are gone and were not replaced by one of the same type. */
    public static List<Condition> resolved(List<Condition> before, List<Condition> after) {
      List<Type> replaced = added(before, after).stream().map(Condition::type).toList();
      return before.stream()
          .filter(condition -> !after.contains(condition) && !replaced.contains(condition.type()))
          .toList();
    }

    /** The kinds of problems. */
    public enum Type {
      /** Probes to other nodes get no response. */
      PEER_UNREACHABLE,
      /** Small probes reach other nodes, but full-size probes do not. */
      MTU_TOO_LARGE,
      /** The engine's firewall rules are missing, or skep cannot add its own. */
      FIREWALL_BROKEN,
      /** A cluster network overlaps an address range that the host uses. */
      SUBNET_CONFLICT,
      /** A standalone container has an address that belongs to something else. */
      ADDRESS_CONFLICT,
      /** A network cannot be configured on the node. */
      NETWORK_FAILED,
      /** The node's proxy cannot load or apply its configuration. */
      PROXY_FAILED,
      /** The engine has a setting that skep cannot follow. */
      @SinceLevel(2)
      ENGINE_SETTING,
      /** Published ports are closed because of the daemon's limit on open files. */
      @SinceLevel(2)
      OPEN_FILE_LIMIT
    }
  }

  /**
   * The endpoint of a standalone container on a cluster network.
   *
   * @param network the ID of the cluster network
   * @param container the container's short ID
   * @param address the container's address on the network
   * @param names the container's name, hostname, and aliases on the network
   * @param otherAddresses the container's addresses on the engine's own networks, from which it can
   *     also send DNS queries
   */
  @Withers
  public record Attachment(
      Id network, String container, Ipv4 address, List<String> names, List<Ipv4> otherAddresses)
      implements NodeNetworkStatusAttachmentBuilder.With {
    /** Maximum number of names, and of other addresses. */
    private static final int MAX_ENTRIES = 16;

    /** Maximum length of a DNS name (RFC 1035). */
    private static final int MAX_NAME_LENGTH = 253;

    public Attachment {
      Objects.requireNonNull(network, "network");
      Objects.requireNonNull(address, "address");
      container = Immutable.string(container);
      names =
          Immutable.list(names).stream()
              .filter(name -> name.length() <= MAX_NAME_LENGTH)
              .limit(MAX_ENTRIES)
              .toList();
      otherAddresses = limit(otherAddresses, MAX_ENTRIES);
    }
  }

  /**
   * A routed port on which a running task does not accept connections from the proxy.
   *
   * @param service the ID of the task's service
   * @param port the port of the route
   * @param listening the lowest TCP ports on which the task listens on any address, in ascending
   *     order
   * @param loopbackOnly whether the task listens on the route's port, but only on loopback
   * @param tasks the service's tasks on the node whose port is closed
   */
  public record ClosedPort(
      Id service,
      int port,
      List<Integer> listening,
      boolean loopbackOnly,
      @SinceLevel(3) List<Id> tasks) {
    private static final int MAX_TASKS = 100;

    /** Maximum number of listening ports. */
    private static final int MAX_LISTENING = 8;

    private static final int MAX_PORT = 65_535;

    public ClosedPort {
      Objects.requireNonNull(service, "service");
      listening =
          Immutable.list(listening).stream()
              .filter(number -> number > 0 && number <= MAX_PORT)
              .distinct()
              .sorted()
              .limit(MAX_LISTENING)
              .toList();
      tasks = Immutable.list(tasks).stream().sorted().limit(MAX_TASKS).toList();
    }

    /** Creates an entry that names no tasks. */
    public ClosedPort(Id service, int port, List<Integer> listening, boolean loopbackOnly) {
      this(service, port, listening, loopbackOnly, List.of());
    }

    /** Returns a copy that names the given tasks. */
    public ClosedPort withTasks(List<Id> affected) {
      return new ClosedPort(service, port, listening, loopbackOnly, affected);
    }
  }
}

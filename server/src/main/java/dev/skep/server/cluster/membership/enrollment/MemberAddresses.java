package dev.skep.server.cluster.membership.enrollment;

import dev.skep.server.cluster.dispatcher.HostPort;
import dev.skep.server.cluster.membership.LifecycleException;
import dev.skep.server.cluster.membership.MemberRecord;
import dev.skep.server.cluster.membership.NodeEnvironment;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.function.UnaryOperator;

/** Derives a member's addresses from an init or join request. */
public final class MemberAddresses {
  private MemberAddresses() {}

  /**
   * Creates the member record for a new node, with an empty list of managers.
   *
   * @param advertised the address at which other nodes reach this node's API when it is a manager
   * @param userAdvertised whether the user specified the advertised address
   * @param listen the listen address for the API
   * @param raftListen the listen address for Raft
   * @param dataPath the data path address, or an empty string to use the advertised address
   */
  public static MemberRecord record(
      HostPort advertised,
      boolean userAdvertised,
      HostPort listen,
      HostPort raftListen,
      String dataPath) {
    return new MemberRecord(
        advertised.host(),
        advertised.toString(),
        new HostPort(advertised.host(), raftListen.port()).toString(),
        listen.toString(),
        dataPath.isBlank() && userAdvertised ? advertised.host() : dataPath,
        List.of(),
        List.of(),
        ManagerAddressCheck.isLocalAddress(advertised.host()));
  }

  /**
   * Returns a member's record with other addresses. The listen and data path addresses follow the
   * advertised address if they were equal to it.
   *
   * @param advertise the new IP address, interface, or hostname, or empty to keep the current one
   * @param dataPath the new IP address or interface for container traffic, or empty
   * @throws LifecycleException if other nodes could not use an address
   */
  public static MemberRecord change(MemberRecord current, String advertise, String dataPath) {
    AdvertiseAddressSelector selector = AdvertiseAddressSelector.forLocalHost();
    MemberRecord changed = current;
    if (!advertise.isBlank()) {
      HostPort api =
          selector.advertiseAddress(advertise, HostPort.parse(current.apiAddress(), 0).port());
      requireUsable(current, api.host());
      UnaryOperator<String> follow =
          host -> host.equals(current.advertiseHost()) ? api.host() : host;
      HostPort listen = HostPort.parse(current.listenAddress(), 0);
      changed =
          current
              .withAdvertiseHost(api.host())
              .withApiAddress(api.toString())
              .withRaftAddress(
                  new HostPort(api.host(), HostPort.parse(current.raftAddress(), 0).port())
                      .toString())
              .withListenAddress(
                  new HostPort(follow.apply(listen.host()), listen.port()).toString())
              .withDataPathAddress(
                  current.dataPathAddress().isEmpty()
                      ? api.host()
                      : follow.apply(current.dataPathAddress()))
              .withOwnAddress(ManagerAddressCheck.isLocalAddress(api.host()));
    }
    if (!dataPath.isBlank()) {
      changed = changed.withDataPathAddress(selector.dataPathAddress(dataPath));
      requireUsable(current, changed.dataPathAddress());
    }
    if (changed.dataPath().address().contains(":") != current.dataPath().address().contains(":")) {
      throw new LifecycleException(
          LifecycleException.Reason.BAD_ADDRESS,
          "container traffic cannot change between IPv4 and IPv6; set --data-path-addr to an address of the same family as "
              + current.dataPath().address());
    }
    return changed;
  }

  /** Only a node that joined from behind NAT may use an address that its host does not have. */
  private static void requireUsable(MemberRecord current, String host) {
    if ((isLoopback(host) && !isLoopback(current.advertiseHost()))
        || (Boolean.TRUE.equals(current.ownAddress())
            && !ManagerAddressCheck.isLocalAddress(host))) {
      throw new LifecycleException(
          LifecycleException.Reason.BAD_ADDRESS,
          "%s is not an external address of this host; use one of these: %s"
              .formatted(host, String.join(", ", AdvertiseAddressSelector.forLocalHost().all())));
    }
  }

  private static boolean isLoopback(String host) {
    try {
      return InetAddress.ofLiteral(host).isLoopbackAddress();
    } catch (IllegalArgumentException _) {
      // A host's own name often resolves to the loopback interface, but only on that host.
      return host.equals("localhost");
    }
  }

  /**
   * Returns the addresses that a member binds as a manager: first the API address, then the Raft
   * address.
   *
   * @param raftListen the configured Raft listen address; its port is replaced by the recorded one,
   *     which may have been assigned automatically
   */
  public static List<HostPort> listenAddresses(MemberRecord record, HostPort raftListen) {
    return List.of(
        HostPort.parse(record.listenAddress(), 0),
        new HostPort(
            raftListen.host(), HostPort.parse(record.raftAddress(), raftListen.port()).port()));
  }

  /**
   * Selects the API and Raft addresses that a new member will bind as a manager.
   *
   * @param requested the user-specified API listen address, or empty for the daemon's setting; a
   *     port from the daemon's settings is replaced if Docker Swarm uses it
   * @throws IOException if no port is free
   */
  static List<HostPort> selectListenAddresses(
      AdvertiseAddressSelector addresses, String requested, NodeEnvironment environment)
      throws IOException {
    SwarmCoexistence swarm = SwarmCoexistence.forLocalHost();
    HostPort api = withResolvedPort(addresses.listenAddress(requested, environment.listen()));
    return List.of(
        requested.isBlank() ? swarm.avoidConflicts(api) : api,
        swarm.avoidConflicts(withResolvedPort(environment.raftListen())));
  }

  /**
   * Returns the address, with port 0 replaced by a port that is currently free.
   *
   * @throws IOException if no port is free
   */
  private static HostPort withResolvedPort(HostPort address) throws IOException {
    if (address.port() != 0) {
      return address;
    }
    try (ServerSocket probe = new ServerSocket()) {
      probe.bind(new InetSocketAddress(address.host(), 0));
      return new HostPort(address.host(), probe.getLocalPort());
    }
  }
}

package dev.skep.server.cluster.membership.enrollment;

import dev.skep.api.model.Cluster;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.server.cluster.dispatcher.HostPort;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.SocketException;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Avoids port and subnet conflicts with Docker Swarm when this host is also part of a Swarm
 * cluster.
 *
 * @param isTcpPortInUse tests whether another process on this host is using a TCP port
 * @param isUdpPortInUse tests whether another process on this host is using a UDP port
 */
record SwarmCoexistence(IntPredicate isTcpPortInUse, IntPredicate isUdpPortInUse) {
  /** Docker Swarm's gossip port, which is not configurable. */
  private static final int SWARM_GOSSIP_PORT = 7_946;

  /**
   * Offset between candidate ports. All of skep's ports are shifted by the same amount, so they
   * keep their relative positions.
   */
  private static final int PORT_STEP = 10;

  private static final int MAX_ATTEMPTS = 100;

  /**
   * Docker Swarm's manager port. It is free on Swarm workers but is needed when they are promoted.
   */
  private static final int SWARM_MANAGER_PORT = 2_377;

  /**
   * Alternative address pools for networks, in order of preference. Swarm allocates subnets from
   * the bottom of its pool and in practice does not reach these ranges.
   */
  private static final List<String> ALTERNATIVE_POOLS =
      List.of("10.128.0.0/9", "10.64.0.0/10", "10.32.0.0/11", "172.24.0.0/13");

  private static final Logger LOG = LoggerFactory.getLogger(SwarmCoexistence.class);

  static SwarmCoexistence forLocalHost() {
    return new SwarmCoexistence(SwarmCoexistence::isTcpPortBound, SwarmCoexistence::isUdpPortBound);
  }

  private static boolean isTcpPortBound(int port) {
    try (ServerSocket probe = new ServerSocket()) {
      probe.bind(new InetSocketAddress(port));
      return false;
    } catch (IOException e) {
      return true;
    }
  }

  private static boolean isUdpPortBound(int port) {
    try (DatagramSocket _ = new DatagramSocket(port)) {
      return false;
    } catch (SocketException e) {
      return true;
    }
  }

  /**
   * Returns the listen addresses for a new member. If Docker Swarm is running on this host, all
   * ports are shifted by the smallest offset at which they are all free. Otherwise, the addresses
   * are returned unchanged.
   */
  List<HostPort> avoidConflicts(List<HostPort> defaults) {
    if (!isTcpPortInUse.test(SWARM_GOSSIP_PORT)) {
      return defaults;
    }
    List<HostPort> free =
        IntStream.range(0, MAX_ATTEMPTS)
            .mapToObj(choice -> shiftPorts(defaults, choice * PORT_STEP))
            .filter(choice ->
                choice.stream()
                    .noneMatch(address ->
                        address.port() == SWARM_MANAGER_PORT
                            || isTcpPortInUse.test(address.port())))
            .findFirst()
            .orElse(defaults);
    if (!free.equals(defaults)) {
      LOG.info(
          "Docker Swarm is also running on this host, so skep is listening on {} instead of {}",
          free,
          defaults);
    }
    return free;
  }

  private static List<HostPort> shiftPorts(List<HostPort> defaults, int offset) {
    return defaults.stream()
        .map(address -> new HostPort(address.host(), address.port() + offset))
        .toList();
  }

  /**
   * Returns the settings for a new cluster, replacing any default values that would conflict with
   * Docker Swarm.
   *
   * @param hosts the addresses of this host and other hosts, which the address pool must not
   *     contain
   */
  Cluster.Spec avoidConflicts(Cluster.Spec spec, List<String> hosts) {
    if (!isTcpPortInUse.test(SWARM_GOSSIP_PORT)) {
      return spec;
    }
    Cluster.Spec defaults = Cluster.Spec.defaults();
    int port = spec.dataPathPort();
    if (port == defaults.dataPathPort()) {
      // Skip the default port even if it is free, because Swarm binds it only when the first task
      // attaches to a network.
      port =
          IntStream.range(port + 1, port + MAX_ATTEMPTS)
              .filter(isUdpPortInUse.negate())
              .filter(candidate -> !isUdpPortInUse.test(Cluster.Spec.encryptionPort(candidate)))
              .findFirst()
              .orElse(port);
    }
    return spec.withDataPathPort(port)
        .withAddressPools(
            spec.addressPools().equals(defaults.addressPools())
                ? List.of(pool(hosts))
                : spec.addressPools());
  }

  private static String pool(List<String> hosts) {
    List<Ipv4> hostAddresses =
        hosts.stream().flatMap(host -> Ipv4.tryParse(host).stream()).toList();
    return ALTERNATIVE_POOLS.stream()
        .filter(pool -> hostAddresses.stream().noneMatch(Cidr.parse(pool)::contains))
        .findFirst()
        .orElse(ALTERNATIVE_POOLS.getFirst());
  }
}

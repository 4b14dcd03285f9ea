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
  /**
   * Docker Swarm's gossip port, which is not configurable. It is also the default Raft port, so it
   * identifies Swarm only while this node is not a manager.
   */
  private static final int SWARM_GOSSIP_PORT = 7_946;

  /** Offset between the candidates for a port that Swarm uses. */
  private static final int PORT_STEP = 10;

  private static final int MAX_ATTEMPTS = 100;
  private static final int MAX_PORT = 65_535;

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
   * Returns a listen address for a new member. If Docker Swarm is running on this host, the port is
   * replaced by the first free candidate. Otherwise, the address is returned unchanged.
   */
  HostPort avoidConflicts(HostPort configured) {
    if (!isTcpPortInUse.test(SWARM_GOSSIP_PORT)) {
      return configured;
    }
    int port =
        firstFree(
            configured.port(), PORT_STEP, isTcpPortInUse.or(tcp -> tcp == SWARM_MANAGER_PORT));
    if (port != configured.port()) {
      LOG.info(
          "Docker Swarm is also running on this host, so skep uses TCP port {} instead of {}",
          port,
          configured.port());
    }
    return new HostPort(configured.host(), port);
  }

  /** Returns the first candidate that is not in use, or {@code first} if there is none. */
  private static int firstFree(int first, int step, IntPredicate isInUse) {
    return IntStream.iterate(first, port -> port <= MAX_PORT, port -> port + step)
        .limit(MAX_ATTEMPTS)
        .filter(isInUse.negate())
        .findFirst()
        .orElse(first);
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
    // Skip the default data path port even if it is free, because Swarm binds it only when the
    // first task attaches to a network.
    int dataPathPort =
        spec.dataPathPort() == defaults.dataPathPort()
            ? firstFree(
                spec.dataPathPort() + 1, 1, isUdpPortInUse.or(udp -> udp == spec.encryptionPort()))
            : spec.dataPathPort();
    int encryptionPort =
        spec.encryptionPort() == defaults.encryptionPort()
            ? firstFree(
                spec.encryptionPort() + PORT_STEP,
                PORT_STEP,
                isUdpPortInUse.or(udp -> udp == dataPathPort))
            : spec.encryptionPort();
    return spec.withDataPathPort(dataPathPort)
        .withEncryptionPort(encryptionPort)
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

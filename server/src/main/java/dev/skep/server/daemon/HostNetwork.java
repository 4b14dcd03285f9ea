package dev.skep.server.daemon;

import dev.skep.agent.docker.DockerRuntime;
import dev.skep.agent.floating.AddressHost;
import dev.skep.agent.floating.KernelAddressHost;
import dev.skep.agent.runtime.SimulatedDataPlane;
import dev.skep.api.model.Node;
import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Protocol;
import dev.skep.net.Bridges;
import dev.skep.net.DataPlane;
import dev.skep.net.DnsDataPlane;
import dev.skep.net.ServiceConnectionCount;
import dev.skep.net.TunnelPath;
import dev.skep.net.dns.DnsServer;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.net.overlay.HostNameServers;
import dev.skep.net.overlay.KernelDataPlane;
import dev.skep.net.overlay.LoadBalancerMode;
import dev.skep.net.overlay.NetworkSupport;
import dev.skep.net.ports.PublishedPorts;
import dev.skep.net.sockets.ListeningSockets;
import dev.skep.server.cluster.dispatcher.HostPort;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The kernel networking components of this host.
 *
 * @param dataPlane keeps the kernel's network configuration in sync with the cluster; closed
 *     together with the agent
 * @param bridges the bridges to which containers are attached
 * @param portsInUse returns the published ports that another process on this host is already using;
 *     returns quickly
 * @param enabled whether containers are attached to cluster networks instead of the engine's
 *     default bridge
 * @param nameservers accepts a predicate that identifies, by IP address, the containers that have
 *     custom name servers
 * @param connections returns the connections to services that were opened through this host; may
 *     block briefly
 * @param tunnelPaths returns the paths to other nodes that are in use; returns quickly
 * @param status returns the state of the kernel's networking, or empty if skep does not configure
 *     it or has not read it yet; returns quickly
 * @param watch starts reacting to kernel events, and accepts the listener for changes of the status
 * @param addresses holds the floating addresses
 */
record HostNetwork(
    DataPlane dataPlane,
    Bridges bridges,
    Supplier<List<Node.Port>> portsInUse,
    boolean enabled,
    Consumer<Predicate<Ipv4>> nameservers,
    Supplier<List<ServiceConnectionCount>> connections,
    Supplier<List<TunnelPath>> tunnelPaths,
    Supplier<Optional<NodeNetworkStatus>> status,
    Consumer<Runnable> watch,
    AddressHost addresses) {
  private static final Logger LOG = LoggerFactory.getLogger(HostNetwork.class);

  /** Creates the host network when this host joins a cluster. */
  @FunctionalInterface
  interface Factory {
    /**
     * Opens the host network.
     *
     * @param address the IP address or hostname that this host uses for data path traffic between
     *     nodes
     */
    HostNetwork open(String address);

    /**
     * Returns the state of the host's networking before it is opened, or empty if skep does not
     * configure it. A new node's routes and encryption support are needed as soon as it joins.
     */
    default Optional<NodeNetworkStatus> inspect() {
      return Optional.empty();
    }

    /** Logs each missing prerequisite and the features that it affects. Does not block. */
    default void logProblems() {}
  }

  /**
   * Returns a factory for a host network that configures the kernel and serves DNS for the cluster
   * networks.
   *
   * @param namespaces the directory for the load balancers' network namespaces
   * @param sockets the directory for the marker files of the socket holders
   * @param metrics the address of the metrics endpoint, whose port no service may take
   */
  static Factory forLocalHost(Path namespaces, Path sockets, Optional<HostPort> metrics) {
    if (!NetworkSupport.isPermitted()) {
      LOG.warn(
          "cluster networks require root: containers on this node use the engine's default bridge,"
              + " service names do not resolve, and routing mesh ports are not served");
      return address -> none();
    }
    LoadBalancerMode loadBalancerMode = NetworkSupport.loadBalancerMode();
    LOG.info("service load balancer: {}", loadBalancerMode.description());
    return new KernelFactory(namespaces, sockets, metrics, loadBalancerMode);
  }

  /** Returns the marker file of the DNS sockets' holder in the directory of all marker files. */
  static Path dnsMarker(Path sockets) {
    return sockets.resolve("dns");
  }

  /**
   * Returns the file with the engine's DNS servers, given the directory of the marker files. It
   * keeps them available while the daemon or the engine restarts.
   */
  static Path engineNameServers(Path sockets) {
    return sockets.resolveSibling("engine-resolv.conf");
  }

  /** Returns the directory for keepalived's files, given the directory of the marker files. */
  static Path vrrpDirectory(Path sockets) {
    return sockets.resolveSibling("vrrp");
  }

  /** Opens the networking of this process's own host. */
  private record KernelFactory(
      Path namespaces, Path sockets, Optional<HostPort> metrics, LoadBalancerMode loadBalancerMode)
      implements Factory {
    @Override
    public HostNetwork open(String address) {
      KernelDataPlane kernel =
          new KernelDataPlane(
              NetworkNamespace.CURRENT,
              namespaces,
              resolve(address),
              loadBalancerMode,
              new HostNameServers(engineNameServers(sockets)));
      PublishedPorts ports =
          new PublishedPorts(
              NetworkNamespace.CURRENT, new ListeningSockets(sockets.resolve("ports")), kernel);
      metrics.ifPresent(endpoint -> ports.reserve(new Node.Port(Protocol.TCP, endpoint.port())));
      DnsServer dnsServer =
          new DnsServer(
              DnsServer.Settings.forLocalHost(engineNameServers(sockets)),
              new ListeningSockets(dnsMarker(sockets)));
      return new HostNetwork(
          new DnsDataPlane(ports, dnsServer),
          kernel,
          ports::conflictingPorts,
          true,
          dnsServer::disableForwardingFor,
          kernel::connectionCounts,
          kernel::tunnelPaths,
          () -> kernel.reconciledStatus().map(ports::addCondition),
          kernel::watch,
          new KernelAddressHost(vrrpDirectory(sockets)));
    }

    @Override
    public Optional<NodeNetworkStatus> inspect() {
      try (KernelDataPlane kernel =
          new KernelDataPlane(
              NetworkNamespace.CURRENT,
              namespaces,
              InetAddress.getLoopbackAddress(),
              loadBalancerMode,
              new HostNameServers(engineNameServers(sockets)))) {
        return Optional.of(kernel.status().withMtu(0));
      }
    }

    @Override
    public void logProblems() {
      Thread.ofPlatform()
          .name("skep-network-check")
          .daemon()
          .start(() ->
              NetworkSupport.findProblems(NetworkNamespace.CURRENT, loadBalancerMode)
                  .forEach(LOG::warn));
    }
  }

  private static InetAddress resolve(String address) {
    try {
      return InetAddress.getByName(address);
    } catch (UnknownHostException e) {
      throw new IllegalStateException("cannot resolve this host's data path address " + address, e);
    }
  }

  /** Returns a host network for simulated containers, which need no kernel configuration. */
  static HostNetwork simulated() {
    return withoutKernel(true);
  }

  /** Returns a host network that does not modify the kernel's configuration. */
  static HostNetwork none() {
    return withoutKernel(false);
  }

  private static HostNetwork withoutKernel(boolean enabled) {
    return new HostNetwork(
        new SimulatedDataPlane(),
        DockerRuntime::defaultMtu,
        List::of,
        enabled,
        _ -> {},
        List::of,
        List::of,
        Optional::empty,
        _ -> {},
        AddressHost.NONE);
  }
}

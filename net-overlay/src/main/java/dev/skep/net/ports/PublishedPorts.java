package dev.skep.net.ports;

import dev.skep.api.model.Node;
import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.model.NodeNetworkStatus.Condition;
import dev.skep.api.value.HostIp;
import dev.skep.api.value.Protocol;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.IngressPort;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.api.wire.agent.NodeNetworks.Service;
import dev.skep.net.DataPlane;
import dev.skep.net.DataPlane.Drift;
import dev.skep.net.netlink.FileDescriptors;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.net.sockets.GracePeriod;
import dev.skep.net.sockets.ListeningSockets;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.UnsupportedAddressTypeException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A data plane that binds a node's published ports and passes the desired state on to the
 * underlying data plane. Ports that another process is using are omitted from that state, and are
 * retried on every reconciliation.
 */
public final class PublishedPorts implements DataPlane {
  private static final Logger LOG = LoggerFactory.getLogger(PublishedPorts.class);

  /**
   * Maximum number of relayed connections across all ports. Each connection uses about 32 KiB of
   * buffers.
   */
  private static final int MAX_CONNECTIONS = 1_024;

  /** The file descriptors that ports leave to the rest of the daemon, if it has twice as many. */
  private static final int SPARE_DESCRIPTORS = 8_192;

  private final long maxSockets;
  private final Semaphore connectionPermits = new Semaphore(MAX_CONNECTIONS);
  private final NetworkNamespace node;
  private final ListeningSockets sockets;
  private final DataPlane kernel;
  private final Map<ListenAddress, Relay> relays = new HashMap<>();
  private final Set<Node.Port> reservedPorts = new HashSet<>();
  private volatile List<Node.Port> conflictingPorts = List.of();
  private volatile Map<Integer, InetSocketAddress> proxyTargets = Map.of();
  private volatile boolean limitReached;
  private @Nullable RelaySelector selector;
  private boolean closed;

  /**
   * Creates an instance that binds no ports until it is restored or reconciled.
   *
   * @param node the namespace in which to bind the ports
   * @param sockets opens the listening sockets; closed together with this data plane
   * @param kernel the underlying data plane, which is closed when this one is closed
   */
  public PublishedPorts(NetworkNamespace node, ListeningSockets sockets, DataPlane kernel) {
    this(node, sockets, kernel, FileDescriptors.limit());
  }

  PublishedPorts(
      NetworkNamespace node, ListeningSockets sockets, DataPlane kernel, long maxDescriptors) {
    this.maxSockets = Math.max(maxDescriptors / 2, maxDescriptors - SPARE_DESCRIPTORS);
    this.sockets = sockets;
    this.node = node;
    this.kernel = kernel;
  }

  /** Treats a port as in use, because another part of this process will listen on it. */
  public synchronized void reserve(Node.Port port) {
    reservedPorts.add(port);
  }

  /**
   * Returns the published ports that another process on this node is using, sorted by port number.
   */
  public List<Node.Port> conflictingPorts() {
    return conflictingPorts;
  }

  /** Adds a condition to a status if the limit on open files keeps ports closed. */
  public NodeNetworkStatus addCondition(NodeNetworkStatus status) {
    if (!limitReached) {
      return status;
    }
    List<Condition> conditions = new ArrayList<>(status.conditions());
    conditions.addFirst(
        new Condition(
            Condition.Type.OPEN_FILE_LIMIT,
            "skepd's limit on open files allows only %s published ports, so the others are closed; raise LimitNOFILE or 'ulimit -n', and restart skepd"
                .formatted(maxSockets)));
    return status.withConditions(conditions);
  }

  @Override
  public boolean hasResourceConflict() {
    return !conflictingPorts.isEmpty();
  }

  @Override
  public synchronized CompletionStage<Drift> reconcile(NodeNetworks desired) {
    if (closed) {
      // The closed data plane rejects the call. Ports bound now would never be released.
      return kernel.reconcile(desired);
    }
    proxyTargets = ProxyProtocol.targets(desired);
    Set<ListenAddress> ports = ports(desired);
    relays
        .entrySet()
        .removeIf(port -> {
          boolean unpublished = !ports.contains(port.getKey());
          if (unpublished) {
            port.getValue().close();
          }
          return unpublished;
        });
    List<ListenAddress> unbound = bind(ports);
    sockets.commit();
    if (!unbound.isEmpty()) {
      // If the addresses of a port have changed, only the commit has released its previous socket.
      unbound = bind(unbound);
      sockets.commit();
    }
    Set<Node.Port> conflicts =
        unbound.stream().map(ListenAddress::port).collect(Collectors.toSet());
    reportConflicts(conflicts);
    return kernel.reconcile(conflicts.isEmpty() ? desired : withoutPorts(desired, conflicts));
  }

  /**
   * Resumes the relays. The cached networks may be out of date, so conflicts are not reported, and
   * other inherited sockets stay open until the first reconciliation.
   */
  @Override
  public synchronized void restore(NodeNetworks networks) {
    proxyTargets = ProxyProtocol.targets(networks);
    if (!closed) {
      bind(ports(networks));
    }
    kernel.restore(networks);
  }

  private static Set<ListenAddress> ports(NodeNetworks networks) {
    return networks.overlays().stream()
        .flatMap(overlay -> overlay.services().stream())
        .flatMap(service -> service.ports().stream())
        .flatMap(ListenAddress::of)
        .collect(Collectors.toCollection(LinkedHashSet::new));
  }

  private static Node.Port port(IngressPort port) {
    return new Node.Port(port.protocol(), port.published());
  }

  /** Binds the addresses that are not bound yet, and returns those that are unavailable. */
  private List<ListenAddress> bind(Collection<ListenAddress> addresses) {
    List<ListenAddress> unavailable = new ArrayList<>();
    for (ListenAddress address : addresses) {
      if (!relays.containsKey(address) && !tryBind(address)) {
        unavailable.add(address);
      }
    }
    return unavailable;
  }

  /**
   * Binds a port and returns whether that succeeded. SCTP ports are not reserved, because Java
   * needs a native library on the host for SCTP sockets.
   */
  private boolean tryBind(ListenAddress address) {
    Node.Port port = address.port();
    if (reservedPorts.contains(port)) {
      return false;
    }
    if (port.protocol() == Protocol.SCTP) {
      return true;
    }
    if (relays.size() >= maxSockets) {
      return false;
    }
    try {
      if (selector == null) {
        selector = RelaySelector.start();
      }
      relays.put(
          address,
          port.protocol() == Protocol.TCP
              ? TcpRelay.open(
                  node,
                  sockets,
                  selector,
                  address,
                  connectionPermits,
                  () -> Optional.ofNullable(proxyTargets.get(port.number())))
              : UdpRelay.open(node, sockets, selector, address, connectionPermits));
      return true;
    } catch (IOException | UnsupportedAddressTypeException e) {
      // Nothing can connect to ::1 on a host without IPv6, and the port's other addresses must
      // work.
      return address.hostIp().equals(HostIp.IPV6_LOOPBACK) && !hasIpv6Loopback();
    }
  }

  private boolean hasIpv6Loopback() {
    InetSocketAddress anyPort =
        new InetSocketAddress(InetAddress.ofLiteral(HostIp.IPV6_LOOPBACK), 0);
    try (DatagramSocket probe = node.call(() -> new DatagramSocket(anyPort))) {
      return probe.isBound();
    } catch (IOException | UnsupportedAddressTypeException e) {
      return false;
    }
  }

  private void reportConflicts(Set<Node.Port> conflicts) {
    Set<Node.Port> previous = new HashSet<>(conflictingPorts);
    List<Node.Port> current =
        conflicts.stream()
            .sorted(Comparator.comparingInt(Node.Port::number).thenComparing(Node.Port::protocol))
            .toList();
    limitReached = relays.size() >= maxSockets && !current.isEmpty();
    conflictingPorts = current;
    if (limitReached) {
      return;
    }
    for (Node.Port port : current) {
      if (!previous.contains(port)) {
        LOG.warn(
            "published port {} is in use by another process on this host; find the process with `ss"
                + " -{}anp sport = {}` and stop it, or publish a different port",
            port,
            port.protocol() == Protocol.TCP ? "t" : "u",
            port.number());
      }
    }
  }

  private static NodeNetworks withoutPorts(NodeNetworks desired, Set<Node.Port> conflictingPorts) {
    List<Overlay> overlays = new ArrayList<>();
    for (Overlay overlay : desired.overlays()) {
      overlays.add(
          overlay.withServices(
              overlay.services().stream()
                  .map(service -> withoutPorts(service, conflictingPorts))
                  .toList()));
    }
    return desired.withOverlays(overlays);
  }

  private static Service withoutPorts(Service service, Set<Node.Port> conflictingPorts) {
    List<IngressPort> availablePorts =
        service.ports().stream().filter(port -> !conflictingPorts.contains(port(port))).toList();
    return availablePorts.size() == service.ports().size()
        ? service
        : service.withPorts(availablePorts);
  }

  /**
   * Stops relaying. Recently accepted connections get a {@link GracePeriod} to complete. Later
   * connection attempts are queued for the next process.
   */
  @Override
  public void close() {
    synchronized (this) {
      closed = true;
    }
    // This waits for the kernel's thread, whose callbacks can call reconcile and need the lock.
    kernel.close();
    closeRelays();
  }

  private synchronized void closeRelays() {
    relays.values().forEach(Relay::stopReading);
    GracePeriod.await(() -> relays.values().stream().noneMatch(Relay::isBusy));
    relays.values().forEach(Relay::close);
    relays.clear();
    if (selector != null) {
      selector.close();
    }
    sockets.close();
  }
}

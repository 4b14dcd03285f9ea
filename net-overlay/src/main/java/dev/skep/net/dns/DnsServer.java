package dev.skep.net.dns;

import dev.skep.api.model.Network;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/**
 * A node's DNS server. It listens over UDP and TCP on the gateway address of each of the node's
 * networks. Containers are created with that address as {@code --dns}.
 *
 * <p>Containers also need a {@code --dns-opt} other than {@code ndots}, such as {@code timeout:5}.
 * Otherwise they inherit the host's options, and if those include {@code ndots}, Docker's embedded
 * resolver does not forward single-label names.
 *
 * <p>This class is thread-safe. Queries are handled on one dedicated thread.
 */
public final class DnsServer implements AutoCloseable {
  private final Settings settings;
  private final EventLoopGroup loop =
      new MultiThreadIoEventLoopGroup(
          1, new DefaultThreadFactory("dns-server", true), NioIoHandler.newFactory());
  private final ClientQuota connectionQuota = Listener.connectionQuota();
  private final Responder responder;
  private final Map<InetSocketAddress, Listener> listeners = new HashMap<>();
  private volatile Set<InetSocketAddress> listening = Set.of();
  private volatile Predicate<Ipv4> forwardingDisabled = client -> false;
  private volatile DnsRecords records = DnsRecords.of(new NodeNetworks(0, 0, List.of()));

  /**
   * The listening and forwarding settings of the DNS server.
   *
   * @param port the port to listen on; 53 except in tests
   * @param upstreams returns the upstream servers for a container's address, in the order in which
   *     to try them. It is called for each forwarded query, always on the same thread.
   * @param upstreamTimeout how long to wait for one upstream server before trying the next
   * @param random the source of query IDs and of the record order; must be unpredictable
   */
  public record Settings(
      int port,
      Function<Ipv4, List<InetSocketAddress>> upstreams,
      Duration upstreamTimeout,
      RandomGenerator random) {
    private static final int PORT = 53;

    /**
     * Timeout per upstream server. Docker's embedded resolver waits four seconds, which leaves time
     * to try three servers.
     */
    private static final Duration UPSTREAM_TIMEOUT = Duration.ofMillis(1200);

    /**
     * Returns settings that listen in this process's network namespace and forward to the host's
     * DNS servers.
     */
    public static Settings forLocalHost() {
      ResolvConf host = new ResolvConf(ResolvConf.HOST_PATH);
      return new Settings(PORT, client -> host.get(), UPSTREAM_TIMEOUT, new SecureRandom());
    }
  }

  /** Creates a server that does not listen until {@link #update} is called. */
  public DnsServer(Settings settings) {
    this.settings = settings;
    this.responder =
        new Responder(
            () -> records,
            new Forwarder(
                loop.next(),
                new Upstreams(this::upstreams, System::nanoTime),
                settings.upstreamTimeout(),
                settings.random()),
            settings.random());
  }

  /**
   * Disables forwarding for containers that have additional DNS servers configured. These
   * containers can resolve only cluster names through this server. Like any resolver, Docker's
   * embedded resolver tries the next server when this one fails.
   *
   * @param clients matches the addresses of those containers; called for each query that would be
   *     forwarded
   */
  public void disableForwardingFor(Predicate<Ipv4> clients) {
    forwardingDisabled = clients;
  }

  /**
   * Returns the upstream servers for a client. This server's own addresses are excluded to prevent
   * a forwarding loop.
   */
  private List<InetSocketAddress> upstreams(Ipv4 client) {
    if (forwardingDisabled.test(client)) {
      return List.of();
    }
    return settings.upstreams().apply(client).stream()
        .filter(server -> !listening.contains(server))
        .toList();
  }

  /**
   * Replaces the DNS records with those of the given networks, and updates the listeners to match
   * their gateway addresses. If some addresses cannot be bound, the records are still updated and
   * the other addresses are served. The caller should then retry, for example once the address
   * exists. Does nothing if the server is closed.
   *
   * @throws IOException if a gateway address cannot be bound. The message includes the address and
   *     the network. Further failures are added as suppressed exceptions.
   */
  public synchronized void update(NodeNetworks networks) throws IOException {
    if (loop.isShuttingDown()) {
      // Sockets opened after shutdown would stay bound to the gateway addresses until the process
      // exits.
      return;
    }
    records = DnsRecords.of(networks);
    Map<InetSocketAddress, String> desired = gateways(networks);
    Set.copyOf(listeners.keySet()).stream()
        .filter(address -> !desired.containsKey(address))
        .forEach(this::closeListener);
    IOException failures = null;
    for (Map.Entry<InetSocketAddress, String> gateway : desired.entrySet()) {
      try {
        listen(gateway.getKey(), gateway.getValue());
      } catch (IOException e) {
        if (failures == null) {
          failures = e;
        } else {
          failures.addSuppressed(e);
        }
      }
    }
    if (failures != null) {
      throw failures;
    }
  }

  /** Returns whether the server is listening on all gateway addresses of a network. */
  public boolean isListeningOn(Overlay overlay) {
    return overlay.subnets().stream()
        .allMatch(subnet -> listening.contains(socketAddress(subnet.gateway())));
  }

  private Map<InetSocketAddress, String> gateways(NodeNetworks networks) {
    Map<InetSocketAddress, String> gateways = new HashMap<>();
    for (Overlay overlay : networks.overlays()) {
      for (Network.Subnet subnet : overlay.subnets()) {
        gateways.put(socketAddress(subnet.gateway()), overlay.name());
      }
    }
    return gateways;
  }

  private InetSocketAddress socketAddress(Ipv4 address) {
    return new InetSocketAddress(InetAddress.ofLiteral(address.toString()), settings.port());
  }

  private void listen(InetSocketAddress address, String network) throws IOException {
    if (listeners.containsKey(address)) {
      return;
    }
    try {
      listeners.put(address, Listener.open(loop, address, responder, connectionQuota));
    } catch (IOException e) {
      throw new IOException(
          ("cannot serve DNS on network %s: %s port %d: %s; check that the address exists and that"
                  + " no other DNS server is listening on it")
              .formatted(
                  network,
                  address.getAddress().getHostAddress(),
                  address.getPort(),
                  e.getMessage()),
          e);
    }
    listening = Set.copyOf(listeners.keySet());
  }

  private void closeListener(InetSocketAddress address) {
    Listener listener = listeners.remove(address);
    if (listener != null) {
      listener.close();
    }
    listening = Set.copyOf(listeners.keySet());
  }

  /** Closes all listeners and stops the server. */
  @Override
  public synchronized void close() {
    Set.copyOf(listeners.keySet()).forEach(this::closeListener);
    loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
  }
}

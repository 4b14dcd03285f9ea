package dev.skep.net.dns;

import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.net.sockets.GracePeriod;
import dev.skep.net.sockets.ListeningSockets;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A node's DNS server. It listens over UDP and TCP on {@link DnsEndpoint} while the node has
 * networks. Containers are created with a network's gateway address as {@code --dns}, and the data
 * plane redirects their queries to the endpoint.
 *
 * <p>Containers also need a {@code --dns-opt} other than {@code ndots}, such as {@code timeout:5}.
 * Otherwise they inherit the host's options, and if those include {@code ndots}, Docker's embedded
 * resolver does not forward single-label names.
 *
 * <p>This class is thread-safe. Queries are handled on one dedicated thread.
 */
public final class DnsServer implements AutoCloseable {
  private static final int DNS_PORT = 53;

  private final Settings settings;
  private final ListeningSockets sockets;
  private final EventLoopGroup loop =
      new MultiThreadIoEventLoopGroup(
          1, new DefaultThreadFactory("dns-server", true), NioIoHandler.newFactory());
  private final ClientQuota connectionQuota = Listener.connectionQuota();
  private final Responder responder;
  private @Nullable Listener listener;
  private volatile Predicate<Ipv4> forwardingDisabled = client -> false;
  private volatile DnsRecords records = DnsRecords.EMPTY;

  /**
   * The listening and forwarding settings of the DNS server.
   *
   * @param address the IPv4 address and port to listen on
   * @param upstreams returns the upstream servers for a container's address, in the order in which
   *     to try them. It is called for each forwarded query, always on the same thread.
   * @param upstreamTimeout how long to wait for one upstream server before trying the next
   * @param random the source of query IDs and of the record order; must be unpredictable
   */
  public record Settings(
      InetSocketAddress address,
      Function<Ipv4, List<InetSocketAddress>> upstreams,
      Duration upstreamTimeout,
      RandomGenerator random) {
    /**
     * Timeout per upstream server. Docker's embedded resolver waits four seconds, which leaves time
     * to try three servers.
     */
    private static final Duration UPSTREAM_TIMEOUT = Duration.ofMillis(1200);

    /**
     * Returns settings that listen in this process's network namespace and forward to the engine's
     * DNS servers, or to the host's if the engine has none.
     *
     * @param engineServers an optional resolv.conf(5) file with the engine's {@code dns} setting
     */
    public static Settings forLocalHost(Path engineServers) {
      ResolvConf engine = new ResolvConf(engineServers);
      ResolvConf host = new ResolvConf(ResolvConf.HOST_PATH);
      return new Settings(
          new InetSocketAddress(
              InetAddress.ofLiteral(DnsEndpoint.ADDRESS.toString()), DnsEndpoint.PORT),
          _ -> {
            List<InetSocketAddress> configured = engine.getIfExists();
            return configured.isEmpty() ? host.get() : configured;
          },
          UPSTREAM_TIMEOUT,
          new SecureRandom());
    }
  }

  /**
   * Creates a server that reads no queries until {@link #update} is called.
   *
   * @param sockets opens the listening sockets; closed together with the server
   */
  public DnsServer(Settings settings, ListeningSockets sockets) {
    this.settings = settings;
    this.sockets = sockets;
    this.responder =
        new Responder(
            () -> records,
            new SearchFilter(new ResolvConf(ResolvConf.HOST_PATH)::searchDomains, System::nanoTime),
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
    return settings.upstreams().apply(client).stream().filter(server -> !isSelf(server)).toList();
  }

  private boolean isSelf(InetSocketAddress server) {
    return server.equals(settings.address())
        || (server.getPort() == DNS_PORT
            && server.getAddress() instanceof Inet4Address
            && records.isGateway(DatagramHandler.address(server)));
  }

  /**
   * Replaces the DNS records with those of the given networks. Starts listening if there is a
   * network, and stops listening otherwise. Does nothing if the server is closed.
   *
   * @throws IOException if the address cannot be bound. The caller should retry, for example once
   *     the address exists.
   */
  public synchronized void update(NodeNetworks networks) throws IOException {
    if (loop.isShuttingDown()) {
      // Sockets opened after shutdown would stay bound until the process exits.
      return;
    }
    records = records.update(networks);
    try {
      if (networks.overlays().isEmpty()) {
        closeListener();
      } else if (listener == null) {
        listener = listen();
      }
    } finally {
      sockets.commit();
    }
  }

  private Listener listen() throws IOException {
    InetSocketAddress address = settings.address();
    try {
      return Listener.open(loop, sockets, address, responder, connectionQuota);
    } catch (IOException e) {
      throw new IOException(
          ("cannot serve DNS on %s port %d: %s; check that the address exists and that no other"
                  + " process is using the port")
              .formatted(address.getAddress().getHostAddress(), address.getPort(), e.getMessage()),
          e);
    }
  }

  private void closeListener() {
    if (listener != null) {
      listener.close();
      listener = null;
    }
  }

  private boolean isIdle() {
    return loop.submit(() -> responder.forwarder().isIdle() && connectionQuota.isUnused())
        .syncUninterruptibly()
        .getNow();
  }

  /**
   * Stops the server. Queries that it has already read get a {@link GracePeriod} to complete. Later
   * queries are queued for the next server.
   */
  @Override
  public synchronized void close() {
    if (listener != null) {
      listener.stopReading();
      GracePeriod.await(this::isIdle);
    }
    closeListener();
    sockets.close();
    loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
  }
}

package dev.skep.net.ports;

import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.net.sockets.GracePeriod;
import dev.skep.net.sockets.ListeningSockets;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Relays one TCP port. Half-close is supported: each direction of a connection ends when its sender
 * closes it.
 */
final class TcpRelay implements Relay {
  private static final int CONNECT_TIMEOUT_MILLIS = 10_000;

  /**
   * Delay before retrying a failed accept. Running out of file descriptors is usually temporary.
   */
  private static final long ACCEPT_RETRY_DELAY_NANOS = 100_000_000;

  private static final Logger LOG = LoggerFactory.getLogger(TcpRelay.class);

  private final NetworkNamespace node;
  private final int port;
  private final InetSocketAddress target;
  private final ServerSocketChannel listener;
  private final RelaySelector selector;
  private final Semaphore connectionPermits;
  private final Supplier<Optional<InetSocketAddress>> proxy;

  /** The open connections, with the {@link System#nanoTime} at which they were accepted. */
  private final Map<Socket, Long> connections = new ConcurrentHashMap<>();

  private TcpRelay(
      NetworkNamespace node,
      RelaySelector selector,
      ListenAddress address,
      ServerSocketChannel listener,
      Semaphore connectionPermits,
      Supplier<Optional<InetSocketAddress>> proxy) {
    this.proxy = proxy;
    this.port = address.port().number();
    this.target = address.target();
    this.node = node;
    this.connectionPermits = connectionPermits;
    this.listener = listener;
    this.selector = selector;
  }

  /**
   * Binds a port and starts relaying.
   *
   * @param connectionPermits limits the number of connections; new connections are closed when no
   *     permit is available
   * @param proxy returns the address that receives this port's connections with a {@link
   *     ProxyProtocol} header, or empty to use the routing mesh
   * @throws IOException if another process is using the port
   */
  static TcpRelay open(
      NetworkNamespace node,
      ListeningSockets sockets,
      RelaySelector selector,
      ListenAddress address,
      Semaphore connectionPermits,
      Supplier<Optional<InetSocketAddress>> proxy)
      throws IOException {
    ServerSocketChannel listener =
        Relay.openIn(
            node, () -> sockets.openTcp(address.local(), Relay.isShared(address.port().number())));
    TcpRelay relay = new TcpRelay(node, selector, address, listener, connectionPermits, proxy);
    selector.register(listener, _ -> relay.acceptNext());
    return relay;
  }

  private void acceptNext() {
    try {
      SocketChannel client = listener.accept();
      if (client != null) {
        accept(client.socket());
      }
    } catch (IOException e) {
      LOG.warn("failed to accept a connection on port {}: {}", port, e.getMessage());
      LockSupport.parkNanos(ACCEPT_RETRY_DELAY_NANOS);
    }
  }

  private void accept(Socket client) {
    if (client.getInetAddress() instanceof Inet6Address && connectionPermits.tryAcquire()) {
      connections.put(client, System.nanoTime());
      Thread.ofVirtual().start(() -> relay(client));
    } else {
      Relay.closeQuietly(client);
    }
  }

  private void relay(Socket client) {
    try {
      relay(client, Relay.openIn(node, () -> connectToBackend(client)));
    } catch (IOException e) {
      reset(client);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      connections.remove(client);
      connectionPermits.release();
    }
  }

  private static void relay(Socket client, Socket backend)
      throws IOException, InterruptedException {
    try (client;
        backend) {
      client.setTcpNoDelay(true);
      // Without keepalive, dead clients would hold their permits forever.
      client.setKeepAlive(true);
      backend.setKeepAlive(true);
      Thread responseThread = Thread.ofVirtual().start(() -> copy(backend, client));
      copy(client, backend);
      responseThread.join();
    }
  }

  private Socket connectToBackend(Socket client) throws IOException {
    Optional<InetSocketAddress> direct = proxy.get();
    Socket backend = new Socket();
    try {
      backend.setTcpNoDelay(true);
      backend.connect(direct.orElse(target), CONNECT_TIMEOUT_MILLIS);
      if (direct.isPresent()) {
        backend.getOutputStream().write(ProxyProtocol.header(client));
      }
      return backend;
    } catch (IOException e) {
      backend.close();
      throw e;
    }
  }

  /** Copies data in one direction until end of stream, and then half-closes the destination. */
  private static void copy(Socket from, Socket to) {
    try {
      from.getInputStream().transferTo(to.getOutputStream());
      to.shutdownOutput();
    } catch (IOException e) {
      // Close both sockets, which also unblocks the thread that copies the other direction.
      Relay.closeQuietly(from);
      Relay.closeQuietly(to);
    }
  }

  /** Resets the client connection, which is what the client would see without a relay. */
  private static void reset(Socket client) {
    try {
      client.setSoLinger(true, 0);
    } catch (SocketException e) {
      LOG.trace("client already disconnected", e);
    }
    Relay.closeQuietly(client);
  }

  @Override
  public void stopReading() {
    selector.unregister(listener);
    // The socket holder keeps the socket itself open.
    Relay.closeQuietly(listener);
  }

  @Override
  public boolean isBusy() {
    return connections.values().stream().anyMatch(GracePeriod::isRunningSince);
  }

  @Override
  public void close() {
    stopReading();
    connections.keySet().forEach(Relay::closeQuietly);
  }
}

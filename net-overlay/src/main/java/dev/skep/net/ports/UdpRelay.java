package dev.skep.net.ports;

import dev.skep.net.netlink.NetworkNamespace;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.StandardSocketOptions;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Relays one UDP port. Each client gets its own backend socket, so it stays with the same task for
 * as long as its flow is active.
 */
final class UdpRelay implements Relay {
  /** Idle timeout for a UDP flow. It matches the kernel's nf_conntrack_udp_timeout_stream. */
  private static final int IDLE_TIMEOUT_MILLIS = 120_000;

  private static final int MAX_DATAGRAM_BYTES = 65_535;

  /**
   * Number of connection permits that each UDP client consumes. Its datagram buffer uses as much
   * memory as two TCP connections.
   */
  private static final int PERMITS_PER_CLIENT = 2;

  private static final Logger LOG = LoggerFactory.getLogger(UdpRelay.class);

  private final NetworkNamespace node;
  private final DatagramSocket listener;
  private final Thread listenerThread;
  private final Semaphore connectionPermits;
  private final Map<SocketAddress, DatagramSocket> clients = new ConcurrentHashMap<>();

  private UdpRelay(NetworkNamespace node, DatagramSocket listener, Semaphore connectionPermits) {
    this.node = node;
    this.connectionPermits = connectionPermits;
    this.listener = listener;
    this.listenerThread =
        Thread.ofVirtual()
            .name("skep-port-" + listener.getLocalPort())
            .unstarted(this::receiveLoop);
  }

  /**
   * Binds a port on all addresses and starts relaying.
   *
   * @param connectionPermits limits the number of clients; datagrams from new clients are dropped
   *     when no permits are available
   * @throws IOException if another process is using the port
   */
  static UdpRelay open(NetworkNamespace node, int port, Semaphore connectionPermits)
      throws IOException {
    UdpRelay relay = new UdpRelay(node, node.call(() -> listener(port)), connectionPermits);
    relay.listenerThread.start();
    return relay;
  }

  private static DatagramSocket listener(int port) throws IOException {
    DatagramSocket listener = new DatagramSocket(null);
    try {
      listener.setOption(StandardSocketOptions.SO_REUSEPORT, port == Relay.DNS_PORT);
      listener.bind(new InetSocketAddress(port));
      return listener;
    } catch (IOException e) {
      listener.close();
      throw e;
    }
  }

  private void receiveLoop() {
    DatagramPacket packet = new DatagramPacket(new byte[MAX_DATAGRAM_BYTES], MAX_DATAGRAM_BYTES);
    while (!listener.isClosed()) {
      try {
        packet.setLength(MAX_DATAGRAM_BYTES);
        listener.receive(packet);
        if (packet.getAddress() instanceof Inet6Address) {
          forward(packet);
        }
      } catch (IOException e) {
        // Drop the datagram. UDP does not guarantee delivery.
        LOG.trace("failed to relay a datagram on port {}", listener.getLocalPort(), e);
      }
    }
  }

  private void forward(DatagramPacket packet) throws IOException {
    SocketAddress client = packet.getSocketAddress();
    @Nullable DatagramSocket backend = clients.get(client);
    if (backend == null) {
      if (!connectionPermits.tryAcquire(PERMITS_PER_CLIENT)) {
        return;
      }
      try {
        backend =
            node.equals(NetworkNamespace.CURRENT)
                ? connectToBackend()
                : node.call(this::connectToBackend);
      } catch (IOException e) {
        connectionPermits.release(PERMITS_PER_CLIENT);
        throw e;
      }
      clients.put(client, backend);
      DatagramSocket opened = backend;
      Thread.ofVirtual().start(() -> relayResponses(opened, client));
    }
    backend.send(new DatagramPacket(packet.getData(), packet.getLength()));
  }

  private DatagramSocket connectToBackend() throws IOException {
    DatagramSocket backend = new DatagramSocket();
    try {
      backend.setSoTimeout(IDLE_TIMEOUT_MILLIS);
      backend.connect((SocketAddress) Relay.ipv4Target(listener.getLocalPort()));
      return backend;
    } catch (IOException e) {
      backend.close();
      throw e;
    }
  }

  private void relayResponses(DatagramSocket backend, SocketAddress client) {
    DatagramPacket packet = new DatagramPacket(new byte[MAX_DATAGRAM_BYTES], MAX_DATAGRAM_BYTES);
    try (backend) {
      while (true) {
        packet.setLength(MAX_DATAGRAM_BYTES);
        backend.receive(packet);
        listener.send(new DatagramPacket(packet.getData(), packet.getLength(), client));
      }
    } catch (IOException e) {
      // The flow timed out, the backend is unreachable, or the relay was closed.
      LOG.trace("UDP flow on port {} ended", listener.getLocalPort(), e);
    } finally {
      clients.remove(client, backend);
      connectionPermits.release(PERMITS_PER_CLIENT);
    }
  }

  @Override
  public void close() {
    listener.close();
    clients.values().forEach(DatagramSocket::close);
    Relay.awaitTermination(listenerThread);
  }
}

package dev.skep.net.ports;

import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.net.netlink.UdpSocket;
import dev.skep.net.netlink.UdpSocket.Flow;
import dev.skep.net.sockets.GracePeriod;
import dev.skep.net.sockets.ListeningSockets;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.util.Map;
import java.util.Optional;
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

  static final int MAX_DATAGRAM_BYTES = 65_535;

  /**
   * Number of connection permits that each UDP client consumes. Its datagram buffer uses as much
   * memory as two TCP connections.
   */
  private static final int PERMITS_PER_CLIENT = 2;

  private static final Logger LOG = LoggerFactory.getLogger(UdpRelay.class);

  private final NetworkNamespace node;
  private final int port;
  private final InetSocketAddress target;
  private final DatagramChannel listener;
  private final UdpSocket socket;
  private final RelaySelector selector;
  private final Semaphore connectionPermits;
  private final Map<Flow, DatagramSocket> clients = new ConcurrentHashMap<>();

  /** The clients that await a response, with the {@link System#nanoTime} of their last request. */
  private final Map<Flow, Long> waiting = new ConcurrentHashMap<>();

  private UdpRelay(
      NetworkNamespace node,
      RelaySelector selector,
      ListenAddress address,
      DatagramChannel listener,
      UdpSocket socket,
      Semaphore connectionPermits) {
    this.port = address.port().number();
    this.target = address.target();
    this.node = node;
    this.connectionPermits = connectionPermits;
    this.listener = listener;
    this.socket = socket;
    this.selector = selector;
  }

  /**
   * Binds a port and starts relaying.
   *
   * @param connectionPermits limits the number of clients; datagrams from new clients are dropped
   *     when no permits are available
   * @throws IOException if another process is using the port
   */
  static UdpRelay open(
      NetworkNamespace node,
      ListeningSockets sockets,
      RelaySelector selector,
      ListenAddress address,
      Semaphore connectionPermits)
      throws IOException {
    DatagramChannel listener =
        Relay.openIn(
            node, () -> sockets.openUdp(address.local(), Relay.isShared(address.port().number())));
    UdpSocket socket = new UdpSocket(listener, sockets.descriptor(listener));
    UdpRelay relay = new UdpRelay(node, selector, address, listener, socket, connectionPermits);
    selector.register(listener, relay::receiveNext);
    return relay;
  }

  private void receiveNext(ByteBuffer datagram) {
    try {
      Optional<Flow> client = socket.receive(datagram);
      if (client.isPresent()) {
        forward(datagram, client.get());
      }
    } catch (IOException e) {
      // Drop the datagram. UDP does not guarantee delivery.
      LOG.trace("failed to relay a datagram on port {}", port, e);
    }
  }

  private void forward(ByteBuffer datagram, Flow client) throws IOException {
    @Nullable DatagramSocket backend = clients.get(client);
    if (backend == null) {
      if (!connectionPermits.tryAcquire(PERMITS_PER_CLIENT)) {
        return;
      }
      try {
        backend = Relay.openIn(node, this::connectToBackend);
      } catch (IOException e) {
        connectionPermits.release(PERMITS_PER_CLIENT);
        throw e;
      }
      clients.put(client, backend);
      DatagramSocket opened = backend;
      Thread.ofVirtual().start(() -> relayResponses(opened, client));
    }
    // The client is recorded only while its flow exists, so that ending the flow removes it.
    clients.computeIfPresent(
        client,
        (_, flow) -> {
          waiting.put(client, System.nanoTime());
          return flow;
        });
    byte[] data = new byte[datagram.position()];
    datagram.get(0, data);
    backend.send(new DatagramPacket(data, data.length));
  }

  private DatagramSocket connectToBackend() throws IOException {
    DatagramSocket backend = new DatagramSocket();
    try {
      backend.setSoTimeout(IDLE_TIMEOUT_MILLIS);
      backend.connect(target);
      return backend;
    } catch (IOException e) {
      backend.close();
      throw e;
    }
  }

  private void relayResponses(DatagramSocket backend, Flow client) {
    DatagramPacket packet = new DatagramPacket(new byte[MAX_DATAGRAM_BYTES], MAX_DATAGRAM_BYTES);
    try (backend) {
      while (true) {
        packet.setLength(MAX_DATAGRAM_BYTES);
        backend.receive(packet);
        socket.send(ByteBuffer.wrap(packet.getData(), 0, packet.getLength()), client);
        waiting.remove(client);
      }
    } catch (IOException e) {
      // The flow timed out, the backend is unreachable, or the relay was closed.
      LOG.trace("UDP flow on port {} ended", port, e);
    } finally {
      clients.remove(client, backend);
      waiting.remove(client);
      connectionPermits.release(PERMITS_PER_CLIENT);
    }
  }

  @Override
  public void stopReading() {
    selector.unregister(listener);
  }

  @Override
  public boolean isBusy() {
    return waiting.values().stream().anyMatch(GracePeriod::isRunningSince);
  }

  @Override
  public void close() {
    stopReading();
    Relay.closeQuietly(socket);
    clients.values().forEach(DatagramSocket::close);
  }
}

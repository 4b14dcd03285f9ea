package dev.skep.net.ports;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;

/**
 * Reserves a published port and relays its IPv6 traffic to the same port over IPv4, where the
 * nftables rules route it to the tasks.
 */
interface Relay extends AutoCloseable {
  /** The DNS port, which is shared with the node's DNS server on the gateway addresses. */
  int DNS_PORT = 53;

  /** Timeout for the listener thread to exit on shutdown. The thread normally exits much sooner. */
  Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(1);

  /**
   * Returns the IPv4 address to relay to, which the nftables rules redirect to the load balancer.
   * If those rules are missing, traffic loops back to the relay, so relays ignore IPv4 clients.
   */
  static InetSocketAddress ipv4Target(int port) {
    return new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), port);
  }

  /**
   * Waits for the listener thread to exit after its socket was closed. The port is not released
   * until the thread exits, and the caller may need to rebind it immediately.
   */
  static void awaitTermination(Thread listenerThread) {
    try {
      listenerThread.join(SHUTDOWN_TIMEOUT);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Releases the port and closes all active connections. */
  @Override
  void close();
}

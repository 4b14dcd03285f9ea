package dev.skep.net.ports;

import dev.skep.net.dns.DnsEndpoint;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import org.slf4j.LoggerFactory;

/**
 * Reserves a published port and relays its IPv6 traffic to the same port over IPv4, where the
 * nftables rules route it to the tasks.
 */
interface Relay extends AutoCloseable {
  /** Timeout for the listener thread to exit on shutdown. The thread normally exits much sooner. */
  Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(1);

  /** Returns whether the node's DNS server uses the same port on its own address. */
  static boolean isShared(int port) {
    return port == DnsEndpoint.PORT;
  }

  /**
   * Waits for the listener thread to exit after it was stopped. The port is not released until the
   * thread exits, and the caller may need to rebind it immediately.
   */
  static void awaitTermination(Thread listenerThread) {
    try {
      listenerThread.join(SHUTDOWN_TIMEOUT);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Closes a socket and ignores errors. */
  static void closeQuietly(Closeable socket) {
    try {
      socket.close();
    } catch (IOException e) {
      LoggerFactory.getLogger(Relay.class).trace("ignoring an error while closing a socket", e);
    }
  }

  /** Leaves new connections and datagrams in the kernel's queue. Active connections continue. */
  void stopReading();

  /** Returns whether a recent connection or request is still in progress. */
  boolean isBusy();

  /** Closes the listening socket and all active connections. */
  @Override
  void close();
}

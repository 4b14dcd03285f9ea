package dev.skep.net.ports;

import dev.skep.net.dns.DnsEndpoint;
import dev.skep.net.netlink.NetworkNamespace;
import java.io.Closeable;
import java.io.IOException;
import org.slf4j.LoggerFactory;

/**
 * Reserves a published port and relays its IPv6 traffic to the same port over IPv4, where the
 * nftables rules route it to the tasks.
 */
interface Relay extends AutoCloseable {
  /** Returns whether the node's DNS server uses the same port on its own address. */
  static boolean isShared(int port) {
    return port == DnsEndpoint.PORT;
  }

  /** Opens a socket in the node's namespace. Only another namespace needs a separate thread. */
  static <T> T openIn(NetworkNamespace node, NetworkNamespace.Action<T, IOException> open)
      throws IOException {
    return node.equals(NetworkNamespace.CURRENT) ? open.run() : node.call(open);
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

package dev.skep.net.dns;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.nio.channels.DatagramChannel;
import java.nio.channels.ServerSocketChannel;

/**
 * Opens the listening sockets of the DNS server.
 *
 * <p>A service may publish port 53, in which case {@link dev.skep.net.ports.PublishedPorts} binds
 * it on all addresses. SO_REUSEPORT allows processes of the same user to share the port, and the
 * kernel prefers the socket with the more specific address.
 */
final class DnsSockets {
  private DnsSockets() {}

  /**
   * Opens and binds a UDP socket.
   *
   * @throws IOException if the address does not exist or is already in use
   */
  static DatagramChannel openUdp(InetSocketAddress address) throws IOException {
    DatagramChannel socket = DatagramChannel.open(StandardProtocolFamily.INET);
    try {
      return socket.setOption(StandardSocketOptions.SO_REUSEPORT, true).bind(address);
    } catch (IOException | RuntimeException e) {
      socket.close();
      throw e;
    }
  }

  /**
   * Opens and binds a TCP server socket.
   *
   * @throws IOException if the address does not exist or is already in use
   */
  static ServerSocketChannel openTcp(InetSocketAddress address) throws IOException {
    ServerSocketChannel socket = ServerSocketChannel.open(StandardProtocolFamily.INET);
    try {
      // SO_REUSEADDR allows binding while connections of a previous process are still closing.
      return socket
          .setOption(StandardSocketOptions.SO_REUSEADDR, true)
          .setOption(StandardSocketOptions.SO_REUSEPORT, true)
          .bind(address);
    } catch (IOException | RuntimeException e) {
      socket.close();
      throw e;
    }
  }
}

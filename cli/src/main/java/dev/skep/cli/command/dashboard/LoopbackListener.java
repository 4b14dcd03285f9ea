package dev.skep.cli.command.dashboard;

import dev.skep.cli.command.base.CliException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;

/**
 * Listens on the same port on both the IPv4 and IPv6 loopback addresses. Browsers may resolve
 * {@code localhost} and its subdomains to either address, so leaving one unbound would let another
 * process intercept the sign-in link.
 *
 * @param servers one server socket per address; never empty
 */
record LoopbackListener(List<ServerSocket> servers) implements AutoCloseable {
  /** Maximum number of pending connections on a listening socket. */
  private static final int BACKLOG = 64;

  /** Maximum number of attempts to find a port that is free on both addresses. */
  private static final int MAX_BIND_ATTEMPTS = 20;

  LoopbackListener {
    servers = List.copyOf(servers);
  }

  /**
   * Binds a port on all loopback addresses.
   *
   * @param port the port, or 0 for any free port
   * @throws CliException if the port is in use on either address
   */
  static LoopbackListener listen(int port) throws IOException {
    for (int attempt = 1; ; attempt++) {
      try {
        return bind(port);
      } catch (CliException e) {
        if (port != 0 || attempt == MAX_BIND_ATTEMPTS) {
          throw e;
        }
      }
    }
  }

  private static LoopbackListener bind(int port) throws IOException {
    List<ServerSocket> servers = new ArrayList<>();
    int bindPort = port;
    for (InetAddress address : addresses()) {
      ServerSocket server = new ServerSocket();
      servers.add(server);
      try {
        server.bind(new InetSocketAddress(address, bindPort), BACKLOG);
      } catch (IOException | IllegalArgumentException e) {
        new LoopbackListener(servers).close();
        throw CliException.failed(
            ("cannot listen on port %d of %s: %s; choose another port with --port, or use 0 for any"
                    + " free port")
                .formatted(bindPort, address.getHostAddress(), e.getMessage()));
      }
      bindPort = server.getLocalPort();
    }
    return new LoopbackListener(servers);
  }

  /** Returns the loopback addresses. A host without IPv6 has only one. */
  private static List<InetAddress> addresses() throws IOException {
    InetAddress ipv4 = InetAddress.ofLiteral("127.0.0.1");
    InetAddress ipv6 = InetAddress.ofLiteral("::1");
    return NetworkInterface.getByInetAddress(ipv6) == null ? List.of(ipv4) : List.of(ipv4, ipv6);
  }

  int port() {
    return servers.getFirst().getLocalPort();
  }

  @Override
  public void close() throws IOException {
    for (ServerSocket server : servers) {
      server.close();
    }
  }
}

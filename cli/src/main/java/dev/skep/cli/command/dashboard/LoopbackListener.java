package dev.skep.cli.command.dashboard;

import dev.skep.cli.command.base.CliException;
import io.vertx.core.http.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;

/**
 * Listens on the same port on both the IPv4 and IPv6 loopback addresses. Browsers may resolve
 * {@code localhost} and its subdomains to either address, so leaving one unbound would let another
 * process intercept the sign-in link.
 */
final class LoopbackListener {
  /** Maximum number of attempts to find a port that is free on both addresses. */
  private static final int MAX_BIND_ATTEMPTS = 20;

  private LoopbackListener() {}

  /**
   * Starts a server on each loopback address and returns their port.
   *
   * @param port the port, or 0 for any free port
   * @throws CliException if the port is in use on either address
   */
  static int listen(int port, Supplier<HttpServer> servers) throws IOException {
    for (int attempt = 1; ; attempt++) {
      try {
        return bind(port, servers);
      } catch (CliException e) {
        if (port != 0 || attempt == MAX_BIND_ATTEMPTS) {
          throw e;
        }
      }
    }
  }

  private static int bind(int port, Supplier<HttpServer> servers) throws IOException {
    boolean hasIpv6 = NetworkInterface.getByInetAddress(InetAddress.ofLiteral("::1")) != null;
    List<HttpServer> bound = new ArrayList<>();
    for (String address : hasIpv6 ? List.of("127.0.0.1", "::1") : List.of("127.0.0.1")) {
      int bindPort = bound.isEmpty() ? port : bound.getFirst().actualPort();
      try {
        bound.add(
            servers
                .get()
                .listen(bindPort, address)
                .toCompletionStage()
                .toCompletableFuture()
                .join());
      } catch (CompletionException e) {
        bound.forEach(server -> server.close().await());
        throw CliException.failed(
            ("cannot listen on port %d of %s: %s; choose another port with --port, or use 0 for any"
                    + " free port")
                .formatted(
                    bindPort, address, Objects.requireNonNullElse(e.getCause(), e).getMessage()));
      }
    }
    return bound.getFirst().actualPort();
  }
}

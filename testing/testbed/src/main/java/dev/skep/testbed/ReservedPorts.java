package dev.skep.testbed;

import dev.skep.testbed.process.TestBedException;
import java.io.IOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Reserves ports for tests that must know a port before a server binds it, restart a server on the
 * same port, or need a port that refuses connections. All other tests bind port 0.
 *
 * <p>A reservation is a socket that stays bound to all addresses but never listens. Linux does not
 * assign such a port to another socket, and rejects a second reservation by any process. A server
 * can still listen on it if it sets {@code SO_REUSEADDR}, as Java, Go, and OpenSSH do by default.
 */
public final class ReservedPorts {
  /**
   * The start of a range that is below the ports that skep publishes automatically and below the
   * kernel's ephemeral ports. The UDP port with the same number is therefore not assigned either.
   */
  private static final int FIRST_PORT = 20_000;

  private static final int PORT_COUNT = 10_000;

  /** The open reservations, which the garbage collector must not close. */
  private static final List<SocketChannel> RESERVATIONS = new ArrayList<>();

  private ReservedPorts() {}

  /**
   * Returns a port that is reserved on all local addresses until this process exits.
   *
   * @throws TestBedException if no port is available
   */
  public static synchronized int reserve() {
    int offset = ThreadLocalRandom.current().nextInt(PORT_COUNT);
    for (int i = 0; i < PORT_COUNT; i++) {
      int port = FIRST_PORT + (offset + i) % PORT_COUNT;
      try {
        if (tryReserve(port)) {
          return port;
        }
      } catch (IOException e) {
        throw new TestBedException("cannot reserve port " + port + ": " + e.getMessage(), e);
      }
    }
    throw new TestBedException(
        "cannot reserve a port: ports %d to %d are in use; stop other test runs"
            .formatted(FIRST_PORT, FIRST_PORT + PORT_COUNT - 1));
  }

  private static boolean tryReserve(int port) throws IOException {
    SocketChannel socket = SocketChannel.open();
    try {
      socket.bind(new InetSocketAddress(port));
    } catch (BindException inUse) {
      socket.close();
      return false;
    }
    // The option is set after binding, so that the bind fails if another reservation exists.
    socket.setOption(StandardSocketOptions.SO_REUSEADDR, true);
    RESERVATIONS.add(socket);
    return true;
  }
}

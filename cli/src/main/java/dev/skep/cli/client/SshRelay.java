package dev.skep.cli.client;

import java.io.IOException;
import java.io.OutputStream;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Listens on a Unix socket and runs {@code ssh -W} for each connection. OpenSSH for Windows cannot
 * listen on a Unix socket, and a TCP port would give every local user administrator access to the
 * cluster. Thread-safe.
 */
final class SshRelay implements SocketForwarder {
  private final ServerSocketChannel listener;
  private final DaemonHost.Ssh host;
  private final Map<String, String> environment;
  private final Set<SshTunnel> tunnels = ConcurrentHashMap.newKeySet();

  /** Whether an ssh process has failed since the last check. */
  private final AtomicBoolean failed = new AtomicBoolean();

  private volatile String errors = "";

  private SshRelay(
      ServerSocketChannel listener, DaemonHost.Ssh host, Map<String, String> environment) {
    this.listener = listener;
    this.host = host;
    this.environment = environment;
  }

  /**
   * Starts listening.
   *
   * @param local the path of the socket, in a directory that only this user can access
   */
  static SshRelay open(DaemonHost.Ssh host, Path local, Map<String, String> environment)
      throws IOException {
    ServerSocketChannel listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    try {
      listener.bind(UnixDomainSocketAddress.of(local));
    } catch (IOException e) {
      listener.close();
      throw e;
    }
    SshRelay relay = new SshRelay(listener, host, environment);
    Thread.ofPlatform().daemon().start(relay::acceptConnections);
    return relay;
  }

  private void acceptConnections() {
    try (listener) {
      while (true) {
        SocketChannel client = listener.accept();
        Thread.ofPlatform().daemon().start(() -> serve(client));
      }
    } catch (IOException e) {
      return; // The listener is closed, so the connector replaces this relay.
    }
  }

  private void serve(SocketChannel client) {
    try (client) {
      SshTunnel tunnel = startTunnel();
      try {
        Thread.ofPlatform().daemon().start(() -> upload(client, tunnel));
        tunnel.input().transferTo(Channels.newOutputStream(client));
        if (tunnel.awaitFailure()) {
          failed.set(true);
          errors = tunnel.closeAndReadErrors("");
        }
      } finally {
        tunnel.close();
        tunnels.remove(tunnel);
      }
    } catch (IOException e) {
      return; // The client has disconnected, or reports the closed connection.
    }
  }

  private synchronized SshTunnel startTunnel() throws IOException {
    if (!listener.isOpen()) {
      throw new IOException("the relay is closed");
    }
    try {
      SshTunnel tunnel = SshTunnel.openStdio(host, environment);
      tunnels.add(tunnel);
      return tunnel;
    } catch (IOException e) {
      errors = String.valueOf(e.getMessage());
      throw e;
    }
  }

  private static void upload(SocketChannel client, SshTunnel tunnel) {
    ByteBuffer buffer = ByteBuffer.allocate(DaemonChannel.BUFFER_BYTES);
    try (OutputStream output = tunnel.output()) {
      while (client.read(buffer.clear()) >= 0) {
        output.write(buffer.array(), 0, buffer.position());
        output.flush();
      }
    } catch (IOException e) {
      return; // Either side has closed. The daemon's response can still arrive.
    }
  }

  @Override
  public boolean isOpen() {
    return listener.isOpen();
  }

  @Override
  public boolean pollFailure() {
    return failed.getAndSet(false);
  }

  @Override
  public synchronized void close() {
    try {
      listener.close();
    } catch (IOException e) {
      errors = String.valueOf(e.getMessage());
    }
    tunnels.forEach(SshTunnel::close);
  }

  @Override
  public String closeAndReadErrors(String fallback) {
    close();
    return (errors.isEmpty() ? fallback : errors)
        + "; on Windows, skep needs OpenSSH 9.4 or later and a login without prompts";
  }
}

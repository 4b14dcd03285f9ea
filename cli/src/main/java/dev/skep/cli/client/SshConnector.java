package dev.skep.cli.client;

import dev.skep.cli.platform.ClientPlatform;
import dev.skep.cli.platform.PrivateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Connects to a daemon's socket through an {@link SshTunnel}. All connections share one tunnel, so
 * a command logs in only once. Windows uses an {@link SshRelay} instead. A tunnel that has ended is
 * replaced. Thread-safe.
 */
final class SshConnector implements Connector {
  /** Timeout for the request that checks a new tunnel, which a daemon serves from memory. */
  private static final Duration CHECK_TIMEOUT = Duration.ofSeconds(10);

  private final DaemonHost.Ssh host;
  private final Map<String, String> environment;
  private final Duration timeout;
  private final boolean interactive;
  private final ClientPlatform platform;
  private @Nullable Path socket;
  private @Nullable SocketForwarder tunnel;

  /**
   * Creates a connector, which starts {@code ssh} on the first connection.
   *
   * @param timeout the timeout for each read or write
   * @param interactive whether {@code ssh} can prompt the user
   */
  SshConnector(
      DaemonHost.Ssh host,
      Map<String, String> environment,
      Duration timeout,
      boolean interactive,
      ClientPlatform platform) {
    this.platform = platform;
    this.host = host;
    this.environment = environment;
    this.timeout = timeout;
    this.interactive = interactive;
  }

  @Override
  public synchronized DaemonChannel connect() {
    try {
      Path local = localSocket();
      if (tunnel == null || !tunnel.isOpen()) {
        Files.deleteIfExists(local);
        tunnel =
            platform == ClientPlatform.WINDOWS
                ? SshRelay.open(host, local, environment)
                : SshTunnel.open(host, local, environment, interactive);
        check(tunnel, local);
      } else if (tunnel.pollFailure()) {
        check(tunnel, local);
      }
      return UnixChannel.connect(
          new DaemonAddress.LocalSocket(local, tunnel.clientAddress()), describeTarget(), timeout);
    } catch (IOException | UnsupportedOperationException e) {
      disconnect();
      throw DaemonException.unreachable(
          "cannot connect to " + describeTarget() + ": " + e.getMessage());
    }
  }

  /** Returns the tunnel's local end, in a directory that only this user can access. */
  private Path localSocket() throws IOException {
    if (socket == null) {
      Path directory = PrivateFiles.createTempDirectory("skep-ssh");
      socket = directory.resolve("socket");
      directory.toFile().deleteOnExit();
      socket.toFile().deleteOnExit();
    }
    return socket;
  }

  /** Checks a tunnel, because ssh opens the remote socket only on first use. */
  private void check(SocketForwarder opened, Path local) throws IOException {
    try (DaemonChannel channel =
        UnixChannel.connect(local, describeTarget(), interactive ? CHECK_TIMEOUT : timeout)) {
      HttpRequestSender.request(channel, "GET", DaemonClient.PREFIX + "/info", null);
    } catch (IOException e) {
      throw new IOException(
          ("%s; check that skepd is running there, that the SSH user is in the group of %s, and"
                  + " that sshd allows forwarding")
              .formatted(opened.closeAndReadErrors(String.valueOf(e.getMessage())), host.socket()),
          e);
    }
  }

  @Override
  public synchronized void disconnect() {
    if (tunnel != null) {
      tunnel.close();
      tunnel = null;
    }
  }

  @Override
  public String describeTarget() {
    return "skepd at " + host.url();
  }
}

package dev.skep.cli.client;

import dev.skep.cli.platform.ClientPlatform;
import dev.skep.manifests.input.ClientPaths;
import java.io.IOException;
import java.net.SocketException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/**
 * Connects to the local daemon over its Unix socket.
 *
 * @param timeout the timeout for each read or write
 */
record UnixSocketConnector(Path socket, Duration timeout) implements Connector {
  private static final String PERMISSION_DENIED =
      "permission denied; run this as root or as a member of the socket's group, which the"
          + " socket-group setting of skepd selects";

  @Override
  public DaemonChannel connect() {
    try {
      return UnixChannel.connect(socket, describeTarget(), timeout);
    } catch (IOException | IllegalArgumentException | UnsupportedOperationException e) {
      throw DaemonException.unreachable("cannot connect to " + describeTarget() + ": " + reason(e));
    }
  }

  private String reason(Exception failure) {
    if (socket.equals(Path.of(DaemonHost.DEFAULT_SOCKET)) && Files.notExists(socket)) {
      return (ClientPlatform.current() == ClientPlatform.LINUX
              ? "is skepd running? start it with 'systemctl start skepd'"
              : "skepd runs only on Linux")
          + "\nTo use a remote cluster, run 'skep context create NAME --host ssh://USER@HOST' and"
          + " 'skep context use NAME'.";
    }
    String message = String.valueOf(failure.getMessage());
    return switch (failure) {
      case AccessDeniedException _ -> PERMISSION_DENIED;
      case SocketException _ when message.contains("ermission denied") -> PERMISSION_DENIED;
      case SocketException _ when message.contains("too long") -> "socket path is too long";
      case SocketException _ ->
          "is skepd running? start it with 'systemctl start skepd', or select another daemon with"
              + " -H or 'skep context use'";
      default -> failure.toString();
    };
  }

  @Override
  public String describeTarget() {
    return "skepd at " + ClientPaths.toUnix(socket);
  }
}

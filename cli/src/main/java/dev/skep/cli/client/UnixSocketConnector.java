package dev.skep.cli.client;

import java.io.IOException;
import java.net.SocketException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.time.Duration;

/**
 * Connects to the local daemon over its Unix socket.
 *
 * @param timeout the timeout for each read or write
 */
record UnixSocketConnector(Path socket, Duration timeout) implements Connector {
  @Override
  public DaemonChannel connect() {
    try {
      return UnixChannel.connect(socket, timeout);
    } catch (AccessDeniedException e) {
      throw DaemonException.unreachable(permissionDeniedMessage());
    } catch (SocketException e) {
      String reason = String.valueOf(e.getMessage());
      throw DaemonException.unreachable(
          reason.contains("ermission denied")
              ? permissionDeniedMessage()
              : unreachableMessage(reason));
    } catch (IOException | IllegalArgumentException | UnsupportedOperationException e) {
      throw DaemonException.unreachable("cannot connect to " + describeTarget() + ": " + e);
    }
  }

  private String unreachableMessage(String reason) {
    return reason.contains("too long")
        ? "cannot connect to " + describeTarget() + ": socket path is too long"
        : "cannot connect to "
            + describeTarget()
            + ": is skepd running? start it with 'systemctl start skepd' or use --socket";
  }

  private String permissionDeniedMessage() {
    return "cannot connect to "
        + describeTarget()
        + ": permission denied; run this as root or as a member of the socket's group";
  }

  @Override
  public String describeTarget() {
    return "skepd at " + socket;
  }
}

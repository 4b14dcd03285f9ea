package dev.skep.server.cluster.membership.manager;

import dev.skep.server.cluster.dispatcher.HostPort;
import java.io.IOException;
import java.util.Locale;

/** Thrown when a manager cannot bind the address of its cluster API. */
final class ListenException extends IOException {
  private static final long serialVersionUID = 1L;

  private final String dockerMessage;

  ListenException(HostPort address, Throwable cause) {
    super("listen tcp " + address + ": " + cause.getMessage(), cause);
    // Go reports system errors in lower case.
    dockerMessage =
        "failed to listen on remote API address: listen tcp %s: bind: %s"
            .formatted(address, String.valueOf(cause.getMessage()).toLowerCase(Locale.ROOT));
  }

  /** Returns the Docker Engine's message for the same failure. */
  String dockerMessage() {
    return dockerMessage;
  }
}

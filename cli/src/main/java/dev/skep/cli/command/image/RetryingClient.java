package dev.skep.cli.command.image;

import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.Invocation;
import dev.skep.cli.command.base.Reconnector;
import java.util.function.Function;

/**
 * Repeats the requests of a push during an election or the failure of a node. Each of them is safe
 * to repeat, because it names its content by digest. Thread-safe.
 */
final class RetryingClient {
  private final Invocation invocation;
  private final DaemonClient daemon;
  private volatile boolean connectedOnce;

  RetryingClient(Invocation invocation, DaemonClient daemon) {
    this.invocation = invocation;
    // This client does not keep its connection, which could time out during a long export.
    this.daemon = daemon.withFailover(invocation.clock()).withLongTimeout();
  }

  /**
   * Sends a request, and repeats it for up to a minute after its first failure. A cluster that is
   * unavailable from the start fails the command immediately, as it does with other commands.
   *
   * @throws DaemonException if the request is rejected, or the outage does not end
   */
  <T> T call(Function<DaemonClient, T> request) {
    Reconnector reconnector = new Reconnector(invocation, daemon);
    while (true) {
      try {
        T response = request.apply(daemon);
        connectedOnce = true;
        return response;
      } catch (DaemonException e) {
        if (!isOutage(e)) {
          throw e;
        } else if (!awaitNextAttempt(reconnector, e)) {
          throw e.withMessage(
              e.getMessage() + "\nFinished layers are kept. To continue, run the command again.");
        }
      }
    }
  }

  private boolean isOutage(DaemonException error) {
    return error.hasCode(
            ErrorResponse.OUTCOME_UNKNOWN, ErrorResponse.CONFLICT, ErrorResponse.NODE_UNREACHABLE)
        || (connectedOnce
            && (error.isTransient()
                || error.hasCode(
                    ErrorResponse.NOT_MANAGER,
                    ErrorResponse.MANAGER_UNAVAILABLE,
                    ErrorResponse.RATE_LIMITED,
                    ErrorResponse.TIMEOUT)));
  }

  private static boolean awaitNextAttempt(Reconnector reconnector, DaemonException error) {
    try {
      return error.hasCode(DaemonException.UNREACHABLE)
          ? reconnector.awaitNextAttempt()
          : reconnector.awaitNextAttempt(
              "a manager or a node that stores the image is unavailable");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw CliException.failed("interrupted");
    }
  }
}

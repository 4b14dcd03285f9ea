package dev.skep.cli.command.base;

import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import java.time.Duration;

/** Polls the status of an operation, and keeps trying during an election or a restart of skepd. */
public final class StatusPoller {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

  private final Invocation invocation;
  private final DaemonClient client;
  private final Reconnector reconnector;
  private final String hint;

  /**
   * Creates a poller for a command that has started an operation.
   *
   * @param hint the sentence that follows the error message if the cluster remains unavailable
   */
  public StatusPoller(ClientCommand command, String hint) {
    this.invocation = command.invocation();
    this.client = command.clusterClient();
    this.reconnector = new Reconnector(invocation, client);
    this.hint = hint;
  }

  /** Flushes the command's output, waits briefly, and returns the latest state of an object. */
  public <T extends Record> T next(String path, Class<T> type) throws InterruptedException {
    reconnector.onConnected();
    invocation.out().flush();
    invocation.sleeper().sleep(POLL_INTERVAL);
    while (true) {
      try {
        return client.get(path + "?fresh=true", type);
      } catch (DaemonException e) {
        if (!reconnector.isRetryable(e)) {
          throw e;
        } else if (!reconnector.awaitNextAttempt()) {
          throw e.withMessage(e.getMessage() + "\n" + hint);
        }
      }
    }
  }
}

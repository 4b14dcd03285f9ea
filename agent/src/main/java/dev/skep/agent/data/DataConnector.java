package dev.skep.agent.data;

import java.io.IOException;

/** Opens this node's end of data connections. Implementations are thread-safe. */
@FunctionalInterface
public interface DataConnector {
  /**
   * Blocks until the peer has opened its ticket too. Interrupt the thread to cancel the wait.
   *
   * @throws IOException if the ticket was used before, no manager accepts it, or the peer does not
   *     connect within 30 seconds
   */
  DataConnection open(DataTicket ticket) throws IOException, InterruptedException;
}

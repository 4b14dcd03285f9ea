package dev.skep.server.cluster.data;

import dev.skep.agent.data.DataTicket;
import dev.skep.api.Id;
import java.util.Optional;

/** Authorizes data connections on a manager. */
@FunctionalInterface
public interface DataTickets {
  /**
   * The tickets for the two ends of a connection.
   *
   * @param first the ticket that the first node opens
   * @param second the ticket that the second node opens
   */
  record Pair(DataTicket first, DataTicket second) {}

  /**
   * Creates the tickets for one connection, without blocking. Unused tickets hold no resources.
   *
   * @return empty if both ends are the same node, or if the cluster's feature level admits nodes
   *     that do not support data connections
   */
  Optional<Pair> issue(Id first, Id second);
}

package dev.skep.simulation;

import dev.skep.api.model.Node;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction;

/**
 * Checks that a manager outage does not cause tasks to be rescheduled. A node that was reachable
 * whenever the leader had a quorum must not be marked down.
 */
final class ManagerOutageInvariant implements Invariant {
  /**
   * Time allowed for a node to reconnect, in milliseconds. It exceeds both the leader's grace
   * period for nodes and the time that a node needs to find the leader when commits are slow.
   */
  private static final long RECONNECT_TIMEOUT = 30_000;

  @Override
  public void onPlanned(SimManager manager, Transaction transaction) {
    for (Mutation mutation : transaction.mutations()) {
      if (mutation instanceof Mutation.ReportNode(var node, Node.Status status)
          && status.state() == Node.State.DOWN
          && !status.hasDeparture(Node.Departure.Kind.SHUTDOWN)
          && manager.reachableFor(node) > RECONNECT_TIMEOUT) {
        throw new InvariantViolation(
            "manager outages do not reschedule tasks",
            node
                + " was marked down although it had been reachable for "
                + manager.reachableFor(node)
                + " ms");
      }
    }
  }
}

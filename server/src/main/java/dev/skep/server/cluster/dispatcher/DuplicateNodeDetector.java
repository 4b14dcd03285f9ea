package dev.skep.server.cluster.dispatcher;

import dev.skep.api.Id;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Detects two machines that use the same node identity, for example after a disk was cloned.
 * Normally, a process whose session was replaced has exited and never reconnects. If two processes
 * repeatedly replace each other, both are alive, and the one that connected first keeps the
 * identity. The state is kept in the leader's memory. Not thread-safe.
 */
final class DuplicateNodeDetector {
  /**
   * Number of reconnections after which a replaced process is considered to be still running. A
   * single reconnection could be caused by a delayed message.
   */
  private static final int DUPLICATE_THRESHOLD = 3;

  /**
   * The processes that have held a node's session.
   *
   * @param current the process that currently holds the session
   * @param previous the previous holder, or null if there was none
   * @param swaps the number of times the two have replaced each other
   * @param duplicate the process identified as the duplicate, or null if there is none
   */
  private record SessionHolders(
      Id current, @Nullable Id previous, int swaps, @Nullable Id duplicate) {}

  private final Map<Id, SessionHolders> nodes = new HashMap<>();

  /**
   * Records a process's attempt to open a node's session.
   *
   * @param process the process ID, or null if the node did not send one
   * @return true if the process may open the session, or false if it is a duplicate
   */
  boolean tryAdmit(Id node, @Nullable Id process) {
    if (process == null) {
      return true;
    }
    SessionHolders holders = nodes.get(node);
    if (holders == null) {
      nodes.put(node, new SessionHolders(process, null, 0, null));
    } else if (process.equals(holders.duplicate)) {
      return false;
    } else if (!process.equals(holders.current)) {
      nodes.put(node, afterTakeover(holders, process));
    }
    return true;
  }

  private static SessionHolders afterTakeover(SessionHolders before, Id process) {
    int swaps = process.equals(before.previous) ? before.swaps + 1 : 0;
    // The original process reconnects at odd counts, because the second process's first connection
    // is not counted.
    boolean bothAlive = swaps >= DUPLICATE_THRESHOLD && swaps % 2 == 1;
    return new SessionHolders(
        process, before.current, swaps, bothAlive ? before.current : before.duplicate);
  }

  void forget(Id node) {
    nodes.remove(node);
  }

  void clear() {
    nodes.clear();
  }
}

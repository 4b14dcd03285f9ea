package dev.skep.server.cluster.membership.lifecycle;

import dev.skep.server.cluster.membership.LifecycleException;
import dev.skep.server.cluster.membership.LifecycleException.Reason;
import java.util.Optional;

/**
 * Decides whether a manager may leave without {@code --force}. The rules and messages follow Docker
 * Swarm ({@code daemon/cluster/swarm.go}). This class has no side effects.
 */
final class LeaveRules {
  private static final String MESSAGE_PREFIX =
      "You are attempting to leave the swarm on a node that is participating as a manager. ";
  private static final String RECOVERY_HINT =
      "The only way to restore a swarm that has lost consensus is to reinitialize it with"
          + " `--force-new-cluster`. Use `--force` to suppress this message.";

  private LeaveRules() {}

  /**
   * Returns the error that prevents a manager from leaving, or empty if it may leave.
   *
   * @param hasLeader whether the cluster has a leader
   * @param reachable the number of reachable managers, including this one
   * @param unreachable the number of unreachable managers
   */
  static Optional<LifecycleException> check(boolean hasLeader, int reachable, int unreachable) {
    if (!hasLeader) {
      return Optional.of(withoutQuorum());
    }
    if (reachable == 1 && unreachable == 0) {
      return reject(
          "Removing the last manager erases all current state of the swarm. Use `--force` to ignore"
              + " this message.");
    }
    // Swarm requires one more manager than the quorum needs.
    if (reachable - 2 <= unreachable) {
      return reject(
          "Removing this node leaves "
              + (reachable - 1)
              + " managers out of "
              + (reachable + unreachable)
              + ". Without a Raft quorum your swarm will be inaccessible. "
              + RECOVERY_HINT);
    }
    return Optional.empty();
  }

  /** Returns the error for a manager that cannot reach a quorum. */
  static LifecycleException withoutQuorum() {
    return new LifecycleException(Reason.LEAVE_REJECTED, MESSAGE_PREFIX + RECOVERY_HINT);
  }

  private static Optional<LifecycleException> reject(String details) {
    return Optional.of(new LifecycleException(Reason.LEAVE_REJECTED, MESSAGE_PREFIX + details));
  }
}

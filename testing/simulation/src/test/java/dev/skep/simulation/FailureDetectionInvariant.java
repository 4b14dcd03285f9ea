package dev.skep.simulation;

import dev.skep.api.model.Cluster;
import dev.skep.api.model.Node;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction;
import dev.skep.controllers.runtime.DriverSettings;
import java.time.Duration;

/**
 * Checks failure detection. A node may be marked down only if the leader has received no heartbeat
 * from it for a full lease on the simulation's reference clock, with a tolerance for clock jumps
 * that are too short to detect. Conversely, a node that stays unresponsive under a stable leader
 * must be marked down. {@link GracePeriodInvariant} covers engine outages, and {@link
 * DepartureInvariant} covers shutdowns.
 */
final class FailureDetectionInvariant implements Invariant {
  /**
   * Time limit for marking an unresponsive node as down, in milliseconds. It allows for a lease,
   * the grace period after a leader stall, the longest stall and the maximum backoff.
   */
  static final long DETECTION_TIMEOUT = 40_000;

  @Override
  public void onPlanned(SimManager manager, Transaction transaction) {
    DriverSettings settings = DriverSettings.defaults();
    Duration undetectableJump = settings.tickInterval().plus(settings.stallThreshold());
    long minHeartbeatAge = Cluster.Spec.defaults().lease().minus(undetectableJump).toMillis();
    for (Mutation mutation : transaction.mutations()) {
      if (mutation instanceof Mutation.ReportNode(var node, Node.Status status)
          && status.state() == Node.State.DOWN
          && !status.hasDeparture(Node.Departure.Kind.SHUTDOWN)) {
        long heartbeatAge =
            manager
                .dispatcher()
                .filter(dispatcher -> dispatcher.engineOutageAge(node).isEmpty())
                .map(dispatcher -> dispatcher.heartbeatAge(node))
                .orElse(minHeartbeatAge);
        if (heartbeatAge < minHeartbeatAge) {
          throw new InvariantViolation(
              "only unresponsive nodes are marked down",
              node + " sent a heartbeat " + heartbeatAge + " ms ago");
        }
      }
    }
  }

  @Override
  public void checkProgress(SimWorld world, long stableMillis) {
    if (stableMillis <= DETECTION_TIMEOUT) {
      return;
    }
    SimConsensus consensus = world.consensus();
    consensus
        .leader()
        .flatMap(store -> world.managerAt(store.host().name()))
        .flatMap(SimManager::dispatcher)
        .ifPresent(dispatcher ->
            consensus
                .state()
                .nodes()
                .filter(node -> node.status().state() == Node.State.READY)
                .filter(node -> dispatcher.heartbeatAge(node.id()) > DETECTION_TIMEOUT)
                .findFirst()
                .ifPresent(node -> {
                  throw new InvariantViolation(
                      "unresponsive nodes are marked down", node.id() + " is still ready");
                }));
  }
}

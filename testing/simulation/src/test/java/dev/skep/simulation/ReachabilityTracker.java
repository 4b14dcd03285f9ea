package dev.skep.simulation;

import dev.skep.api.Id;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Tracks how long each host has been continuously reachable from the current leader. Time counts
 * only while the leader can commit, so manager outages are excluded. The counters reset after an
 * outage, because each host has to find the leader again.
 */
final class ReachabilityTracker {
  private static final long POLL_INTERVAL = 200;

  private final SimWorld world;
  private final Map<Id, Long> reachableMillis = new HashMap<>();

  private boolean couldCommit;
  private long term;

  ReachabilityTracker(SimWorld world) {
    this.world = world;
  }

  void poll() {
    boolean canCommit = world.consensus().canCommit();
    if (canCommit && (!couldCommit || term != world.consensus().term())) {
      reachableMillis.clear();
    }
    couldCommit = canCommit;
    term = world.consensus().term();
    if (canCommit) {
      Optional<SimHost> leader = world.consensus().leader().map(FaultyStore::host);
      leader.ifPresent(host -> world.hosts().forEach(other -> update(other, host)));
    }
    world.eventQueue().schedule(POLL_INTERVAL, this::poll);
  }

  private void update(SimHost host, SimHost leader) {
    boolean reachable =
        host.isAgentResponsive()
            && host.engine().isAvailable()
            && world.network().areConnected(host, leader)
            && world.faultSettings().isNetworkHealthy();
    if (reachable) {
      reachableMillis.merge(host.node(), POLL_INTERVAL, Long::sum);
    } else {
      reachableMillis.remove(host.node());
    }
  }

  /**
   * Resets all counters. Called when a manager's clock jumps, which invalidates the measurements.
   */
  void reset() {
    reachableMillis.clear();
  }

  /** Returns how long the node has been continuously reachable, in milliseconds. */
  long reachableFor(Id node) {
    return reachableMillis.getOrDefault(node, 0L);
  }
}

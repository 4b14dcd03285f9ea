package dev.skep.simulation;

import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Detects missed wake-ups after fault injection has stopped. A key for which a controller would
 * plan mutations must be reconciled long before the next resync. Each key is checked separately, so
 * neither the commits nor the delays of other objects hide a missed wake-up.
 */
final class WakeUpInvariant implements Invariant {
  /**
   * Maximum time for which a plan stays uncommitted, in milliseconds. It is longer than a process
   * freeze and the driver's back-off together, but much shorter than the resync interval.
   */
  private static final long MAX_DELAY = 21_000;

  /** Planning all keys is expensive, so the polls in between plan only those that had a plan. */
  private static final int POLLS_PER_SCAN = 4;

  /** The time since which each poll has found a plan for a key, in milliseconds. */
  private Map<Work, Long> plannedSince = Map.of();

  /** The time of the last poll during fault injection, in milliseconds. */
  private long lastFaultAt;

  private int polls;

  private record Work(String controller, Object key) {}

  @Override
  public void checkProgress(SimWorld world, long stableMillis) {
    if (!world.isFaultFree()
        || world.eventQueue().millis() < world.faultSettings().leaderDisturbedUntil) {
      lastFaultAt = world.eventQueue().millis();
      plannedSince = Map.of();
      return;
    }
    Map<Work, Long> earlier = plannedSince;
    plannedSince = new HashMap<>();
    boolean scan = polls++ % POLLS_PER_SCAN == 0;
    Optional<SimDispatcher> leader = ConvergenceCheck.leader(world);
    if (leader.isEmpty() || stableMillis <= 0 || (!scan && earlier.isEmpty())) {
      return;
    }
    // Deadlines count from the last fault, as they do for the driver.
    Instant now = leader.get().now();
    long undisturbed = Math.min(stableMillis, world.eventQueue().millis() - lastFaultAt);
    Observations observations = leader.get().observations().withSince(now.minusMillis(undisturbed));
    world.controllers().forEach(it -> poll(world, it, observations, now, earlier, scan));
  }

  private <K, S> void poll(
      SimWorld world,
      Controller<K, S> controller,
      Observations observations,
      Instant now,
      Map<Work, Long> earlier,
      boolean scan) {
    ClusterState state = world.consensus().state();
    long millis = world.eventQueue().millis();
    for (K key : controller.allKeys(state, observations).toList()) {
      Work work = new Work(controller.name(), key);
      if (!scan && !earlier.containsKey(work)) {
        continue;
      }
      List<Mutation> mutations =
          controller
              .observe(state, observations, key)
              .map(view -> controller.plan(view, now).mutations())
              .orElse(List.of());
      if (!mutations.isEmpty()) {
        long since = earlier.getOrDefault(work, millis);
        plannedSince.put(work, since);
        if (millis - since > MAX_DELAY) {
          throw new InvariantViolation(
              "controllers do not wait for a resync", work + " has not committed " + mutations);
        }
      }
    }
  }
}

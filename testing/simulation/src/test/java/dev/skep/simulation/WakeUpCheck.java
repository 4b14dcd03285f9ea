package dev.skep.simulation;

import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Detects missed wake-ups after fault injection has stopped. A key for which a controller would
 * plan mutations must be reconciled long before the next resync. Each key is checked separately, so
 * neither the commits nor the delays of other objects hide a missed wake-up.
 */
final class WakeUpCheck {
  /**
   * Maximum time for which a plan stays uncommitted, in milliseconds. It is longer than a process
   * freeze and the driver's back-off together, but much shorter than the resync interval.
   */
  private static final long MAX_DELAY = 21_000;

  /** Planning all keys is expensive, so the polls in between plan only those that had a plan. */
  private static final int POLLS_PER_SCAN = 4;

  private final SimWorld world;
  private final long startedAt;

  /** The time since which each poll has found a plan for a key, in milliseconds. */
  private Map<Work, Long> plannedSince = Map.of();

  private int polls;

  private record Work(String controller, Object key) {}

  WakeUpCheck(SimWorld world) {
    this.world = world;
    startedAt = world.eventQueue().millis();
  }

  /**
   * Looks for uncommitted plans. Call it every few seconds.
   *
   * @throws InvariantViolation if a key has had a plan for too long
   */
  void poll() {
    Map<Work, Long> earlier = plannedSince;
    plannedSince = new HashMap<>();
    boolean scan = polls++ % POLLS_PER_SCAN == 0;
    if (!scan && earlier.isEmpty()) {
      return;
    }
    long stableMillis =
        Math.min(world.consensus().stableMillis(), world.eventQueue().millis() - startedAt);
    ConvergenceCheck.leader(world)
        .filter(_ -> stableMillis > 0)
        .ifPresent(leader -> {
          // Deadlines count from the last fault, as they do for the driver.
          Observations observations =
              leader.observations().withSince(leader.now().minusMillis(stableMillis));
          world.controllers().forEach(it -> poll(it, observations, leader.now(), earlier, scan));
        });
  }

  private <K, S> void poll(
      Controller<K, S> controller,
      Observations observations,
      Instant now,
      Map<Work, Long> earlier, boolean scan) {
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

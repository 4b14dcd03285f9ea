package dev.skep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import org.jspecify.annotations.Nullable;

/**
 * A simulation with the operations and invariants of one feature. Implement it in a test class
 * whose name ends in {@code SimulationTest}, so that {@code make simulate} runs it and a {@link
 * PlantedBug} can refer to it.
 */
interface FeatureSimulation {
  /**
   * Maximum number of seeds in a search for outcomes. An outcome that occurs in a tenth of the
   * seeds is missed by less than one search in a billion.
   */
  int MAX_SEEDS = 200;

  /**
   * Runs one seed in a world that has not started. Several threads call this method concurrently.
   *
   * @return the names of the outcomes that occurred
   * @throws InvariantViolation if the seed fails. A failed assertion has the same effect.
   */
  Set<String> run(SimWorld world);

  /** Returns the number of seeds that run even if fewer seeds cover all outcomes. */
  default int minSeeds() {
    return 2;
  }

  /**
   * Runs seeds from 0 until all expected outcomes have occurred, and checks that each seed passes.
   * If an outcome is rare, change the scenario to make it more likely.
   *
   * <p>The properties {@code skep.sim.from} and {@code skep.sim.feature.seeds} select a range of
   * seeds instead, which can have any outcomes.
   */
  default void checkOutcomes(String... expected) {
    long from = Long.getLong("skep.sim.from", 0);
    @Nullable Long seeds = Long.getLong("skep.sim.feature.seeds");
    int traceLines = seeds != null && seeds == 1 ? Integer.MAX_VALUE : Trace.DEFAULT_LIMIT;
    Set<String> missing = new ConcurrentSkipListSet<>(List.of(expected));
    Campaign campaign =
        new Campaign(
            from,
            seeds == null ? MAX_SEEDS : seeds,
            seed -> Simulation.run(seed, traceLines, world -> missing.removeAll(run(world))));
    if (seeds != null) {
      campaign.run();
      campaign.assertPassed(getClass());
      return;
    }
    campaign.runUntil(() -> missing.isEmpty() && campaign.totals().seeds() >= minSeeds());
    campaign.assertPassed(getClass());
    assertThat(missing).as("outcomes that did not occur in %d seeds", MAX_SEEDS).isEmpty();
  }
}

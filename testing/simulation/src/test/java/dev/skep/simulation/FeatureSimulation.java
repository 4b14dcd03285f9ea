package dev.skep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;

/**
 * A simulation with the operations and invariants of one feature. Implement it in a test class
 * whose name ends in {@code SimulationTest}, so that {@code make simulate} runs it and a {@link
 * PlantedBug} can refer to it.
 */
interface FeatureSimulation {
  /**
   * Runs one seed in a world that has not started. Several threads call this method concurrently.
   *
   * @return the names of the outcomes that occurred
   * @throws InvariantViolation if the seed fails. A failed assertion has the same effect.
   */
  Set<String> run(SimWorld world);

  /**
   * Checks that a range of seeds passes and covers the expected outcomes. The properties {@code
   * skep.sim.from} and {@code skep.sim.feature.seeds} select another range, which can have any
   * outcomes.
   */
  default void checkSeeds(long defaultFrom, long defaultSeeds, String... expectedOutcomes) {
    long from = Long.getLong("skep.sim.from", defaultFrom);
    long seeds = Long.getLong("skep.sim.feature.seeds", defaultSeeds);
    int traceLines = seeds == 1 ? Integer.MAX_VALUE : Trace.DEFAULT_LIMIT;
    Set<String> observed = new ConcurrentSkipListSet<>();
    Campaign campaign =
        new Campaign(
            from,
            seeds,
            seed -> Simulation.run(seed, traceLines, world -> observed.addAll(run(world))));
    campaign.run();
    campaign.assertPassed(getClass());
    if (from == defaultFrom && seeds == defaultSeeds) {
      assertThat(observed).contains(expectedOutcomes);
    }
  }

  /** Checks one seed that revealed a bug, regardless of the selected range. */
  default void checkSeed(long seed) {
    assertThat(Simulation.run(seed, Trace.DEFAULT_LIMIT, this::run).violation()).isEmpty();
  }
}

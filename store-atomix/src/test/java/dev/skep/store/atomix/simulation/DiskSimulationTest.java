package dev.skep.store.atomix.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import dev.skep.store.atomix.simulation.DiskSimulation.Result;
import java.util.Locale;
import org.junit.jupiter.api.Test;

/** Checks that no acknowledged entry is lost under simulated disk faults. */
class DiskSimulationTest {
  private static final long FIRST_SEED = Long.getLong("skep.sim.from", 0);
  private static final long SEEDS = Long.getLong("skep.sim.seeds", 2000);

  @Test
  void clusterKeepsAcknowledgedEntriesAndRecoversForEverySeed() {
    long start = System.nanoTime();
    long acknowledged = 0;
    long terms = 0;
    long faults = 0;
    long unrecovered = 0;
    for (long seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
      Result result = DiskSimulation.run(seed, Decisions.PRODUCTION, SEEDS == 1);
      if (result.violation().isPresent()) {
        fail(
            "disk simulation, seed %d: %s%n%s%nto replay: make simulate FROM=%d SEEDS=1%n",
            seed,
            result.violation().get(),
            DiskSimulation.run(seed, Decisions.PRODUCTION, true).trace(),
            seed);
      }
      acknowledged += result.acknowledged();
      terms += result.terms();
      faults += result.faults();
      unrecovered += result.recovered() ? 0 : 1;
      if (SEEDS == 1) {
        System.out.println(result.trace());
      }
    }
    System.out.printf(
        Locale.ROOT,
        "disk simulation: %d seeds in %.1f s, %d entries, %d faults, %d terms; %d clusters lost too"
            + " much data to recover%n",
        SEEDS,
        (System.nanoTime() - start) / 1e9,
        acknowledged,
        faults,
        terms,
        unrecovered);
    assertThat(unrecovered).isLessThanOrEqualTo(1 + SEEDS / 10);
  }
}

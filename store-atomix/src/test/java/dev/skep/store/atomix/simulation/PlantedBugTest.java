package dev.skep.store.atomix.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks that the disk simulation detects every planted bug. */
class PlantedBugTest {
  private static final int SEEDS = 5_000;

  @ParameterizedTest
  @EnumSource
  void simulationDetectsPlantedBug(PlantedBug bug) {
    assertThat(
            LongStream.range(0, SEEDS)
                .filter(seed -> DiskSimulation.run(seed, bug, false).violation().isPresent())
                .findFirst())
        .as("a seed that detects " + bug)
        .isPresent();
  }
}

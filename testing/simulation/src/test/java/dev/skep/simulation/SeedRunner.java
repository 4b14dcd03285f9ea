package dev.skep.simulation;

import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/**
 * Runs a seed of one simulation, and returns the name of the violated invariant, if any. {@link
 * PlantedBugsTest} loads this class again for each bug, so its interface has only types of the JDK.
 */
public final class SeedRunner implements LongFunction<Optional<String>> {
  private final Consumer<SimWorld> scenario;

  /**
   * Creates a runner.
   *
   * @param simulation the name of a {@link FeatureSimulation} class, or empty for the main
   *     simulation
   * @throws ReflectiveOperationException if there is no such class
   */
  public SeedRunner(String simulation) throws ReflectiveOperationException {
    if (simulation.isEmpty()) {
      scenario = Simulation::runPhases;
    } else {
      FeatureSimulation feature =
          Class.forName(FeatureSimulation.class.getPackageName() + "." + simulation)
              .asSubclass(FeatureSimulation.class)
              .getDeclaredConstructor()
              .newInstance();
      scenario = feature::run;
    }
  }

  @Override
  public Optional<String> apply(long seed) {
    return Simulation.run(seed, 0, scenario).violation().map(InvariantViolation::invariant);
  }
}

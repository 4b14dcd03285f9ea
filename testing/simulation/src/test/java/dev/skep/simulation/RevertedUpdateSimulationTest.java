package dev.skep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.Amount;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * Reverts a {@code start-first} update before its first task has started. The main simulation does
 * so in fewer than one of 2,000 seeds.
 */
class RevertedUpdateSimulationTest implements FeatureSimulation {
  /** Time in milliseconds for a deployment. It is shorter than a stalled pull. */
  private static final long PHASE_DURATION = 40_000;

  private static final ServiceSpec ORIGINAL =
      SpecModifier.applyAll(
          Samples.spec("web", 2),
          SpecModifier.image(SpecGenerator.image(1)),
          SpecModifier.startFirst());

  @Test
  void revertedUpdateKeepsTheOriginalTasks() {
    checkOutcomes("overlapped");
  }

  @Override
  public Set<String> run(SimWorld world) {
    ServiceOperations services = new ServiceOperations(world, world.generator());
    world.startWithoutOperators();
    world.stopFaults();
    world.submit(services.create(ORIGINAL));
    world.runUntil(2 * PHASE_DURATION);
    Set<Id> original = desiredTasks(world);

    world.faultSettings().pullStallRate = 1;
    SpecModifier change = SpecModifier.reservation(new Amount(1_000_000, 0, 0, Map.of()));
    world.submit(services.update("web", change::apply));
    world.runUntil(3 * PHASE_DURATION);
    boolean overlapped = desiredTasks(world).size() > original.size();
    world.submit(services.update("web", _ -> ORIGINAL));
    world.runUntil(4 * PHASE_DURATION);

    assertThat(desiredTasks(world)).as("a reverted update keeps healthy tasks").isEqualTo(original);
    return overlapped ? Set.of("overlapped") : Set.of();
  }

  private static Set<Id> desiredTasks(SimWorld world) {
    return world
        .consensus()
        .state()
        .tasks()
        .filter(Task::shouldRun)
        .map(Task::id)
        .collect(Collectors.toSet());
  }
}

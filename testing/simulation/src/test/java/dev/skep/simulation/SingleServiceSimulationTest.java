package dev.skep.simulation;

import dev.skep.api.model.Service;
import dev.skep.api.state.Change;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Runs the whole simulation with only one service, and with an image that always fails. Updates,
 * rollbacks, scaling and evictions therefore overlap far more often than in the main simulation.
 */
class SingleServiceSimulationTest implements FeatureSimulation {
  @Test
  void overlappingChangesOfOneServiceConvergeDespiteFaults() {
    checkOutcomes("COMPLETED", "PAUSED", "FAILED", "ROLLBACK_COMPLETED");
  }

  @Override
  public Set<String> run(SimWorld world) {
    Set<String> updateStates = new HashSet<>();
    world.generator().limitToOneService();
    world.faultSettings().brokenImage = SpecGenerator.image(0);
    world
        .invariants()
        .add(
            new Invariant() {
              @Override
              public void check(Commit commit) {
                for (Change change : commit.committed().changes()) {
                  if (change instanceof Change.Updated(Service _, Service after)
                      && after.update() != null) {
                    updateStates.add(after.update().state().name());
                  }
                }
              }
            });
    Simulation.runPhases(world);
    return updateStates;
  }
}

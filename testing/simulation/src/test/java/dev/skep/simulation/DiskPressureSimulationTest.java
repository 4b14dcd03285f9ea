package dev.skep.simulation;

import dev.skep.api.model.DiskPressure;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Runs the whole simulation while disks fill up. The pressure outlasts the other faults, so
 * services must also converge on the affected nodes.
 */
class DiskPressureSimulationTest implements FeatureSimulation {
  private static final DiskPressure PRESSURE =
      new DiskPressure(DiskPressure.Content.IMAGES, false, 90);

  @Test
  void tasksAvoidNodesUnderDiskPressureAndServicesStillConverge() {
    checkOutcomes("avoided", "assigned under pressure");
  }

  @Override
  public Set<String> run(SimWorld world) {
    Set<String> outcomes = new HashSet<>();
    world.invariants().add(new DiskPressureInvariant(outcomes));
    scheduleStep(world);
    Simulation.runPhases(world);
    return outcomes;
  }

  private static void scheduleStep(SimWorld world) {
    world.eventQueue().schedule(world.random().between(2_000, 20_000), () -> step(world));
  }

  private static void step(SimWorld world) {
    if (world.isFaultFree()) {
      return;
    }
    SimHost host = world.random().pick(world.hosts());
    boolean full = world.random().withProbability(0.5);
    world.trace().log("! " + host.name(), full ? "has disk pressure" : "has free disk space");
    host.setDiskPressure(full ? PRESSURE : null);
    scheduleStep(world);
  }
}

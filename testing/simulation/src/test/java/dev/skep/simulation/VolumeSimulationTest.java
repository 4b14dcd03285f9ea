package dev.skep.simulation;

import java.util.Set;

class VolumeSimulationTest implements FeatureSimulation {
  @Override
  public Set<String> run(SimWorld world) {
    return VolumeScenario.run(world);
  }
}

package dev.skep.simulation;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Runs the whole simulation with stacks that have placement rules, budgets and readiness checks.
 */
class PlacementSimulationTest implements FeatureSimulation {
  @Test
  void rulesHoldDespiteFaults() {
    checkOutcomes("placed with", "placed apart per zone", "pending without a node");
  }

  @Override
  public Set<String> run(SimWorld world) {
    RuleGenerator rules = new RuleGenerator(world.random(), world.random().pick(List.of(0.2, 0.5)));
    world.generator().enableRules(rules);
    new RuleOperations(world, rules).start(0, 15_000);
    world.invariants().add(new RebalanceInvariant());
    Simulation.runPhases(world);
    return world.invariants().placementRules().observed();
  }
}

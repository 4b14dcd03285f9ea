package dev.skep.simulation;

import dev.skep.api.model.Node.Departure.Kind;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Runs the whole simulation while hosts reboot and skepd restarts, both with an announcement. */
class DepartureSimulationTest implements FeatureSimulation {
  @Test
  void rebootsAndPlannedRestartsKeepTheInvariantsDespiteFaults() {
    checkOutcomes("SHUTDOWN confirmed", "SHUTDOWN timed out", "RESTART confirmed");
  }

  @Override
  public Set<String> run(SimWorld world) {
    Set<String> outcomes = new HashSet<>();
    world.invariants().add(new DepartureInvariant());
    scheduleStep(world, outcomes);
    Simulation.runPhases(world);
    return outcomes;
  }

  private static void scheduleStep(SimWorld world, Set<String> outcomes) {
    world.eventQueue().schedule(world.random().between(5_000, 40_000), () -> step(world, outcomes));
  }

  private static void step(SimWorld world, Set<String> outcomes) {
    if (world.isFaultFree()) {
      return;
    }
    Kind kind = world.random().withProbability(0.7) ? Kind.SHUTDOWN : Kind.RESTART;
    boolean allHosts = world.random().withProbability(0.1);
    for (SimHost host : allHosts ? world.hosts() : List.of(world.random().pick(world.hosts()))) {
      world.trace().log("! " + host.name(), "announces " + kind);
      host.depart(
          kind,
          confirmed -> {
            String outcome = kind + (confirmed ? " confirmed" : " timed out");
            outcomes.add(outcome);
            world.trace().log("! " + host.name(), outcome);
            exit(world, host, kind);
          });
    }
    scheduleStep(world, outcomes);
  }

  private static void exit(SimWorld world, SimHost host, Kind kind) {
    world.managerAt(host.name()).ifPresent(SimManager::kill);
    if (kind == Kind.SHUTDOWN) {
      host.crash(false);
    } else {
      host.stopAgent();
    }
    // A departure that outlasts the fault injection must not delay the convergence.
    long maxMillis = world.isFaultFree() ? 1_000 : world.random().pick(List.of(5_000L, 60_000L));
    world.eventQueue().schedule(world.random().between(500, maxMillis), () -> world.boot(host));
  }
}

package dev.skep.simulation;

import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.model.Ingress;
import dev.skep.api.model.Metadata;
import dev.skep.api.state.Samples;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Runs the whole simulation while services compete for routes and an administrator changes the
 * proxy's settings.
 */
class RouteSimulationTest implements FeatureSimulation {

  @Test
  void routesHaveOneOwnerAndTheProxyFollowsThemDespiteFaults() {
    checkOutcomes("created", "updated", "removed");
  }

  @Override
  public Set<String> run(SimWorld world) {
    RouteInvariant invariant = new RouteInvariant();
    world.generator().enableRoutes();
    world.invariants().add(invariant);
    scheduleIngressChange(world);
    Simulation.runPhases(world);
    return invariant.observed();
  }

  private static void scheduleIngressChange(SimWorld world) {
    world.eventQueue().schedule(world.random().between(1_000, 90_000), () -> changeIngress(world));
  }

  private static void changeIngress(SimWorld world) {
    if (world.isFaultFree()) {
      return;
    }
    SimRandom random = world.random();
    Ingress ingress =
        new Ingress(
            Metadata.of(Samples.id("ingress"), Ingress.NAME, Map.of()),
            Ingress.Spec.DEFAULTS
                .withImage(SpecGenerator.image(random.below(4)))
                .withHttpsPort(random.pick(List.of(443, 8443)))
                .withConstraints(random.pick(List.of(List.of(), List.of("node.hostname != h1")))));
    Operation operation =
        Operation.of(
            "change the ingress",
            (_, request) -> {
              TransactionBuilder tx = new TransactionBuilder(request, "apply");
              tx.create(ingress);
              return tx.build();
            },
            _ -> {});
    new Submission(world, "carla", operation, _ -> scheduleIngressChange(world)).admit();
  }
}

package dev.skep.simulation;

import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.admission.service.SuspensionAdmission;
import dev.skep.api.model.Access;
import dev.skep.api.model.Ingress;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.RouteSuspension;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.Samples;
import dev.skep.api.value.Kind;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Runs the whole simulation while services compete for routes and an administrator changes the
 * proxy's settings and suspends hosts.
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
    int action = random.below(4);
    Operation operation =
        Operation.of(
            "change the ingress",
            (state, request) -> {
              boolean upgraded = state.featureLevel() >= FeatureLevel.MAINTENANCE_PAGES;
              Optional<RouteSuspension> suspension = state.suspensions().findFirst();
              if (suspension.isPresent()) {
                return SuspensionAdmission.resume(state, request, suspension.get().host());
              } else if (action == 0 && upgraded && !state.routes().isEmpty()) {
                return SuspensionAdmission.suspend(
                    state,
                    request,
                    Access.ADMIN,
                    state.routes().getFirst().route().host(),
                    List.of());
              }
              TransactionBuilder tx = new TransactionBuilder(request, "apply");
              if (action <= 1) {
                state.resources(Kind.INGRESS).forEach(tx::delete);
              } else {
                tx.create(ingress.withStartsProxy(upgraded));
              }
              return tx.build();
            },
            _ -> {});
    new Submission(world, "carla", operation, _ -> scheduleIngressChange(world)).admit();
  }
}

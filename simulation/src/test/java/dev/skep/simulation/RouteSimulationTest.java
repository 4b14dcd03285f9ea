package dev.skep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.model.Ingress;
import dev.skep.api.model.Metadata;
import dev.skep.api.state.Samples;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Runs the whole simulation while services compete for routes and an administrator changes the
 * proxy's settings. {@code -Dskep.sim.routes.seeds} and {@code -Dskep.sim.routes.from} select other
 * seeds.
 */
class RouteSimulationTest {

  private static final long FROM = Long.getLong("skep.sim.routes.from", 0);
  private static final long SEEDS = Long.getLong("skep.sim.routes.seeds", 8);

  @Test
  void routesHaveOneOwnerAndTheProxyFollowsThemDespiteFaults() {
    Set<String> observed = new TreeSet<>();
    for (long seed = FROM; seed < FROM + SEEDS; seed++) {
      RouteInvariant invariant = new RouteInvariant();
      Simulation.Result result =
          Simulation.run(
              seed,
              Trace.DEFAULT_LIMIT,
              world -> {
                world.generator().enableRoutes();
                world.invariants().add(invariant);
                scheduleIngressChange(world);
              });

      assertThat(result.violation())
          .withFailMessage("seed %s: %s%n%s", seed, result.problem(), result.trace())
          .isEmpty();
      observed.addAll(invariant.observed());
    }

    if (SEEDS > 1) {
      assertThat(observed).contains("created", "updated", "removed");
    }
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

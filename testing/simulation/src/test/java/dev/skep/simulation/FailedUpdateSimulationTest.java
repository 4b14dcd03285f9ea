package dev.skep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.UpdatePolicy;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Covers failures that the main simulation rarely produces: a service takes the port that another
 * one needs for its rollback, and an image pull advances too slowly to finish or time out.
 */
class FailedUpdateSimulationTest implements FeatureSimulation {
  /** Time in milliseconds for a deployment, including several missed start deadlines. */
  private static final long PHASE_DURATION = 240_000;

  private static final int CONTESTED_PORT = 8080;

  @Test
  void failedUpdateEndsDespiteSlowPullsAndPortConflicts() {
    checkOutcomes("PAUSED");
  }

  @Override
  public Set<String> run(SimWorld world) {
    ServiceOperations services = new ServiceOperations(world, world.generator());
    String image = SpecGenerator.image(1);
    world.startWithoutOperators();
    world.stopFaults();
    world.faultSettings().pullStallRate = 0.5;
    world.faultSettings().pullStallTimeout = Integer.MAX_VALUE;
    world.submit(services.create(spec("web", image, CONTESTED_PORT)));
    world.runUntil(PHASE_DURATION / 8);
    world.faultSettings().pullStallRate = 0;
    world.runUntil(PHASE_DURATION);

    Runnable takePort = () -> world.submit(services.create(spec("other", image, CONTESTED_PORT)));
    world.submit(
        services
            .update("web", _ -> spec("web", SimRepository.CRASHING_IMAGE, CONTESTED_PORT + 1))
            .then(() -> world.eventQueue().schedule(world.random().between(0, 8_000), takePort)));
    world.runUntil(PHASE_DURATION + PHASE_DURATION / 4);

    UpdateStatus.State outcome =
        Objects.requireNonNull(
                world.consensus().state().serviceByName("web").orElseThrow().update())
            .state();
    assertThat(outcome)
        .as("a failed update ends")
        .isIn(UpdateStatus.State.PAUSED, UpdateStatus.State.ROLLBACK_COMPLETED);
    return Set.of(outcome.name());
  }

  private static ServiceSpec spec(String name, String image, int port) {
    return SpecModifier.applyAll(
        Samples.spec(name, 2, SpecModifier.ingressPort(80, port)),
        SpecModifier.image(image),
        SpecModifier.onFailure(UpdatePolicy.FailureAction.ROLLBACK, 0));
  }
}

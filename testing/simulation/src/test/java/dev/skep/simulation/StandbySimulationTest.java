package dev.skep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.StandbySpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.state.Standbys;
import dev.skep.controllers.volume.CleanupPlanner;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Runs rounds with the real planner while faults are injected. Users also scale the services,
 * remove and add the standbys, and delete and re-create volumes.
 */
class StandbySimulationTest implements FeatureSimulation {
  private static final long FAULT_PHASE_DURATION = 300_000;

  /** Time in milliseconds for the cluster to recover, and for the delays after failures to end. */
  private static final long SETTLE_TIME = 150_000;

  private static final StandbySpec SPEC = StandbySpec.every(Duration.ofSeconds(5));
  private static final List<String> SERVICES = List.of("db", "files", "queue");

  @Test
  void committedRoundsAreCompleteAndAreKeptDespiteFaults() {
    checkSeeds(2, 1, "round committed", "unchanged capture", "only copy is kept");
  }

  @Override
  public Set<String> run(SimWorld world) {
    SimStandbyTasks standbys = new SimStandbyTasks(world);
    world.startWithoutOperators();
    ServiceOperations services = new ServiceOperations(world, world.generator());
    for (String name : SERVICES) {
      ServiceSpec spec = BackupOperations.service(name, 1, name).withStandby(SPEC);
      world.submit(
          services.create(
              name.equals("db")
                  ? SpecModifier.applyAll(spec, SpecModifier.volume("db-wal"))
                  : spec));
    }
    new SimVolumeTasks(world).start();
    standbys.start();
    world.eventQueue().schedule(30_000, () -> act(world, services));
    world.runUntil(FAULT_PHASE_DURATION);
    world.stopFaults();
    world.runUntil(FAULT_PHASE_DURATION + SETTLE_TIME);

    ClusterState state = world.consensus().state();
    assertThat(Standbys.groups(state))
        .as("every intact group that has a target gets a current round")
        .filteredOn(group ->
            group.volumes().stream()
                .allMatch(
                    it -> Standbys.isPrimaryIntact(state, it) && Standbys.of(it).target() != null))
        .allMatch(group -> group.latest().isPresent() && !group.isStale(world.eventQueue().now()));
    assertThat(CleanupPlanner.abandoned(state)).as("every abandoned copy is deleted").isEmpty();
    return standbys.invariant().observed();
  }

  private static void act(SimWorld world, ServiceOperations services) {
    if (world.isFaultFree()) {
      return;
    }
    SimRandom random = world.random();
    String service = random.pick(SERVICES);
    switch (random.below(9)) {
      case 0, 1, 2, 3 -> world.submit(ServiceOperations.scale(service, random.below(2)));
      case 4, 5 -> world.submit(services.update(service, spec -> spec.withStandby(null)));
      default -> world.submit(services.update(service, spec -> spec.withStandby(SPEC)));
    }
    if (random.withProbability(0.4)) {
      world.faultInjector().deleteVolumes();
    }
    world.eventQueue().schedule(random.between(1_000, 12_000), () -> act(world, services));
  }
}

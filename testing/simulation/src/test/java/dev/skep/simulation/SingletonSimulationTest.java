package dev.skep.simulation;

import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.Samples;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * Repeatedly isolates the node of a singleton whose lease outlasts the orphan timeout, so that its
 * task is orphaned while its container is still running.
 */
class SingletonSimulationTest implements FeatureSimulation {
  private static final long FAULT_PHASE_DURATION = 300_000;
  private static final long MAX_ISOLATION = 120_000;

  @Test
  void orphanedSingletonIsNotReplacedBeforeItsLeaseExpires() {
    checkOutcomes("ORPHANED");
  }

  @Override
  public Set<String> run(SimWorld world) {
    world.startWithoutOperators();
    ServiceSpec spec = Samples.spec("leader", 1);
    IsolationPolicy policy =
        new IsolationPolicy(null, LostNodeInvariant.ORPHANED_AFTER.multipliedBy(3));
    world.submit(
        new ServiceOperations(world, world.generator())
            .create(spec.withTask(spec.task().withIsolation(policy))));
    world.eventQueue().schedule(20_000, () -> isolateSingleton(world));
    world.runFor(FAULT_PHASE_DURATION);
    return world
        .consensus()
        .state()
        .tasks()
        .map(task -> task.state().name())
        .collect(Collectors.toSet());
  }

  private static void isolateSingleton(SimWorld world) {
    world
        .consensus()
        .state()
        .tasks()
        .filter(Task::shouldRun)
        .map(Task::node)
        .filter(Objects::nonNull)
        .findFirst()
        .flatMap(world::hostOf)
        .ifPresent(host -> Partition.isolate(world, host, MAX_ISOLATION));
    world.eventQueue().schedule(MAX_ISOLATION + 10_000, () -> isolateSingleton(world));
  }
}

package dev.skep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.Node.Departure.Kind;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.Samples;
import dev.skep.api.value.TaskState;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/**
 * Restarts skepd on the node of a singleton for longer than the lease, and isolates the node while
 * the container uses the extended lease. Without faults, the task must survive such a restart.
 */
class RestartLeaseSimulationTest implements FeatureSimulation {
  private static final int ROUNDS = 3;
  private static final long ROUND_DURATION = 150_000;
  private static final long MAX_ISOLATION = 100_000;

  @Test
  void singletonSurvivesSlowRestartAndNeverRunsTwice() {
    checkOutcomes("isolated");
  }

  @Override
  public Set<String> run(SimWorld world) {
    world.startWithoutOperators();
    ServiceSpec spec = Samples.spec("leader", 1);
    IsolationPolicy policy = new IsolationPolicy(null, IsolationPolicy.DEFAULT_LEASE);
    world.submit(
        new ServiceOperations(world, world.generator())
            .create(spec.withTask(spec.task().withIsolation(policy))));
    world.runFor(20_000);
    Set<String> outcomes = new HashSet<>();
    for (int round = 0; round < ROUNDS; round++) {
      restart(
          world,
          host -> {
            outcomes.add("isolated");
            Partition.isolate(world, host, MAX_ISOLATION);
          });
    }
    world.stopFaults();
    world.runFor(ROUND_DURATION);

    Optional<Id> before = running(world).map(Task::id);
    restart(world, _ -> {});
    assertThat(running(world).map(Task::id)).as("the task after a restart").isEqualTo(before);
    return outcomes;
  }

  private static Optional<Task> running(SimWorld world) {
    return world
        .consensus()
        .state()
        .tasks()
        .filter(task -> task.shouldRun() && task.state() == TaskState.RUNNING)
        .findFirst();
  }

  private static void restart(SimWorld world, Consumer<SimHost> afterExit) {
    running(world)
        .map(Task::node)
        .flatMap(world::hostOf)
        .ifPresent(host ->
            host.depart(
                Kind.RESTART,
                _ -> {
                  world.managerAt(host.name()).ifPresent(SimManager::kill);
                  host.stopAgent();
                  long duration = world.random().between(16_000, 45_000);
                  world.eventQueue().schedule(duration, () -> world.boot(host));
                  afterExit.accept(host);
                }));
    world.runFor(ROUND_DURATION);
  }
}

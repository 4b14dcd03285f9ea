package dev.skep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.service.OneOffAdmission;
import dev.skep.admission.service.ServiceAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.value.TaskState;
import dev.skep.simulation.Invariant.Commit;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Runs one-off tasks while their services are scaled, clients disappear, and faults are injected.
 */
class OneOffSimulationTest implements FeatureSimulation {
  private static final long FAULT_PHASE_DURATION = 300_000;
  private static final long SETTLE_TIME = 240_000;

  private static final List<ServiceSpec> SERVICES =
      List.of(
          Samples.spec("web", 1),
          SpecModifier.volume("data").apply(Samples.spec("db", 1)),
          SpecModifier.applyAll(
              Samples.spec("leader", 0),
              spec ->
                  spec.withTask(
                      spec.task()
                          .withIsolation(
                              new IsolationPolicy(null, IsolationPolicy.DEFAULT_LEASE)))));

  @Test
  void taskRunsAtMostOnceAndIsRemovedDespiteFaults() {
    checkOutcomes("ran web", "ran db", "ran leader", "expired");
  }

  @Override
  public Set<String> run(SimWorld world) {
    Scenario scenario = new Scenario(world);
    world.invariants().add(scenario);
    world.startWithoutOperators();
    scenario.act();
    world.runFor(FAULT_PHASE_DURATION);
    world.stopFaults();
    world.runFor(SETTLE_TIME);
    assertThat(world.consensus().state().services())
        .as("one-off tasks are removed")
        .noneMatch(Service::isOneOff);
    return scenario.outcomes;
  }

  private static final class Scenario implements Invariant {
    private final SimWorld world;
    private final Set<String> outcomes = new HashSet<>();

    /** The only task that the client of each job has asked to start. */
    private final Map<Id, Id> requested = new HashMap<>();

    Scenario(SimWorld world) {
      this.world = world;
    }

    void act() {
      if (world.isFaultFree()) {
        return;
      }
      ServiceSpec spec = world.random().pick(SERVICES);
      if (world.consensus().state().serviceByName(spec.name()).isEmpty()) {
        world.submit(new ServiceOperations(world, world.generator()).create(spec));
      } else if (world.random().withProbability(0.4)) {
        world.submit(ServiceOperations.scale(spec.name(), 0));
      } else {
        world.submit(
            "run " + spec.name(),
            (s, r) -> OneOffAdmission.create(s, r, spec.name(), container -> container));
      }
      world.eventQueue().schedule(world.random().between(100, 10_000), this::act);
    }

    /** Performs the next step of a client, unless it has been killed. */
    private void poll(Id job, String service) {
      ClusterState state = world.consensus().state();
      if (world.isFaultFree()
          || state.service(job).isEmpty()
          || world.random().withProbability(0.05)) {
        return;
      }
      List<Task> tasks = state.tasksOfService(job).toList();
      Optional<Task> ready =
          tasks.stream()
              .filter(task -> task.state() == TaskState.READY && task.shouldRun())
              .findFirst();
      if (ready.isPresent() && requested.putIfAbsent(job, ready.get().id()) == null) {
        world.submit(
            "start " + job, (s, r) -> OneOffAdmission.start(s, r, ready.get().id().toString()));
        world
            .eventQueue()
            .schedule(
                world.random().between(0, 500),
                () -> world.submit(ServiceOperations.scale(service, 1)));
      } else if (!tasks.isEmpty() && tasks.stream().noneMatch(Task::shouldRun)) {
        world.submit("remove " + job, (s, r) -> ServiceAdmission.remove(s, r, job.toString()));
      } else {
        world.submit("renew " + job, (s, r) -> OneOffAdmission.renew(s, r, job.toString()));
      }
      world.eventQueue().schedule(world.random().between(100, 5_000), () -> poll(job, service));
    }

    @Override
    public void check(Commit commit) {
      for (Change change : commit.committed().changes()) {
        switch (change) {
          case Change.Created(Service job) when job.isOneOff() ->
              world.eventQueue().schedule(100, () -> poll(job.id(), serviceOf(job)));
          case Change.Updated(Service before, Service job)
              when job.isOneOff()
                  && job.isRemoving()
                  && !before.isRemoving()
                  && commit.planned().isPresent() ->
              outcomes.add("expired");
          case Change.Updated(Task _, Task task)
              when task.state() == TaskState.RUNNING || task.state() == TaskState.COMPLETE ->
              commit
                  .after()
                  .service(task.service())
                  .filter(Service::isOneOff)
                  .ifPresent(job -> checkStart(job, task));
          default -> {}
        }
      }
    }

    private void checkStart(Service job, Task task) {
      if (!task.id().equals(requested.get(job.id()))) {
        throw new InvariantViolation(
            "only its client starts a one-off task", TraceFormatter.describe(task));
      }
      outcomes.add("ran " + serviceOf(job));
    }

    private static String serviceOf(Service job) {
      return job.meta().name().split("-", 2)[0];
    }
  }
}

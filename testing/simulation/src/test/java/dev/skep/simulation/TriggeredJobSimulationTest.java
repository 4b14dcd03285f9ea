package dev.skep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.service.JobAdmission;
import dev.skep.admission.service.ServiceAdmission;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.JobSpec;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Runs scheduled jobs while users change, start and suspend them, and while faults are injected.
 */
class TriggeredJobSimulationTest implements FeatureSimulation {
  private static final long FAULT_PHASE_DURATION = 400_000;

  /** Time in milliseconds for the cluster to recover, and for queued runs to finish. */
  private static final long SETTLE_TIME = 240_000;

  private static final JobSpec EVERY_MINUTE =
      JobSpec.DEFAULTS.withCron("* * * * *").withTimeout(Duration.ofSeconds(40)).withHistory(2);

  private static final List<ServiceSpec> JOBS =
      List.of(
          TriggeredJobTest.spec("forbid", EVERY_MINUTE, 2),
          TriggeredJobTest.spec(
              "queue", EVERY_MINUTE.withConcurrency(JobSpec.Concurrency.QUEUE), 0),
          TriggeredJobTest.spec(
              "skip",
              EVERY_MINUTE
                  .withMissedFires(JobSpec.MissedFires.SKIP)
                  .withTimeout(Duration.ofSeconds(6)),
              1));

  @Test
  void eachDueTimeStartsOneRunDespiteFaults() {
    checkOutcomes("queued", "succeeded", "failed", "timed-out");
  }

  @Override
  public Set<String> run(SimWorld world) {
    Scenario scenario = new Scenario(world);
    scenario.run();
    return scenario.invariant.observed();
  }

  private static final class Scenario {
    private final SimWorld world;
    private final TriggeredJobInvariant invariant = new TriggeredJobInvariant();

    Scenario(SimWorld world) {
      this.world = world;
      world.invariants().add(invariant);
    }

    void run() {
      world.startWithoutOperators();
      act();
      world.runFor(FAULT_PHASE_DURATION);
      world.stopFaults();
      world.runFor(SETTLE_TIME);
      for (ServiceSpec job : JOBS) {
        deploy(job);
        world.runFor(5_000);
        setSuspended(job.name(), false);
      }
      world.runFor(60_000);

      Instant from = state().time().truncatedTo(ChronoUnit.MINUTES).plusSeconds(120);
      world.runFor(SETTLE_TIME);
      for (ServiceSpec job : JOBS) {
        for (Instant due : List.of(from, from.plusSeconds(60))) {
          assertThat(invariant.queuedAt(job.name(), due))
              .as("job %s runs on time without faults", job.name())
              .isBetween(due, due.plusSeconds(5));
        }
        setSuspended(job.name(), true);
      }

      world.runFor(SETTLE_TIME / 2);
      long commits = world.commits();
      world.runFor(SETTLE_TIME / 2);
      assertThat(world.commits()).as("commits while all jobs are suspended").isEqualTo(commits);
      assertThat(state().tasks()).noneMatch(Task::shouldRun);
    }

    private void act() {
      if (world.isFaultFree()) {
        return;
      }
      SimRandom random = world.random();
      ServiceSpec job = random.pick(JOBS);
      switch (state().serviceByName(job.name()).isEmpty() ? 0 : random.below(4)) {
        case 0 -> {
          ContainerSpec container =
              job.task().container().withImage(SpecGenerator.image(random.below(3)));
          deploy(job.withTask(job.task().withContainer(container)));
        }
        case 1 -> setSuspended(job.name(), random.withProbability(0.3));
        default ->
            world.submit(
                Operation.of(
                    "run " + job.name(),
                    (state, request) -> JobAdmission.run(state, request, job.name()),
                    _ -> {}));
      }
      world.eventQueue().schedule(random.between(100, 20_000), this::act);
    }

    private void deploy(ServiceSpec job) {
      world.submit(
          Operation.of(
              "deploy " + job.name(),
              (state, request) ->
                  state.serviceByName(job.name()).isEmpty()
                      ? ServiceAdmission.create(state, request, job)
                      : ServiceAdmission.update(state, request, job.name(), _ -> job),
              expected ->
                  expected.put(
                      OperationInvariant.service(job.name()), OperationInvariant.of(job))));
    }

    private void setSuspended(String job, boolean suspended) {
      world.submit(
          Operation.of(
              (suspended ? "suspend " : "resume ") + job,
              (state, request) -> JobAdmission.setSuspended(state, request, job, suspended),
              _ -> {}));
    }

    private ClusterState state() {
      return world.consensus().state();
    }
  }
}

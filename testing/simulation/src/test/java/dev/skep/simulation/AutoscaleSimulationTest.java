package dev.skep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.service.AutoscaleAdmission;
import dev.skep.admission.service.ServiceAdmission;
import dev.skep.admission.service.ServiceEdit;
import dev.skep.api.Id;
import dev.skep.api.model.Autoscale;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.UpdatePolicy;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Samples;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.autoscale.AutoscaleDecision;
import dev.skep.controllers.autoscale.AutoscalePlanner;
import dev.skep.controllers.autoscale.ObservedLoad;
import dev.skep.controllers.autoscale.ObservedLoad.TaskLoad;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Autoscales a service while its load and its spec change, and while faults are injected. */
class AutoscaleSimulationTest implements FeatureSimulation {
  private static final long FAULT_PHASE_DURATION = 420_000;
  private static final long SETTLE_TIME = 300_000;
  private static final long STEADY_STATE_DURATION = 90_000;

  private static final String WEB = "web";

  /** The CPU limit of a task, in cores. The target is 50%. */
  private static final double CORES = 0.1;

  private static final Autoscale SETTINGS =
      new Autoscale(2, 7, 50, 0, 0, Duration.ZERO, Duration.ofSeconds(45));

  @Test
  void replicasFollowTheLoadWithinBoundsAndDoNotOscillate() {
    checkOutcomes("up", "down");
  }

  @Override
  public Set<String> run(SimWorld world) {
    Set<String> observed = new TreeSet<>();
    new Scenario(world, observed).run();
    return observed;
  }

  /** Checks the bounds, and that the autoscaler changes nothing but the number of replicas. */
  private record BoundsInvariant(Set<String> observed) implements Invariant {
    @Override
    public void check(Commit commit) {
      for (Change change : commit.committed().changes()) {
        if (change instanceof Change.Updated(Service before, Service after)
            && !before.revision().equals(after.revision())) {
          long from = replicas(commit.before());
          long to = replicas(commit.after());
          boolean keepsUpdate =
              before.rollout() == after.rollout()
                  && before.changes().equals(after.changes())
                  && Objects.equals(before.previousRevision(), after.previousRevision());
          if (to < SETTINGS.min() || to > SETTINGS.max()) {
            throw new InvariantViolation("replicas stay within the bounds", after.toString());
          } else if (from != to && !keepsUpdate) {
            throw new InvariantViolation("autoscaling does not affect updates", after.toString());
          } else if (from != to) {
            observed.add(to > from ? "up" : "down");
          }
        }
      }
    }
  }

  private static long replicas(ClusterState state) {
    Service service = state.serviceByName(WEB).orElseThrow();
    return state.spec(service.id()).orElseThrow().replicas().orElseThrow();
  }

  private static final class Scenario {
    private final SimWorld world;

    /** The fractional number of replicas that the load requires. */
    private double demand = 1;

    /** The time of the current leader's first round. */
    private Instant firstRound = Instant.EPOCH;

    private @Nullable AutoscaleDecision previous;
    private long term;
    private int slotWithoutMetrics;

    Scenario(SimWorld world, Set<String> observed) {
      this.world = world;
      world.invariants().add(new BoundsInvariant(observed));
    }

    void run() {
      world.startWithoutOperators();
      ServiceSpec spec = spec();
      submit(
          "anna",
          Operation.of(
              "create the service",
              (state, request) -> ServiceAdmission.create(state, request, spec),
              expected -> expect(expected, spec)));
      round();
      act();
      world.runFor(FAULT_PHASE_DURATION);
      world.stopFaults();
      world.runFor(SETTLE_TIME);
      long replicas = replicas(world.consensus().state());
      if (replicas != ideal()) {
        assertThat(demand / (double) replicas).as("load relative to target").isBetween(0.9, 1.1);
      }
      long commits = world.commits();
      world.runFor(STEADY_STATE_DURATION);
      assertThat(world.commits()).as("commits under steady load").isEqualTo(commits);
    }

    private static ServiceSpec spec() {
      ServiceSpec spec = Samples.spec(WEB, 2);
      var limits = new TaskSpec.Amount((long) (CORES * 1e9), 0, 0, Map.of());
      var startFirst =
          new UpdatePolicy(
              2,
              Duration.ZERO,
              UpdatePolicy.FailureAction.CONTINUE,
              Duration.ofSeconds(5),
              0,
              UpdatePolicy.Order.START_FIRST);
      return spec.withTask(
              spec.task()
                  .withContainer(ContainerSpec.of(SpecGenerator.image(0)).build())
                  .withResources(new TaskSpec.Resources(limits, TaskSpec.Amount.zero())))
          .withUpdate(startFirst)
          .withAutoscale(SETTINGS);
    }

    private long ideal() {
      return Math.clamp((long) Math.ceil(demand), SETTINGS.min(), SETTINGS.max());
    }

    /** Changes the load or starts a rolling update, and selects the reports that are lost. */
    private void act() {
      if (world.isFaultFree()) {
        return;
      }
      slotWithoutMetrics = world.random().below(6);
      if (world.random().withProbability(0.7)) {
        demand = world.random().below(10) + 0.3;
      } else {
        ServiceEdit force =
            spec -> spec.withTask(spec.task().withForceUpdate(spec.task().forceUpdate() + 1));
        submit(
            "anna",
            Operation.stateDependent(
                "force an update",
                (state, request) -> ServiceAdmission.update(state, request, WEB, force),
                (state, expected) ->
                    expect(expected, force.applyTo(state.activeSpecs().findAny().orElseThrow()))));
      }
      world.eventQueue().schedule(world.random().between(30_000, 150_000), this::act);
    }

    private void round() {
      world.eventQueue().schedule(AutoscalePlanner.INTERVAL.toMillis(), this::round);
      if (term != world.consensus().term()) {
        term = world.consensus().term();
        previous = null;
      }
      ClusterState state = world.consensus().state();
      if (world.consensus().canCommit()) {
        state.serviceByName(WEB).ifPresent(service -> decide(state, service));
      }
    }

    private void decide(ClusterState state, Service service) {
      Instant now = world.consensus().time();
      if (previous == null) {
        firstRound = now;
      }
      List<Task> serving = AutoscalePlanner.servingTasks(state, service.id());
      ObservedLoad load = measure(state, now);
      AutoscaleDecision decision =
          AutoscalePlanner.plan(
              state.spec(service.id()).orElseThrow(), serving, load, false, previous, now);
      previous = decision;
      long desired = decision.desired();
      if (desired == decision.current()) {
        return;
      }
      assertThat(desired)
          .as("decisions stay within the bounds")
          .isBetween((long) SETTINGS.min(), (long) SETTINGS.max());
      Instant windowStart = now.minus(SETTINGS.scaleDownWindow());
      if (desired > decision.current()) {
        assertThat(desired).as("scaling up never overshoots").isLessThanOrEqualTo(ideal());
      } else {
        assertThat(desired).as("scaling down never overshoots").isGreaterThanOrEqualTo(ideal());
        assertThat(serving)
            .as("missing metrics never scale down")
            .allMatch(task -> load.tasks().containsKey(task.id()));
        assertThat(firstRound)
            .as("a leader observes a full window before it scales down")
            .isBeforeOrEqualTo(windowStart);
      }
      submit(
          Autoscale.ACTOR,
          Operation.of(
              "autoscale to " + desired,
              (latest, request) -> AutoscaleAdmission.scale(latest, request, service, desired, ""),
              expected -> ServiceOperations.scale(WEB, desired).effect().accept(state, expected)));
    }

    /** Spreads the load over the slots. New tasks are busy starting, and some reports are lost. */
    private ObservedLoad measure(ClusterState state, Instant now) {
      List<Task> running =
          state
              .tasks()
              .filter(task -> task.state() == TaskState.RUNNING && task.desired() == task.state())
              .sorted(Comparator.comparing(Task::id))
              .toList();
      double slots = (double) running.stream().map(Task::slot).distinct().count();
      Map<Id, TaskLoad> usage = new HashMap<>();
      for (Task task : running) {
        Instant since = Objects.requireNonNull(task.status().runningSince());
        double cpu = now.isBefore(since.plusSeconds(20)) ? 1 : demand * CORES / 2 / slots;
        if (world.isFaultFree() || task.slot() != slotWithoutMetrics) {
          usage.put(task.id(), new TaskLoad(cpu, 0));
        }
      }
      return new ObservedLoad(usage, Map.of());
    }

    private static void expect(Map<String, String> expected, ServiceSpec spec) {
      expected.put(OperationInvariant.service(WEB), OperationInvariant.of(spec));
    }

    private void submit(String actor, Operation operation) {
      new Submission(world, actor, operation, _ -> {}).admit();
    }
  }
}

package dev.skep.bench;

import dev.skep.api.Id;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction;
import dev.skep.api.state.TransactionOutcome;
import dev.skep.controllers.Plan;
import dev.skep.controllers.task.SchedulerController;
import dev.skep.testbed.measurement.MeasurementLog;
import java.time.Duration;
import java.util.List;
import java.util.function.IntFunction;

/**
 * Measures scheduler placements per second for 1,000 nodes and 100 services. Like the driver, it
 * alternates between planning and applying until no task is pending. The two phases are timed
 * separately: planning is the scheduler's cost, and applying is the cost that every manager pays
 * for each assignment. It also compares the cost of placement rules with that of constraints.
 */
public final class SchedulingBenchmark {
  private static final int NODES = 1_000;
  private static final int SERVICES = 100;
  private static final int[] TASKS = {10_000, 100_000};

  /**
   * Total number of tasks to place across warm-up and timed runs, regardless of the number per run.
   */
  private static final int TOTAL_PLACEMENTS = 300_000;

  private static final TaskSpec.Placement CONSTRAINED =
      new TaskSpec.Placement(
          List.of("node.labels.disk == ssd"), List.of("node.labels.zone"), 0, List.of());

  private static final Id ROOT = new Id(0, 0);

  private SchedulingBenchmark() {}

  public static void main(String[] arguments) {
    for (int tasks : TASKS) {
      measure(tasks, SERVICES, "", _ -> TaskSpec.Placement.unconstrained());
      long constrained = measure(tasks, SERVICES, " with constraints", _ -> CONSTRAINED);
      if (tasks == TASKS[0]) {
        compareRules(constrained);
      }
    }
  }

  /** Measures 1,000 services with rules, which should take at most twice the baseline to plan. */
  private static void compareRules(long baseline) {
    long own =
        measure(
            TASKS[0],
            NODES,
            " of 1000 services apart from themselves",
            SchedulingBenchmark::apartFrom);
    long pairs =
        measure(
            TASKS[0], NODES, " of 1000 services apart in pairs", service -> apartFrom(service ^ 1));
    double ratio = Math.max(own, pairs) / (double) baseline;
    System.out.printf(
        "a preference and a rule take %.2f times as long as constraints (target: 2)%n", ratio);
  }

  private static TaskSpec.Placement apartFrom(int service) {
    return TaskSpec.Placement.unconstrained()
        .withPrefer(List.of(new TaskSpec.Preference("node.labels.disk == ssd", 50)))
        .withAntiAffinity(
            List.of(new TaskSpec.Affinity(SyntheticCluster.serviceName(service), "", 0)));
  }

  /** Returns the median CPU time for planning, in nanoseconds. */
  private static long measure(
      int tasks, int services, String workload, IntFunction<TaskSpec.Placement> placement) {
    ClusterState waiting = waiting(tasks, services, placement);
    int runs = Math.max(5, TOTAL_PLACEMENTS / tasks / 2);
    long[] planning = new long[runs];
    long[] planningCpu = new long[runs];
    long[] applying = new long[runs];
    for (int warmUp = 0; warmUp < runs; warmUp++) {
      place(waiting);
    }
    for (int run = 0; run < runs; run++) {
      RunTimings times = place(waiting);
      planning[run] = times.planning;
      planningCpu[run] = times.planningCpu;
      applying[run] = times.applying;
    }
    long planned = MedianTimer.median(planning);
    String name =
        "scheduling: %d tasks%s, %s options"
            .formatted(tasks, workload, System.getProperty("skep.options", "default"));
    MeasurementLog.recordTime(name + ", planning", (double) MedianTimer.median(planningCpu));
    MeasurementLog.recordTime(name + ", applying", (double) MedianTimer.median(applying));
    System.out.printf(
        "%d tasks%s on %d nodes: planning %s (%.0f placements/s; %s CPU time), applying %s%n",
        tasks,
        workload,
        NODES,
        MedianTimer.formatMillis(Duration.ofNanos(planned)),
        tasks / (planned / 1e9),
        MedianTimer.formatMillis(Duration.ofNanos(MedianTimer.median(planningCpu))),
        MedianTimer.formatMillis(Duration.ofNanos(MedianTimer.median(applying))));
    return MedianTimer.median(planningCpu);
  }

  /** The durations of one run, in nanoseconds. */
  private static final class RunTimings {
    long planning;
    long planningCpu;
    long applying;
  }

  private static RunTimings place(ClusterState state) {
    SchedulerController scheduling = new SchedulerController();
    RunTimings times = new RunTimings();
    ClusterState next = state;
    while (next.unassignedTasks().findAny().isPresent()) {
      long cpuStart = MedianTimer.threadCpuNanos();
      long begin = System.nanoTime();
      Plan plan = scheduling.plan(next, SyntheticCluster.NOW);
      long planned = System.nanoTime();
      times.planningCpu += MedianTimer.threadCpuNanos() - cpuStart;
      require(!plan.mutations().isEmpty(), "the scheduler made no progress");
      next = commit(next, plan.mutations(), "p" + next.revision());
      times.planning += planned - begin;
      times.applying += System.nanoTime() - planned;
    }
    return times;
  }

  private static ClusterState commit(ClusterState state, List<Mutation> mutations, String id) {
    Transaction transaction = Transaction.of(Id.derive(ROOT, id), mutations);
    var applied = state.apply(new LogEntry(transaction, SyntheticCluster.NOW));
    require(
        applied.outcome() instanceof TransactionOutcome.Accepted,
        "transaction was rejected: " + applied.outcome());
    return applied.state();
  }

  private static ClusterState waiting(
      int tasks, int services, IntFunction<TaskSpec.Placement> placement) {
    SyntheticCluster population = new SyntheticCluster();
    population.nodes(NODES);
    population.finalizeUpgrade();
    for (int service = 0; service < services; service++) {
      population.service(service, tasks / services, placement.apply(service));
    }
    return population.state();
  }

  private static void require(boolean condition, String message) {
    if (!condition) {
      throw new IllegalStateException(message);
    }
  }
}

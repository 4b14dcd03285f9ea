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

/**
 * Measures scheduler placements per second for 1,000 nodes and 100 services. Like the driver, it
 * alternates between planning and applying until no task is pending. The two phases are timed
 * separately: planning is the scheduler's cost, and applying is the cost that every manager pays
 * for each assignment.
 */
public final class SchedulingBenchmark {
  private static final int NODES = 1_000;
  private static final int SERVICES = 100;
  private static final int[] TASKS = {10_000, 100_000};

  /**
   * Total number of tasks to place across warm-up and timed runs, regardless of the number per run.
   */
  private static final int TOTAL_PLACEMENTS = 300_000;

  private static final Id ROOT = new Id(0, 0);

  private SchedulingBenchmark() {}

  public static void main(String[] arguments) {
    for (int tasks : TASKS) {
      for (boolean constrained : new boolean[] {false, true}) {
        measure(tasks, constrained);
      }
    }
  }

  private static void measure(int tasks, boolean constrained) {
    ClusterState waiting = waiting(tasks, constrained);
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
            .formatted(
                tasks,
                constrained ? " with constraints" : "",
                System.getProperty("skep.options", "default"));
    MeasurementLog.recordTime(name + ", planning", (double) MedianTimer.median(planningCpu));
    MeasurementLog.recordTime(name + ", applying", (double) MedianTimer.median(applying));
    System.out.printf(
        "%d tasks on %d nodes%s: planning %s (%.0f placements/s; %s CPU time), applying %s%n",
        tasks,
        NODES,
        constrained ? ", label constraint and spread preference" : "",
        MedianTimer.formatMillis(Duration.ofNanos(planned)),
        tasks / (planned / 1e9),
        MedianTimer.formatMillis(Duration.ofNanos(MedianTimer.median(planningCpu))),
        MedianTimer.formatMillis(Duration.ofNanos(MedianTimer.median(applying))));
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

  private static ClusterState waiting(int tasks, boolean constrained) {
    TaskSpec.Placement placement =
        constrained
            ? new TaskSpec.Placement(
                List.of("node.labels.disk == ssd"), List.of("node.labels.zone"), 0, List.of())
            : TaskSpec.Placement.unconstrained();
    SyntheticCluster population = new SyntheticCluster();
    population.nodes(NODES);
    for (int service = 0; service < SERVICES; service++) {
      population.service(service, tasks / SERVICES, placement);
    }
    return population.state();
  }

  private static void require(boolean condition, String message) {
    if (!condition) {
      throw new IllegalStateException(message);
    }
  }
}

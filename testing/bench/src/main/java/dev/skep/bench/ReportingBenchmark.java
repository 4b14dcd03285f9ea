package dev.skep.bench;

import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction;
import dev.skep.testbed.measurement.MeasurementLog;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Measures the controllers' cost of handling status reports when many services start concurrently.
 * As in a large cluster, consecutive reports belong to different services. The cost of a report
 * must not depend on the number of tasks in its service.
 */
public final class ReportingBenchmark {
  private static final int SERVICES = 100;
  private static final int NODES = 500;
  private static final int[] REPLICAS = {10, 100, 1_000};

  /** Number of status reports per transaction. */
  private static final int REPORTS_PER_TRANSACTION = 1_000;

  /** Maximum number of status reports to measure, which limits the benchmark's run time. */
  private static final int MAX_REPORTS = 20_000;

  private ReportingBenchmark() {}

  public static void main(String[] arguments) {
    measure(REPLICAS[1]);
    for (int replicas : REPLICAS) {
      double micros = measure(replicas);
      MeasurementLog.recordTime(
          "status reports: one report, " + replicas + " replicas per service", micros * 1e3);
      System.out.printf(
          "%d services with %d tasks each: %.1f us of CPU time per report%n",
          SERVICES, replicas, micros);
    }
  }

  private static double measure(int replicas) {
    SyntheticCluster population = new SyntheticCluster();
    population.nodes(NODES);
    for (int service = 0; service < SERVICES; service++) {
      population.service(service, replicas, TaskSpec.Placement.unconstrained());
    }
    InMemoryLeader leader = new InMemoryLeader(population.state());
    List<Task> tasks =
        leader.state().tasks().sorted(Comparator.comparing(Task::id)).limit(MAX_REPORTS).toList();
    long begin = MedianTimer.threadCpuNanos();
    for (int from = 0; from < tasks.size(); from += REPORTS_PER_TRANSACTION) {
      List<Mutation> reports = new ArrayList<>();
      for (Task task :
          tasks.subList(from, Math.min(tasks.size(), from + REPORTS_PER_TRANSACTION))) {
        reports.add(SyntheticCluster.runningReport(task));
      }
      leader.commit(Transaction.of(leader.request("reports", from).transaction(), reports));
    }
    return (MedianTimer.threadCpuNanos() - begin) / 1e3 / tasks.size();
  }
}

package dev.skep.bench;

import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction;
import dev.skep.testbed.figures.FigureLog;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The controllers' part when many services start at once: nodes report that their tasks run, each
 * report from another service, as large clusters do. What a report costs must not depend on how
 * many tasks its service has.
 */
public final class ReportingBenchmark {
  private static final int SERVICES = 100;
  private static final int NODES = 500;
  private static final int[] REPLICAS = {10, 100, 1_000};

  /** In a transaction of reports. */
  private static final int REPORTS = 1_000;

  /** Reports that are timed: more would only take longer. */
  private static final int MOST = 20_000;

  private ReportingBenchmark() {}

  public static void main(String[] arguments) {
    measure(REPLICAS[1]);
    for (int replicas : REPLICAS) {
      double micros = measure(replicas);
      FigureLog.time("reporting: a task of " + replicas, micros * 1e3);
      System.out.printf(
          "%d services of %d tasks: %.1f us of a processor for each report%n",
          SERVICES, replicas, micros);
    }
  }

  private static double measure(int replicas) {
    Population population = new Population();
    population.nodes(NODES);
    for (int service = 0; service < SERVICES; service++) {
      population.service(service, replicas, TaskSpec.Placement.anywhere());
    }
    Leader leader = new Leader(population.state());
    List<Task> tasks =
        leader.state().tasks().sorted(Comparator.comparing(Task::id)).limit(MOST).toList();
    long begin = Medians.threadTime();
    for (int from = 0; from < tasks.size(); from += REPORTS) {
      List<Mutation> reports = new ArrayList<>();
      for (Task task : tasks.subList(from, Math.min(tasks.size(), from + REPORTS))) {
        reports.add(Population.runs(task));
      }
      leader.commit(Transaction.of(leader.request("reports", from).transaction(), reports));
    }
    return (Medians.threadTime() - begin) / 1e3 / tasks.size();
  }
}

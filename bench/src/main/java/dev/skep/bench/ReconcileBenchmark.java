package dev.skep.bench;

import dev.skep.admission.Admission;
import dev.skep.admission.decision.Request;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.state.Transaction;
import dev.skep.testbed.figures.FigureLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * One service of many is scaled up by one: from the commit of that request until the real driver
 * with all controllers has nothing left to do, its own commits to a store in memory included. The
 * time must not depend on how many services there are.
 */
public final class ReconcileBenchmark {
  private static final int[] SERVICES = {100, 1_000, 10_000, 100_000};
  private static final int NODES = 1_000;

  /** Services that are changed in all, each once. */
  private static final int CHANGED = 1_000;

  private static final int WARM_UPS = 10;

  private ReconcileBenchmark() {}

  public static void main(String[] arguments) {
    // The compiler's work is not what is measured.
    for (int i = 0; i < WARM_UPS; i++) {
      new Cluster(SERVICES[0]).measure(new ArrayList<>(), new ArrayList<>());
    }
    for (int services : SERVICES) {
      List<Long> nanos = new ArrayList<>();
      List<Long> computing = new ArrayList<>();
      // Fewer rounds where there are many services to change, and much to build.
      for (int round = 0; round < Math.max(1, CHANGED / Math.min(services, CHANGED)); round++) {
        new Cluster(services).measure(nanos, computing);
      }
      long[] times = sorted(nanos);
      long[] own = sorted(computing);
      FigureLog.time("reconciling: one of " + services + " services", own[own.length / 2]);
      System.out.printf(
          "%d services: %s, the slowest tenth %s; of the processor %s, the slowest tenth %s%n",
          services, at(times, 5), at(times, 9), at(own, 5), at(own, 9));
    }
  }

  private static long[] sorted(List<Long> nanos) {
    return nanos.stream().mapToLong(Long::longValue).sorted().toArray();
  }

  private static String at(long[] sorted, int tenths) {
    return Medians.millis(Duration.ofNanos(sorted[sorted.length * tenths / 10]));
  }

  /** Every service has its one task running. */
  private static final class Cluster {
    private final int services;
    private final Leader leader;

    Cluster(int services) {
      this.services = services;
      Population population = new Population();
      population.nodes(NODES);
      for (int service = 0; service < services; service++) {
        population.service(service, 1, TaskSpec.Placement.anywhere());
        population.running(service, 1, NODES);
      }
      leader = new Leader(population.state());
    }

    void measure(List<Long> nanos, List<Long> computing) {
      int changes = Math.min(services, CHANGED);
      for (int change = 0; change < changes; change++) {
        // Spread over all services.
        String service = Population.serviceName((int) ((long) change * services / changes));
        Request request = leader.request("scale", change);
        Transaction scale =
            Admission.scale(leader.state(), request, service, 2).orThrow().transaction();
        long begin = System.nanoTime();
        long computed = Medians.threadTime();
        leader.commit(scale);
        computing.add(Medians.threadTime() - computed);
        nanos.add(System.nanoTime() - begin);
      }
      long tasks = leader.state().tasks().filter(task -> task.node() != null).count();
      if (tasks != services + changes) {
        throw new IllegalStateException(tasks + " tasks have a node");
      }
    }
  }
}

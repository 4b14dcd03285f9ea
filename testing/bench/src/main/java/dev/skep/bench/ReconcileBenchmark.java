package dev.skep.bench;

import dev.skep.admission.decision.Request;
import dev.skep.admission.service.ServiceAdmission;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.state.Transaction;
import dev.skep.testbed.measurement.MeasurementLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Measures the time to scale one of many services up by one replica. It runs from the commit of the
 * request until the real driver with all controllers is idle, and includes their commits to an
 * in-memory store. The time must not depend on the number of services.
 */
public final class ReconcileBenchmark {
  private static final int[] SERVICES = {100, 1_000, 10_000, 100_000};
  private static final int NODES = 1_000;

  /** Total number of services to scale. Each service is scaled once. */
  private static final int SCALED_SERVICES = 1_000;

  private static final int WARM_UPS = 10;

  private ReconcileBenchmark() {}

  public static void main(String[] arguments) {
    // Warm up first, so that JIT compilation is not measured.
    for (int i = 0; i < WARM_UPS; i++) {
      new Cluster(SERVICES[0]).measure(new ArrayList<>(), new ArrayList<>());
    }
    for (int services : SERVICES) {
      List<Long> nanos = new ArrayList<>();
      List<Long> cpuNanos = new ArrayList<>();
      // Larger clusters need fewer rounds, because they have more services to scale and take longer
      // to build.
      for (int round = 0;
          round < Math.max(1, SCALED_SERVICES / Math.min(services, SCALED_SERVICES));
          round++) {
        new Cluster(services).measure(nanos, cpuNanos);
      }
      long[] times = sorted(nanos);
      long[] cpuTimes = sorted(cpuNanos);
      MeasurementLog.recordTime(
          "reconciliation: scale one of " + services + " services",
          (double) cpuTimes[cpuTimes.length / 2]);
      System.out.printf(
          "%d services: median %s, p90 %s; CPU time median %s, p90 %s%n",
          services, decile(times, 5), decile(times, 9), decile(cpuTimes, 5), decile(cpuTimes, 9));
    }
  }

  private static long[] sorted(List<Long> nanos) {
    return nanos.stream().mapToLong(Long::longValue).sorted().toArray();
  }

  private static String decile(long[] sorted, int tenths) {
    return MedianTimer.formatMillis(Duration.ofNanos(sorted[sorted.length * tenths / 10]));
  }

  /** A cluster in which every service has one running task. */
  private static final class Cluster {
    private final int services;
    private final InMemoryLeader leader;

    Cluster(int services) {
      this.services = services;
      SyntheticCluster population = new SyntheticCluster();
      population.nodes(NODES);
      for (int service = 0; service < services; service++) {
        population.service(service, 1, TaskSpec.Placement.unconstrained());
        population.markRunning(service, 1, NODES);
      }
      leader = new InMemoryLeader(population.state());
    }

    void measure(List<Long> nanos, List<Long> cpuNanos) {
      int changes = Math.min(services, SCALED_SERVICES);
      for (int change = 0; change < changes; change++) {
        // Spread the changes evenly across all services.
        String service = SyntheticCluster.serviceName((int) ((long) change * services / changes));
        Request request = leader.request("scale", change);
        Transaction scale =
            ServiceAdmission.scale(leader.state(), request, service, 2).transaction();
        long begin = System.nanoTime();
        long cpuStart = MedianTimer.threadCpuNanos();
        leader.commit(scale);
        cpuNanos.add(MedianTimer.threadCpuNanos() - cpuStart);
        nanos.add(System.nanoTime() - begin);
      }
      long tasks = leader.state().tasks().filter(task -> task.node() != null).count();
      if (tasks != services + changes) {
        throw new IllegalStateException(
            tasks + " tasks are assigned to nodes, which is not the expected number");
      }
    }
  }
}

package dev.skep.server.e2e;

import dev.skep.server.daemon.ProcessStats;
import dev.skep.testbed.Engines;
import dev.skep.testbed.measurement.MeasurementLog;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Measures the anonymous memory of a manager and two workers. In each round, a volume moves between
 * the workers, and a new image is pushed and runs on all nodes.
 */
public final class TransferMemoryBenchmark {
  /** Exceeds the interval at which the daemons return freed native memory to the kernel. */
  private static final Duration SETTLE_TIME = Duration.ofSeconds(11);

  private TransferMemoryBenchmark() {}

  /**
   * Prints and records the results.
   *
   * @param arguments the number of rounds, and the size of the volume and of the image in megabytes
   */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    Benchmarks.onCluster(
        Engines.NEWEST,
        1,
        1,
        cluster ->
            measure(cluster, Integer.parseInt(arguments[0]), Integer.parseInt(arguments[1])));
  }

  private static void measure(RealCluster cluster, int rounds, int megabytes)
      throws IOException, InterruptedException {
    VolumeMoveBenchmark.Writer writer =
        new VolumeMoveBenchmark(cluster).startAwayFromLeader(megabytes);
    ImagePushBenchmark images = new ImagePushBenchmark(cluster);
    List<Double> manager = new ArrayList<>();
    List<Double> workers = new ArrayList<>();
    sample(cluster, "at the start");
    for (int round = 1; round <= rounds; round++) {
      writer.measureMove();
      sample(cluster, "after the move");
      images.pushNewImage(megabytes);
      Thread.sleep(SETTLE_TIME);
      List<Double> sizes = sample(cluster, "after round " + round);
      manager.add(sizes.getFirst());
      workers.addAll(sizes.subList(1, sizes.size()));
    }
    report("manager", manager);
    report("worker", workers);
  }

  private static List<Double> sample(RealCluster cluster, String occasion) throws IOException {
    List<Double> sizes = new ArrayList<>();
    for (int node = 1; node <= Benchmarks.NODES; node++) {
      sizes.add(ProcessStats.anonymousMebibytes(cluster.daemon(cluster.host(node)).pid()));
    }
    System.out.printf(
        "anonymous MiB %s: manager %.1f, workers %.1f and %.1f%n",
        occasion, sizes.get(0), sizes.get(1), sizes.get(2));
    return sizes;
  }

  private static void report(String role, List<Double> sizes) {
    String name = "anonymous MiB of a %s after a move and a push".formatted(role);
    System.out.printf("%s: %.1f%n", name, Benchmarks.median(sizes));
    MeasurementLog.cost("transfer: " + name, Benchmarks.median(sizes));
  }
}

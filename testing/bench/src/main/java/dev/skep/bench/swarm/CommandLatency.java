package dev.skep.bench.swarm;

import dev.skep.testbed.measurement.MeasurementLog;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;

/**
 * Compares the end-to-end latency of {@code skep} commands with that of the equivalent {@code
 * docker} commands on Swarm. The two are run alternately.
 *
 * @param distribution the distribution that contains the skep command
 * @param image the service image, which both commands resolve against the registry
 */
record CommandLatency(Cluster swarm, Cluster skep, Path distribution, String image) {
  private static final int RUNS = 21;

  /** Prints one result line per command. */
  void print() {
    compare("node ls", _ -> "node ls");
    // Use zero replicas, because starting tasks would take CPU time from the next command.
    compare(
        "service create -d", run -> "service create -d --replicas 0 --name s" + run + " " + image);
    compare("service rm", run -> "service rm s" + run);
  }

  private void compare(String name, IntFunction<String> line) {
    List<Double> dockerMillis = new ArrayList<>();
    List<Double> skepMillis = new ArrayList<>();
    for (int run = 0; run < RUNS; run++) {
      String[] arguments = line.apply(run).split(" ");
      dockerMillis.add(millis(() -> swarm.docker(arguments)));
      skepMillis.add(millis(() -> Cluster.skep(distribution, skep.host(), arguments)));
    }
    double ratio = median(skepMillis) / median(dockerMillis);
    System.out.printf(
        "%-20s docker %4.0f ms, skep %4.0f ms, skep ÷ docker %.2f%n",
        name, median(dockerMillis), median(skepMillis), ratio);
    MeasurementLog.cost("commands: skep " + name + " / docker", ratio);
  }

  private static double millis(Runnable command) {
    long begin = System.nanoTime();
    command.run();
    return (System.nanoTime() - begin) / 1e6;
  }

  private static double median(List<Double> millis) {
    return millis.stream().sorted().toList().get(millis.size() / 2);
  }
}

package dev.skep.bench.swarm;

import dev.skep.testbed.figures.FigureLog;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;

/**
 * How long a user waits for {@code skep}, and for {@code docker} with the same words on a swarm:
 * whole processes, in turns.
 *
 * @param distribution has skep's command
 * @param image of services; both look it up at its registry
 */
record CommandTimes(Cluster swarm, Cluster skep, Path distribution, String image) {
  private static final int RUNS = 21;

  /** Prints a line for each command. */
  void print() {
    compare("node ls", _ -> "node ls");
    // Without tasks, whose start would take the processors from the next command.
    compare(
        "service create -d", run -> "service create -d --replicas 0 --name s" + run + " " + image);
    compare("service rm", run -> "service rm s" + run);
  }

  private void compare(String name, IntFunction<String> line) {
    List<Double> theirs = new ArrayList<>();
    List<Double> ours = new ArrayList<>();
    for (int run = 0; run < RUNS; run++) {
      String[] words = line.apply(run).split(" ");
      theirs.add(millis(() -> swarm.docker(words)));
      ours.add(millis(() -> Cluster.skep(distribution, skep.host(), words)));
    }
    double ratio = median(ours) / median(theirs);
    System.out.printf(
        "%-20s docker %4.0f ms, skep %4.0f ms, skep ÷ docker %.2f%n",
        name, median(theirs), median(ours), ratio);
    FigureLog.cost("commands: skep " + name + " / docker", ratio);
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

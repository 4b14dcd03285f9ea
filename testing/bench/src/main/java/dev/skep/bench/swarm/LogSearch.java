package dev.skep.bench.swarm;

import dev.skep.testbed.measurement.MeasurementLog;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.TestBedException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Compares {@code skep logs --grep} with {@code docker service logs | grep} on Swarm, for 200 MB of
 * output on three nodes. The two are run alternately.
 *
 * @param distribution the distribution that contains the skep command
 * @param image an image with a shell
 */
record LogSearch(Cluster swarm, Cluster skep, Path distribution, String image) {
  private static final int NODES = 3;
  private static final String SERVICE = "bench-logs";
  private static final String PATTERN = "connection refused";
  private static final Duration TIMEOUT = Duration.ofMinutes(15);

  /** Each task writes this many blocks of 6,667 lines of 100 bytes, and one match after each. */
  private static final int BLOCKS = 100;

  private static final String SCRIPT =
      "for i in $(seq %d); do yes '%s' | head -n 6667; echo \"$i %s\"; done; echo finished; exec sleep 86400"
          .formatted(BLOCKS, "GET /products/4711 200 12ms ".repeat(4).substring(0, 99), PATTERN);

  /** Runs each search the given number of times, and prints the medians. */
  void print(int rounds) {
    List.of(swarm, skep).forEach(this::writeLogs);
    List<Double> swarmSeconds = new ArrayList<>();
    List<Double> skepSeconds = new ArrayList<>();
    String pipeline =
        "docker --host unix://%s service logs %s | grep '%s'"
            .formatted(swarm.socket(), SERVICE, PATTERN);
    Command search =
        Command.of(distribution.resolve("bin/skep").toString(), "logs", "--grep", PATTERN, SERVICE)
            .withEnvironment(Map.of("SKEP_SOCKET", skep.socket().toString()));
    for (int round = 0; round < rounds; round++) {
      swarmSeconds.add(seconds(Command.of("sh", "-c", pipeline)));
      skepSeconds.add(seconds(search));
    }
    List.of(swarm, skep).forEach(cluster -> cluster.docker("service", "rm", SERVICE));
    double ratio = median(skepSeconds) / median(swarmSeconds);
    System.out.printf(
        "search 200 MB of logs: swarm %.1f s, skep %.1f s, skep ÷ swarm %.2f%n",
        median(swarmSeconds), median(skepSeconds), ratio);
    MeasurementLog.cost("logs: search 200 MB / swarm", ratio);
  }

  private void writeLogs(Cluster cluster) {
    cluster.docker(
        "service",
        "create",
        "--detach",
        "--name=" + SERVICE,
        "--mode=global",
        "--stop-signal=SIGKILL",
        "--log-driver=json-file",
        "--log-opt=max-size=1g",
        "--entrypoint=sh",
        image,
        "-c",
        SCRIPT);
    Cluster.await(
        "the logs of " + cluster.name(),
        () ->
            cluster
                    .host()
                    .docker(cluster.socket(), "service", "logs", "--raw", "--tail=1", SERVICE)
                    .stdout()
                    .lines()
                    .filter("finished"::equals)
                    .count()
                == NODES);
  }

  private static double seconds(Command command) {
    long begin = System.nanoTime();
    long matches = command.run(TIMEOUT).orThrow().stdout().lines().count();
    if (matches != NODES * BLOCKS) {
      throw new TestBedException(
          "%s found %d lines instead of %d"
              .formatted(command.arguments(), matches, NODES * BLOCKS));
    }
    return (System.nanoTime() - begin) / 1e9;
  }

  private static double median(List<Double> values) {
    return values.stream().sorted().toList().get(values.size() / 2);
  }
}

package dev.skep.server.e2e;

import dev.skep.testbed.Engines;
import dev.skep.testbed.Host;
import dev.skep.testbed.TestBed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** The common setup of the benchmarks that transfer data. They require root. */
final class Benchmarks {
  static final int NODES = 3;
  static final int MEGABYTE = 1_000_000;
  static final Duration TIMEOUT = Duration.ofMinutes(10);

  /** A benchmark that uses a cluster. */
  interface Body {
    void run(RealCluster cluster) throws IOException, InterruptedException;
  }

  private Benchmarks() {}

  /**
   * Runs a benchmark on a new cluster of {@link #NODES} nodes, of which the first is the leader.
   *
   * @param clients the number of additional hosts, which run no daemon
   */
  static void onCluster(Engines engines, int managers, int clients, Body body)
      throws IOException, InterruptedException {
    Path directory = Files.createTempDirectory("skep");
    try (RealCluster cluster =
        RealCluster.uninitialized(
            TestBed.builder(directory.resolve("b"))
                .hosts(NODES + clients)
                .engines(engines)
                .registry(true)
                .start())) {
      List<Host> hosts = cluster.bed().hosts();
      List<Host> workers = hosts.subList(managers, NODES);
      workers.forEach(host -> RealCluster.launchDaemon(host));
      cluster.form(hosts.subList(0, managers));
      cluster.setMissedHeartbeats(RealCluster.LENIENT_MISSED_HEARTBEATS);
      Host leader = hosts.getFirst();
      String token =
          RealCluster.skep(leader, "swarm", "join-token", "-q", "worker").orThrow().text();
      for (Host host : workers) {
        cluster.await("skepd on " + host, () -> RealCluster.isResponding(host));
        RealCluster.join(host, "swarm", "join", "--token", token, leader.address() + ":2377");
      }
      cluster.await(
          "all nodes to be ready", () -> RealCluster.countNodes(leader, "Ready") == NODES);
      hosts.parallelStream()
          .forEach(host -> host.docker("pull", cluster.image("skep/pause:1")).orThrow());
      body.run(cluster);
    } finally {
      Files.delete(directory);
    }
  }

  /** Flushes the file system, which all hosts share. */
  static void sync(Host host) {
    host.exec(List.of("sync", "--file-system", host.directory().toString()), TIMEOUT).orThrow();
  }

  static double median(List<Double> values) {
    List<Double> sorted = values.stream().sorted().toList();
    return (sorted.get((sorted.size() - 1) / 2) + sorted.get(sorted.size() / 2)) / 2;
  }
}

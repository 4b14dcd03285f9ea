package dev.skep.bench.swarm;

import dev.skep.testbed.Host;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.figures.FigureLog;
import dev.skep.testbed.process.BedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.DoubleSupplier;

/**
 * What skep's daemons take of their hosts.
 *
 * @param bed of three hosts whose managers they are
 * @param distribution from which they were started
 */
record Daemons(TestBed bed, Path distribution) {
  /** After work: reports arrive, and are committed. */
  private static final Duration SETTLING = Duration.ofSeconds(5);

  /** After a start: the JVM compiles, and does so with what runs once a second after a minute. */
  private static final Duration WARMING = Duration.ofSeconds(90);

  private static final Duration IDLE = Duration.ofSeconds(60);

  private static final String ENGINE = "dockerd";

  /** Work that may fail. */
  interface Work {
    void run() throws IOException;
  }

  /** Processor time of all three for some work and what follows of it, in milliseconds. */
  int processorMillis(Work work) throws IOException {
    int before = processorMillis();
    work.run();
    pass(SETTLING);
    return processorMillis() - before;
  }

  private int processorMillis() {
    return bed.hosts().stream()
        .mapToInt(host -> usage(host, Cluster.DAEMON).processorMillis())
        .sum();
  }

  /**
   * Prints what idle daemons take beside the engines, which have the same roles in their swarm. The
   * last host becomes a worker of both by that.
   */
  void idle(Cluster skep, Cluster swarm) {
    Host worker = bed.host(3);
    pass(IDLE);
    idle(List.of("leader", "manager"), List.of(bed.host(1), bed.host(2)));
    swarm.docker("node", "demote", worker.name());
    skep.docker("node", "demote", worker.name());
    // A daemon that finds a store would be a manager for a moment, and keep its classes.
    Cluster.await(
        "the worker to give up its store",
        () -> !Files.exists(worker.directory().resolve("skep/member/store")));
    pass(SETTLING);
    worker.process(Cluster.DAEMON).orElseThrow().kill();
    Cluster.startDaemon(worker, distribution);
    skep.awaitReady(bed.hosts().size());
    pass(WARMING);
    idle(List.of("worker"), List.of(worker));
  }

  private static void idle(List<String> roles, List<Host> hosts) {
    List<DoubleSupplier> daemons =
        hosts.stream().map(host -> share(usage(host, Cluster.DAEMON))).toList();
    List<DoubleSupplier> engines = hosts.stream().map(host -> share(usage(host, ENGINE))).toList();
    pass(IDLE);
    for (int i = 0; i < hosts.size(); i++) {
      double own = daemons.get(i).getAsDouble();
      int memory = usage(hosts.get(i), Cluster.DAEMON).residentMebibytes();
      System.out.printf(
          "idle %-8s skepd %.2f %% of a core, %d MiB; the swarm's engine %.2f %%, %d MiB%n",
          roles.get(i),
          100 * own,
          memory,
          100 * engines.get(i).getAsDouble(),
          usage(hosts.get(i), ENGINE).residentMebibytes());
      FigureLog.time("skepd: a second of an idle " + roles.get(i), own * 1e9);
      FigureLog.cost("skepd: MiB of an idle " + roles.get(i), memory);
    }
  }

  /** Tells later which share of a core a process has taken since this call. */
  private static DoubleSupplier share(Usage usage) {
    int before = usage.processorMillis();
    long begin = System.nanoTime();
    return () -> (usage.processorMillis() - before) * 1e6 / (System.nanoTime() - begin);
  }

  private static Usage usage(Host host, String process) {
    return new Usage(host.process(process).orElseThrow().pid());
  }

  private static void pass(Duration time) {
    try {
      Thread.sleep(time);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new BedException("interrupted", e);
    }
  }
}

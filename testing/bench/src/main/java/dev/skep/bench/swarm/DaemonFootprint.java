package dev.skep.bench.swarm;

import dev.skep.testbed.Host;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.measurement.MeasurementLog;
import dev.skep.testbed.process.TestBedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.DoubleSupplier;

/**
 * Measures the CPU and memory usage of skep's daemons.
 *
 * @param bed a test bed with three hosts that each run a manager
 * @param distribution the distribution from which the daemons were started
 */
record DaemonFootprint(TestBed bed, Path distribution) {
  /** Time to wait after an operation for status reports to arrive and be committed. */
  private static final Duration SETTLE_TIME = Duration.ofSeconds(5);

  /**
   * Time to wait after startup for the JIT compiler to warm up. Code that runs once per second is
   * compiled only after about a minute.
   */
  private static final Duration WARM_UP_TIME = Duration.ofSeconds(90);

  private static final Duration IDLE_TIME = Duration.ofSeconds(60);

  private static final String ENGINE = "dockerd";

  /** An operation that may throw an I/O exception. */
  interface IoOperation {
    void run() throws IOException;
  }

  /**
   * Returns the combined CPU time of the three daemons for an operation and its follow-up work, in
   * milliseconds.
   */
  int cpuMillis(IoOperation work) throws IOException {
    int before = cpuMillis();
    work.run();
    sleep(SETTLE_TIME);
    return cpuMillis() - before;
  }

  private int cpuMillis() {
    return bed.hosts().stream().mapToInt(host -> usage(host, Cluster.DAEMON).cpuMillis()).sum();
  }

  /**
   * Prints the CPU and memory usage of idle skep daemons and of the Docker Engines with the
   * corresponding Swarm roles. As a side effect, the last host is demoted to a worker in both
   * clusters.
   */
  void measureIdle(Cluster skep, Cluster swarm) {
    Host worker = bed.host(3);
    sleep(IDLE_TIME);
    measureIdle(List.of("leader", "manager"), List.of(bed.host(1), bed.host(2)));
    swarm.docker("node", "demote", worker.name());
    skep.docker("node", "demote", worker.name());
    // A daemon that finds a Raft store on startup would briefly act as a manager and keep the
    // manager classes loaded.
    Cluster.await(
        "the demoted worker to delete its store",
        () -> !Files.exists(worker.directory().resolve("skep/member/store")));
    sleep(SETTLE_TIME);
    worker.process(Cluster.DAEMON).orElseThrow().kill();
    Cluster.startDaemon(worker, distribution);
    skep.awaitReady(bed.hosts().size());
    sleep(WARM_UP_TIME);
    measureIdle(List.of("worker"), List.of(worker));
  }

  private static void measureIdle(List<String> roles, List<Host> hosts) {
    List<DoubleSupplier> daemons =
        hosts.stream().map(host -> trackCpuUsage(usage(host, Cluster.DAEMON))).toList();
    List<DoubleSupplier> engines =
        hosts.stream().map(host -> trackCpuUsage(usage(host, ENGINE))).toList();
    sleep(IDLE_TIME);
    for (int i = 0; i < hosts.size(); i++) {
      double cpuFraction = daemons.get(i).getAsDouble();
      int memory = usage(hosts.get(i), Cluster.DAEMON).residentMebibytes();
      System.out.printf(
          "idle %-8s skepd %.2f%% of a core, %d MiB; Swarm engine %.2f%%, %d MiB%n",
          roles.get(i),
          100 * cpuFraction,
          memory,
          100 * engines.get(i).getAsDouble(),
          usage(hosts.get(i), ENGINE).residentMebibytes());
      MeasurementLog.recordTime(
          "skepd: CPU time per second, idle " + roles.get(i), cpuFraction * 1e9);
      MeasurementLog.cost("skepd: memory in MiB, idle " + roles.get(i), memory);
    }
  }

  /**
   * Returns a supplier of a process's average CPU usage since this call, as a fraction of one core.
   */
  private static DoubleSupplier trackCpuUsage(ProcessUsage usage) {
    int before = usage.cpuMillis();
    long begin = System.nanoTime();
    return () -> (usage.cpuMillis() - before) * 1e6 / (System.nanoTime() - begin);
  }

  private static ProcessUsage usage(Host host, String process) {
    return new ProcessUsage(host.process(process).orElseThrow().pid());
  }

  private static void sleep(Duration time) {
    try {
      Thread.sleep(time);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new TestBedException("interrupted", e);
    }
  }
}

package dev.skep.bench.swarm;

import dev.skep.bench.swarm.Workload.Scenario;
import dev.skep.testbed.Engines;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.measurement.MeasurementLog;
import dev.skep.testbed.process.TestBedException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Benchmarks Docker Swarm and skep alternately on the same three engines, with the bare engines as
 * a baseline. It requires root; see {@code testing/bench/swarm} for usage. The hosts are removed
 * when this process exits for any reason.
 */
public final class SwarmBenchmark {
  private static final String SWARM = "swarm";
  private static final String SKEP = "skep";
  private static final String BARE_ENGINE = "engine";

  /**
   * Number of times that CPU time is measured. The first few measurements include daemon warm-up.
   */
  private static final int CPU_RUNS = 4;

  private final Options options;
  private final TestBed bed;

  /** Measurements from the first benchmark round, taken before the daemons have warmed up. */
  private final Measurements firstRound = new Measurements();

  private final Measurements laterRounds = new Measurements();
  private final Measurements allRounds = new Measurements();
  private final Measurements cpuTimes = new Measurements();

  /**
   * Command-line options.
   *
   * @param rounds the number of times that each measurement is repeated
   * @param parts the parts of the workload to run
   * @param distribution the directory created by {@code make dist}
   */
  private record Options(int rounds, Set<Scenario> parts, Path distribution) {
    static Options parse(List<String> arguments) {
      int rounds = 3;
      Set<Scenario> parts = EnumSet.allOf(Scenario.class);
      Path distribution = Path.of("target/dist/skep");
      for (int i = 0; i < arguments.size(); i += 2) {
        String value = i + 1 < arguments.size() ? arguments.get(i + 1) : "";
        switch (arguments.get(i)) {
          case "--rounds" -> rounds = Integer.parseInt(value);
          case "--only" ->
              parts =
                  Arrays.stream(value.split(","))
                      .map(name -> Scenario.valueOf(name.toUpperCase(Locale.ROOT)))
                      .collect(Collectors.toCollection(() -> EnumSet.noneOf(Scenario.class)));
          case "--engines" -> System.setProperty(Engines.PROPERTY, value);
          case "--dist" -> distribution = Path.of(value);
          default -> throw new IllegalArgumentException("unknown option: " + arguments.get(i));
        }
      }
      return new Options(rounds, parts, distribution.toAbsolutePath());
    }
  }

  private SwarmBenchmark(Options options, TestBed bed) {
    this.options = options;
    this.bed = bed;
  }

  /** Runs the benchmark. The exit code is 0 on success, 1 on failure and 2 on a usage error. */
  public static void main(String[] arguments) throws IOException {
    Options options;
    try {
      options = Options.parse(List.of(arguments));
    } catch (IllegalArgumentException e) {
      System.err.println(e.getMessage());
      System.exit(2);
      return;
    }
    Path directory = Path.of(System.getProperty("java.io.tmpdir"), "skep-bench-swarm");
    // Remove the test bed only in this shutdown hook, so that cleanup runs on every kind of exit
    // and never runs twice concurrently.
    Runtime.getRuntime().addShutdownHook(new Thread(() -> TestBed.remove(directory)));
    try {
      // Live restore is incompatible with Swarm mode.
      TestBed bed = TestBed.builder(directory).hosts(3).registry(true).liveRestore(false).start();
      new SwarmBenchmark(options, bed).run();
    } catch (TestBedException e) {
      System.err.println(e.getMessage());
      System.exit(1);
    }
  }

  private void run() throws IOException {
    String image = bed.images().reference("skep/pause:1");
    bed.hosts().forEach(host -> host.docker("pull", "--quiet", image).orThrow());
    List<EngineSocket> engines =
        bed.hosts().stream().map(host -> new EngineSocket(host.dockerSocket())).toList();
    Workload workload = new Workload(engines, image, options.parts());
    DeployWorkload deploys = new DeployWorkload(bed, engines);
    Cluster swarm = Cluster.swarm(bed);
    Cluster skep = Cluster.skep(bed, options.distribution());
    DaemonFootprint daemons = new DaemonFootprint(bed, options.distribution());
    for (int i = 1; i <= options.rounds(); i++) {
      int round = i;
      for (Cluster cluster : round % 2 == 1 ? List.of(swarm, skep) : List.of(skep, swarm)) {
        Cost.Sink sink = (operation, cost) -> recordResult(round, cluster.name(), operation, cost);
        workload.run(cluster, sink);
        if (options.parts().contains(Scenario.DEPLOY)) {
          deploys.run(cluster, sink);
        }
      }
      if (options.parts().contains(Scenario.FLOOR)) {
        workload.runBaseline(
            (operation, cost) -> recordResult(round, BARE_ENGINE, operation, cost));
      }
    }
    print(firstRound, "First round (daemons just started)");
    if (options.rounds() > 1) {
      print(laterRounds, "Median of the remaining rounds");
    }
    print(allRounds, "Median of all rounds");
    print(cpuTimes, "Median of all rounds, CPU time of all processes");
    for (Measurements measurements : List.of(firstRound, laterRounds)) {
      List.of(SWARM, BARE_ENGINE).forEach(peer -> measurements.recordRatios(SKEP, peer));
    }
    if (options.parts().contains(Scenario.COMMANDS)) {
      new CommandLatency(swarm, skep, options.distribution(), image).print();
    }
    if (options.parts().contains(Scenario.IDLE)) {
      for (int run = 0; run < CPU_RUNS; run++) {
        int millis = daemons.cpuMillis(() -> workload.createMedium(skep));
        workload.removeMedium(skep);
        MeasurementLog.recordTime("skepd: CPU time of three daemons for 30 tasks", millis * 1e6);
        System.out.printf("skepd: CPU time of three daemons for 30 tasks: %.2f s%n", millis / 1e3);
      }
      daemons.measureIdle(skep, swarm);
    }
    // This runs late, so that its load does not affect the memory of the idle daemons.
    if (options.parts().contains(Scenario.LOGS)) {
      // A restarted daemon may still be reconnecting.
      skep.awaitReady(bed.hosts().size());
      new LogSearch(swarm, skep, options.distribution(), image).print(options.rounds());
    }
    // This runs last, because the restarts can change the leader.
    if (options.parts().contains(Scenario.FIRST)) {
      measureFirstDeployments(deploys, swarm, skep);
    }
  }

  /** Restarts all of skep's daemons before each round. They are idle during Swarm's turn. */
  private void measureFirstDeployments(DeployWorkload deploys, Cluster swarm, Cluster skep)
      throws IOException {
    List<Cluster> clusters = List.of(swarm, skep);
    // The measurement of idle daemons demotes this node.
    clusters.forEach(cluster -> cluster.promote(bed.host(3)));
    Measurements times = new Measurements();
    for (int round = 0; round < options.rounds(); round++) {
      bed.hosts().forEach(host -> host.process(Cluster.DAEMON).orElseThrow().kill());
      bed.hosts().forEach(host -> Cluster.startDaemon(host, options.distribution()));
      for (Cluster cluster : clusters) {
        skep.awaitReady(bed.hosts().size());
        times.add("first deployment", cluster.name(), deploys.deploy(cluster).millis());
      }
    }
    print(times, "Median of all rounds, each with restarted daemons");
    times.recordRatios(SKEP, SWARM);
  }

  private static void print(Measurements measurements, String title) {
    System.out.printf("%n%s%n%s%n", title, measurements.table(List.of(SWARM, BARE_ENGINE, SKEP)));
  }

  private void recordResult(int round, String orchestrator, String operation, Cost cost) {
    System.err.printf(
        "%-6s %-30s %7.2f s, %.2f s CPU time%n",
        orchestrator, operation, cost.millis() / 1e3, cost.cpuMillis() / 1e3);
    (round == 1 ? firstRound : laterRounds).add(operation, orchestrator, cost.millis());
    allRounds.add(operation, orchestrator, cost.millis());
    cpuTimes.add(operation, orchestrator, cost.cpuMillis());
  }
}

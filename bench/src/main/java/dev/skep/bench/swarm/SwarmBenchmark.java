package dev.skep.bench.swarm;

import dev.skep.bench.swarm.Workload.Part;
import dev.skep.testbed.Engines;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.figures.FigureLog;
import dev.skep.testbed.process.BedException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Docker's own swarm and skep in turns on the same three engines, and the engines alone. Needs
 * root; {@code bench/swarm} says how to call it. The hosts go with this process, however it ends.
 */
public final class SwarmBenchmark {
  private static final String SWARM = "swarm";
  private static final String SKEP = "skep";
  private static final String FLOOR = "floor";

  /** The first ones still warm the daemons up. */
  private static final int PROCESSOR_RUNS = 4;

  private final Options options;
  private final TestBed bed;

  /** Of the first round, in which the daemons have just been started. */
  private final Figures first = new Figures();

  private final Figures later = new Figures();
  private final Figures processor = new Figures();

  /**
   * What is asked for.
   *
   * @param rounds how often everything is measured
   * @param parts what is
   * @param distribution the folder that {@code make dist} makes
   */
  private record Options(int rounds, Set<Part> parts, Path distribution) {
    static Options parse(List<String> words) {
      int rounds = 3;
      Set<Part> parts = EnumSet.allOf(Part.class);
      Path distribution = Path.of("target/dist/skep");
      for (int i = 0; i < words.size(); i += 2) {
        String value = i + 1 < words.size() ? words.get(i + 1) : "";
        switch (words.get(i)) {
          case "--rounds" -> rounds = Integer.parseInt(value);
          case "--only" ->
              parts =
                  Arrays.stream(value.split(","))
                      .map(word -> Part.valueOf(word.toUpperCase(Locale.ROOT)))
                      .collect(Collectors.toCollection(() -> EnumSet.noneOf(Part.class)));
          case "--engines" -> System.setProperty(Engines.PROPERTY, value);
          case "--dist" -> distribution = Path.of(value);
          default -> throw new IllegalArgumentException("not understood: " + words.get(i));
        }
      }
      return new Options(rounds, parts, distribution.toAbsolutePath());
    }
  }

  private SwarmBenchmark(Options options, TestBed bed) {
    this.options = options;
    this.bed = bed;
  }

  /** Exit codes: 0, 1 if something failed, 2 if the command line was not understood. */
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
    // However this ends; nobody else removes the bed, so that no two do it at once.
    Runtime.getRuntime().addShutdownHook(new Thread(() -> TestBed.remove(directory)));
    try {
      // Live restore and a swarm exclude each other.
      TestBed bed = TestBed.builder(directory).hosts(3).registry(true).liveRestore(false).start();
      new SwarmBenchmark(options, bed).run();
    } catch (BedException e) {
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
    Cluster swarm = Cluster.swarm(bed);
    Cluster skep = Cluster.skep(bed, options.distribution());
    Daemons daemons = new Daemons(bed, options.distribution());
    for (int i = 1; i <= options.rounds(); i++) {
      int round = i;
      for (Cluster cluster : round % 2 == 1 ? List.of(swarm, skep) : List.of(skep, swarm)) {
        workload.run(cluster, (measured, cost) -> note(round, cluster.name(), measured, cost));
      }
      if (options.parts().contains(Part.FLOOR)) {
        workload.floor((measured, cost) -> note(round, FLOOR, measured, cost));
      }
    }
    print(first, "the first round, daemons just started");
    if (options.rounds() > 1) {
      print(later, "medians of the other rounds");
    }
    print(processor, "medians of all rounds, processor time of all that runs");
    for (Figures figures : List.of(first, later)) {
      List.of(SWARM, FLOOR).forEach(peer -> figures.log(SKEP, peer));
    }
    if (options.parts().contains(Part.COMMANDS)) {
      new CommandTimes(swarm, skep, options.distribution(), image).print();
    }
    if (options.parts().contains(Part.IDLE)) {
      for (int run = 0; run < PROCESSOR_RUNS; run++) {
        int millis = daemons.processorMillis(() -> workload.createSome(skep));
        workload.removeSome(skep);
        FigureLog.time("skepd: processor time of three for 30 tasks", millis * 1e6);
        System.out.printf(
            "skepd, processor time of all three for 30 tasks: %.2f s%n", millis / 1e3);
      }
      daemons.idle(skep, swarm);
    }
  }

  private static void print(Figures figures, String title) {
    System.out.printf("%n%s%n%s%n", title, figures.table(List.of(SWARM, FLOOR, SKEP)));
  }

  private void note(int round, String who, String measured, Cost cost) {
    System.err.printf(
        "%-6s %-30s %7.2f s, %.2f s of processors%n",
        who, measured, cost.millis() / 1e3, cost.processorMillis() / 1e3);
    (round == 1 ? first : later).add(measured, who, cost.millis());
    processor.add(measured, who, cost.processorMillis());
  }
}

package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.skep;

import dev.skep.server.e2e.OperationTrace.Cost;
import dev.skep.testbed.Engines;
import dev.skep.testbed.Host;
import dev.skep.testbed.measurement.MeasurementLog;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * Measures the CPU time that all daemons and their children spend on a standby round, in which 2%
 * of the pages of each file have changed. Nothing writes during the round.
 */
public final class StandbyRoundBenchmark {
  private static final int FILES = 4;
  private static final int PAGE_BYTES = 8192;
  private static final int CHANGED_PERCENT = 2;

  /** An interval with which no round is due. */
  private static final Duration NEVER = Duration.ofHours(1);

  /** The time from an apply until its round is due. */
  private static final Duration START_DELAY = Duration.ofSeconds(3);

  /** The time after the commit that counts toward a round, because the nodes still clean up. */
  private static final int SETTLE_SECONDS = 4;

  private static final int IDLE_SECONDS = 10;

  private static final String STACK =
      """
      name: pages
      services:
        db:
          image: %s
          volumes: ["data:/data"]
          deploy: {placement: {constraints: ["node.hostname != node-1"]}}
          x-skep: {%s}
      volumes: {data: {}}
      """;

  private final RealCluster cluster;
  private final StandbyVolume volume;
  private final int pagesPerFile;
  private final SplittableRandom random = new SplittableRandom(0);

  private StandbyRoundBenchmark(RealCluster cluster, int megabytes) {
    this.cluster = cluster;
    this.volume = new StandbyVolume(cluster, cluster.host(1), "pages_data");
    this.pagesPerFile = (int) ((long) megabytes * Benchmarks.MEGABYTE / FILES / PAGE_BYTES);
  }

  /**
   * Prints and records the result.
   *
   * @param arguments the number of rounds, and the size of the volume in megabytes
   */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    int megabytes = Integer.parseInt(arguments[1]);
    Benchmarks.onCluster(
        Engines.NEWEST,
        Benchmarks.NODES,
        0,
        cluster -> {
          double seconds =
              new StandbyRoundBenchmark(cluster, megabytes)
                  .medianCpuSeconds(Integer.parseInt(arguments[0]));
          String name =
              "CPU seconds of a round of %d MB with %d%% changed"
                  .formatted(megabytes, CHANGED_PERCENT);
          System.out.printf("%s, without idle use: %.2f%n", name, seconds);
          MeasurementLog.cost("standby: " + name, seconds);
        });
  }

  private double medianCpuSeconds(int rounds) throws IOException, InterruptedException {
    apply("");
    skep(volume.manager(), "wait", "stack", "pages").orThrow();
    for (int file = 0; file < FILES; file++) {
      write(file, IntStream.range(0, pagesPerFile));
    }
    OperationTrace first = new OperationTrace(cluster, "first copy from " + volume.primary());
    setInterval(NEVER);
    volume.awaitRoundAfter(Instant.MIN, Benchmarks.TIMEOUT);
    first.finish();
    // The second round can create files that the later ones reuse.
    measureRound("warm-up round");
    List<Cost> costs = new ArrayList<>();
    for (int round = 1; round <= rounds; round++) {
      costs.add(measureRound("round " + round));
    }
    System.out.println("the standby afterward: " + volume.inspect().path("standby"));
    pollFor(SETTLE_SECONDS);
    OperationTrace trace = new OperationTrace(cluster, "idle");
    pollFor(IDLE_SECONDS);
    Cost idle = trace.finish();
    double idleRate = idle.cpuSeconds() / idle.seconds();
    return Benchmarks.median(
        costs.stream().map(it -> it.cpuSeconds() - idleRate * it.seconds()).toList());
  }

  /**
   * Shortens the interval for one round, so that a fast build need not wait as long as a slow one.
   */
  private Cost measureRound(String title) throws IOException, InterruptedException {
    Instant previous = poll();
    for (int file = 0; file < FILES; file++) {
      write(
          file,
          random.ints(0, pagesPerFile).distinct().limit(pagesPerFile * CHANGED_PERCENT / 100));
    }
    Instant written = Instant.now();
    setInterval(Duration.between(previous, written).plus(START_DELAY));
    Instant begin = Instant.now();
    OperationTrace trace = new OperationTrace(cluster, title);
    Instant captured = previous;
    while (captured.isBefore(written)) {
      if (Instant.now().isAfter(begin.plus(Benchmarks.TIMEOUT))) {
        throw new AssertionError("timed out waiting for a round: " + volume.inspect());
      }
      captured = poll();
    }
    trace.mark(
        "committed the capture from %.2f s"
            .formatted(Duration.between(begin, captured).toMillis() / 1000.0));
    pollFor(SETTLE_SECONDS);
    Cost cost = trace.finish();
    setInterval(NEVER);
    return cost;
  }

  /**
   * Returns the time of the latest round after a second. The idle use includes the same queries.
   */
  private Instant poll() throws InterruptedException {
    Thread.sleep(Duration.ofSeconds(1));
    return StandbyVolume.capturedAt(volume.inspect()).orElseThrow();
  }

  private void pollFor(int seconds) throws InterruptedException {
    for (int second = 0; second < seconds; second++) {
      poll();
    }
  }

  private void write(int number, IntStream pages) throws IOException {
    Path path = volume.primary().volumes().resolve(volume.name(), "_data", "table" + number);
    byte[] content = new byte[PAGE_BYTES];
    try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
      for (int page : pages.toArray()) {
        random.nextBytes(content);
        file.seek((long) page * PAGE_BYTES);
        file.write(content);
      }
      file.getFD().sync();
    }
  }

  private void setInterval(Duration every) throws IOException {
    // The next round must not begin while this one settles.
    long seconds = Math.max(every.toSeconds(), 2 * SETTLE_SECONDS);
    apply("standby: {every: %ds, max_pause: 5s, max_age: 2h}".formatted(seconds));
  }

  private void apply(String extension) throws IOException {
    Host manager = volume.manager();
    Path stack =
        Files.writeString(
            manager.directory().resolve("stack.yml"),
            STACK.formatted(cluster.image("skep/pause:1"), extension));
    skep(manager, "apply", "-f", stack.toString()).orThrow();
  }
}

package dev.skep.store.atomix;

import dev.skep.testbed.measurement.MeasurementLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Measures commit throughput and latency. Three managers run in separate processes, communicate
 * over loopback with mutual TLS, and flush every acknowledged commit to disk. The arguments are a
 * directory on the disk under test and the number of commits.
 */
final class StoreBenchmark {
  private static final int FLUSHES = 500;

  private StoreBenchmark() {}

  public static void main(String[] arguments) throws Exception {
    Path directory = Files.createTempDirectory(Path.of(arguments[0]), "store-benchmark");
    int commits = Integer.parseInt(arguments[1]);
    try (ManagerCluster cluster = new ManagerCluster(directory, 3, "-Xmx512m")) {
      ManagerProcess leader = cluster.leader();
      ManagerProcess follower =
          cluster.all().stream().filter(m -> m != leader).findFirst().orElseThrow();
      System.out.println("warm-up: " + leader.call("bench " + commits + " 64 100"));
      for (int bytes : List.of(100, 1024)) {
        for (int callers : List.of(1, 64)) {
          int commitCount = callers == 1 ? commits / 10 : commits;
          String request = "bench " + commitCount + " " + callers + " " + bytes;
          String load = "%d bytes, %d callers on ".formatted(bytes, callers);
          report(load + "the leader", leader.call(request), flushesPerSecond(directory));
          report(load + "a follower", follower.call(request), flushesPerSecond(directory));
        }
      }
    } finally {
      try (Stream<Path> files = Files.walk(directory)) {
        files.sorted(Comparator.reverseOrder()).forEach(file -> file.toFile().delete());
      }
    }
  }

  private static void report(String load, String response, double flushesPerSecond) {
    double commits = CommitLoad.Result.parse(response).commitsPerSecond();
    System.out.printf(
        "%s: %s; %.2f of the disk's %.0f flushed writes/s%n",
        load, response, commits / flushesPerSecond, flushesPerSecond);
    MeasurementLog.cost("store: commit time / flush time, " + load, flushesPerSecond / commits);
  }

  /**
   * Returns the number of flushed writes per second that the disk sustains for a single writer.
   * This is the baseline for the other measurements.
   */
  private static double flushesPerSecond(Path directory) throws IOException {
    Path file = directory.resolve("flushes");
    ByteBuffer block = ByteBuffer.allocate(1024);
    long begin = System.nanoTime();
    try (FileChannel channel =
        FileChannel.open(
            file,
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING,
            StandardOpenOption.WRITE)) {
      for (int i = 0; i < FLUSHES; i++) {
        channel.write(block.clear());
        channel.force(false);
      }
    }
    return FLUSHES / ((System.nanoTime() - begin) / 1e9);
  }
}

package dev.skep.store.atomix;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Measures commit latency while a large state is being snapshotted. The three managers run in
 * separate processes. The arguments are a directory and the state size in MiB. The benchmark fails
 * if a manager exits, if the leader changes, or if no snapshot is written.
 */
final class SnapshotPauseBenchmark {
  private static final int SMALL_STATE_MIB = 16;

  private SnapshotPauseBenchmark() {}

  public static void main(String[] arguments) throws Exception {
    Path directory = Files.createTempDirectory(Path.of(arguments[0]), "snapshot-pause");
    int mebibytes = Integer.parseInt(arguments[1]);
    try (ManagerCluster cluster = new ManagerCluster(directory, 3, "-Xmx4g")) {
      for (int size : new int[] {SMALL_STATE_MIB, mebibytes}) {
        measure(cluster, directory, size, mebibytes);
      }
    } finally {
      try (Stream<Path> files = Files.walk(directory)) {
        files.sorted(Comparator.reverseOrder()).forEach(file -> file.toFile().delete());
      }
    }
  }

  /**
   * Runs the benchmark for one state size. The same amount of data is written for the small and the
   * large state.
   */
  private static void measure(ManagerCluster cluster, Path directory, int size, int written)
      throws IOException {
    ManagerProcess leader = cluster.leader();
    long begin = System.nanoTime();
    leader.send("fill " + size).join();
    double fillSeconds = (System.nanoTime() - begin) / 1e9;
    Set<Path> before = snapshots(directory);
    String view = leader.call("view");
    String latencies = leader.send("disturb " + size + " " + written).join();
    for (ManagerProcess manager : cluster.all()) {
      manager
          .crashReport()
          .ifPresent(report -> {
            throw new AssertionError(report);
          });
    }
    Set<Path> created = new HashSet<>(snapshots(directory));
    created.removeAll(before);
    System.out.printf(
        "state of %d MiB (filled in %.0f s): %s; %d new snapshots on disk%n",
        size, fillSeconds, latencies, created.size());
    if (!leader.call("view").equals(view)) {
      throw new AssertionError("the leader changed: " + view + " → " + leader.call("view"));
    }
    if (created.isEmpty()) {
      throw new AssertionError("no snapshot was written during the measurement");
    }
  }

  private static Set<Path> snapshots(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files
          .filter(file -> file.getFileName().toString().startsWith("snapshot"))
          .collect(java.util.stream.Collectors.toCollection(TreeSet::new));
    }
  }
}

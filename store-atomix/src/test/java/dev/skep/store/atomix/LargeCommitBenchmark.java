package dev.skep.store.atomix;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/**
 * Measures how a single commit of many MiB delays concurrent small commits, through the leader and
 * through a follower. The three managers run in separate processes. The arguments are a directory
 * and the commit size in MiB. The benchmark fails if the leader changes.
 */
final class LargeCommitBenchmark {
  private static final int ROUNDS = 3;

  private LargeCommitBenchmark() {}

  public static void main(String[] arguments) throws Exception {
    Path directory = Files.createTempDirectory(Path.of(arguments[0]), "large-commit");
    try (ManagerCluster cluster = new ManagerCluster(directory, 3, "-Xmx512m")) {
      ManagerProcess leader = cluster.leader();
      ManagerProcess follower =
          cluster.all().stream().filter(manager -> manager != leader).findFirst().orElseThrow();
      String view = leader.call("view");
      System.out.println("small commits only: " + leader.call("bench 2000 1 1024"));
      for (int round = 1; round <= ROUNDS; round++) {
        for (ManagerProcess target : new ManagerProcess[] {leader, follower}) {
          System.out.printf(
              "round %d, %s MiB through the %s: %s%n",
              round,
              arguments[1],
              target == leader ? "leader" : "follower",
              target.call("large " + arguments[1]));
        }
      }
      if (!leader.call("view").equals(view)) {
        throw new AssertionError("the leader changed: " + view + " → " + leader.call("view"));
      }
    } finally {
      try (Stream<Path> files = Files.walk(directory)) {
        files.sorted(Comparator.reverseOrder()).forEach(file -> file.toFile().delete());
      }
    }
  }
}

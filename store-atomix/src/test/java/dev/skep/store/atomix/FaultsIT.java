package dev.skep.store.atomix;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.state.Samples;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the behavior that users see when managers fail or their disks are full. */
class FaultsIT {
  private static final long TIMEOUT_SECONDS = 60;

  /**
   * Maximum failover time on a busy machine. The test prints the measured times, which are
   * representative on an idle machine.
   */
  private static final long MAX_FAILOVER_MILLIS = 60_000;

  @TempDir Path directory;
  private int transactions;

  private String put(ManagerProcess manager, String key) {
    Id transaction = Samples.id("transaction " + ++transactions);
    return manager.call("put " + transaction + " " + key + " " + transactions + "-x");
  }

  private void putWithRetry(ManagerCluster cluster, String key) {
    ManagerCluster.await(
        "a write", TIMEOUT_SECONDS, () -> put(cluster.leader(), key).startsWith("ok "));
  }

  private void putWithRetry(ManagerProcess manager, String key) {
    ManagerCluster.await("a write", TIMEOUT_SECONDS, () -> put(manager, key).startsWith("ok "));
  }

  private static List<String> keys(ManagerProcess manager) throws IOException {
    Path file = Files.createTempFile("keys", ".txt");
    try {
      assertThat(manager.call("dump " + file)).isEqualTo("ok");
      return Files.readAllLines(file).stream().map(line -> line.split(" ")[0]).toList();
    } finally {
      Files.delete(file);
    }
  }

  @Test
  void killedLeaderIsReplacedWithinSeconds() throws Exception {
    int rounds = Integer.getInteger("skep.failover.rounds", 3);
    List<Long> millis = new ArrayList<>();
    try (ManagerCluster cluster = new ManagerCluster(directory, 3, "-Xmx256m")) {
      for (int round = 0; round < rounds; round++) {
        putWithRetry(cluster, "before" + round);
        ManagerProcess killed = cluster.leader();
        awaitEqualRevisions(cluster);
        ManagerProcess other =
            cluster.all().stream().filter(m -> m != killed).findFirst().orElseThrow();
        long start = System.nanoTime();
        killed.kill();
        putWithRetry(other, "after" + round);
        millis.add(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start));
        killed.restart();
        ManagerCluster.await(
            "the killed manager to rejoin",
            TIMEOUT_SECONDS,
            () -> !killed.call("view").contains(" - "));
      }
    }
    millis.sort(null);
    System.out.printf(
        "failover time from leader kill to next acknowledged write: min %d, median %d, max %d ms"
            + " over %d rounds%n",
        millis.getFirst(), millis.get(rounds / 2), millis.getLast(), rounds);
    assertThat(millis.getLast()).isLessThan(MAX_FAILOVER_MILLIS);
  }

  /**
   * The leader does not need to append an entry to confirm its leadership, because its writes are
   * conditional on its term.
   */
  @Test
  void leaderSeesAllAcknowledgedWritesAfterManagerIsKilled() throws Exception {
    try (ManagerCluster cluster = new ManagerCluster(directory, 3, "-Xmx256m")) {
      for (int round = 0; round < 4; round++) {
        writeOnFollowerThenOnLeader(cluster, "all" + round);
        ManagerProcess leader = cluster.leader();
        boolean killsLeader = round % 2 == 0;
        ManagerProcess killed =
            cluster.all().stream()
                .filter(m -> (m == leader) == killsLeader)
                .findFirst()
                .orElseThrow();
        killed.kill();
        for (int i = 0; i < 10; i++) {
          writeOnFollowerThenOnLeader(cluster, "two" + round + "-" + i);
        }
        killed.restart();
        ManagerCluster.await(
            "the killed manager to rejoin",
            TIMEOUT_SECONDS,
            () -> !killed.call("view").contains(" - "));
      }
    }
  }

  private void writeOnFollowerThenOnLeader(ManagerCluster cluster, String key) {
    // The start of the managers must not count toward the timeout.
    cluster.leader();
    ManagerCluster.await(
        "a write by the leader",
        TIMEOUT_SECONDS,
        () -> {
          ManagerProcess leader = cluster.leader();
          ManagerProcess other =
              cluster.all().stream().filter(m -> m != leader && m.alive()).findAny().orElseThrow();
          String written = put(other, key);
          if (!written.startsWith("ok ")) {
            return false;
          }
          Id transaction = Samples.id("transaction " + ++transactions);
          String decided =
              leader.call("decide %s %s %s x".formatted(written.substring(3), transaction, key));
          assertThat(decided).doesNotStartWith("decided on");
          return decided.startsWith("ok ");
        });
  }

  private static void awaitEqualRevisions(ManagerCluster cluster) {
    ManagerCluster.await(
        "equal revisions",
        TIMEOUT_SECONDS,
        () -> cluster.all().stream().map(m -> m.call("revision")).distinct().count() == 1);
  }

  @Test
  void reportsFrozenManagersAsSlowAndKilledOnesAsMissing() throws Exception {
    try (ManagerCluster cluster = new ManagerCluster(directory, 2, "-Xmx256m")) {
      putWithRetry(cluster, "before");
      ManagerProcess leader = cluster.leader();
      ManagerProcess other =
          cluster.all().stream().filter(m -> m != leader).findAny().orElseThrow();

      other.freeze();
      ManagerCluster.await(
          "a failed read",
          TIMEOUT_SECONDS,
          () -> {
            String response = leader.call("latest");
            assertThat(response).doesNotContain("does not have a leader");
            return response.startsWith("error SlowQuorum");
          });

      other.kill();
      assertThat(leader.call("latest")).startsWith("error NoQuorum");
    }
  }

  @Test
  void rejectsWritesUntilQuorumIsRestored() throws Exception {
    try (ManagerCluster cluster = new ManagerCluster(directory, 3, "-Xmx256m")) {
      putWithRetry(cluster, "before");
      ManagerProcess leader = cluster.leader();
      List<ManagerProcess> others = cluster.all().stream().filter(m -> m != leader).toList();
      for (ManagerProcess other : others) {
        other.kill();
      }
      long start = System.nanoTime();
      assertThat(leader.call("latest")).startsWith("error NoQuorum");
      Duration readDuration = Duration.ofNanos(System.nanoTime() - start);
      System.out.printf("no quorum: first read failed after %d ms%n", readDuration.toMillis());
      // This typically takes 1.3 s. A store that waits for a leader would take a minute.
      assertThat(readDuration).isLessThan(Duration.ofSeconds(15));
      start = System.nanoTime();
      String first = put(leader, "first");
      long firstMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start);
      assertThat(first).matches("error (OutcomeUnknown|NoQuorum) .*");
      start = System.nanoTime();
      ManagerCluster.await(
          "a NoQuorum error",
          TIMEOUT_SECONDS,
          () -> put(leader, "next").startsWith("error NoQuorum"));
      assertThat(put(leader, "refused"))
          .isEqualTo("error NoQuorum " + dev.skep.api.store.StoreException.NoQuorum.MESSAGE);
      System.out.printf(
          "no quorum: first write failed after %d ms with %s, NoQuorum error followed within %d"
              + " ms%n",
          firstMillis,
          first.split(" ")[1],
          TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start));
      others.getFirst().restart();
      putWithRetry(cluster, "after");
      assertThat(keys(cluster.leader())).contains("before", "after").doesNotContain("refused");
    }
  }

  @Test
  void rejectsWritesWithoutDataLossWhenDisksAreFull() throws Exception {
    try (SmallDisks disks = new SmallDisks(directory, 3)) {
      runFullDiskScenario(disks);
    }
  }

  private void runFullDiskScenario(SmallDisks disks) throws Exception {
    try (ManagerCluster cluster =
        new ManagerCluster(directory, 3, disks.mountPoints(), SmallDisks.JVM_OPTIONS)) {
      putWithRetry(cluster, "before");
      ManagerProcess leader = cluster.leader();
      disks.mountPoints().values().forEach(SmallDisks::fill);
      String response = put(leader, "refused");
      assertThat(response).startsWith("error ");
      // On a slow machine, the manager may have lost leadership and report that error instead. No
      // other manager can start a term while the disks are completely full.
      if (leader.isLeader()) {
        assertThat(response)
            .contains("MiB are available on the disk that holds")
            .contains("free up at least");
      }
      System.out.println("full disk: " + response);
      awaitEqualRevisions(cluster);
      for (ManagerProcess manager : cluster.all()) {
        manager.kill();
      }
      for (ManagerProcess manager : cluster.all()) {
        manager.restart();
      }
      ManagerCluster.await(
          "a leader to be elected on full disks",
          TIMEOUT_SECONDS,
          () -> cluster.all().stream().anyMatch(m -> !m.call("view").contains(" - ")));
      ManagerCluster.await(
          "an error that reports the full disk",
          TIMEOUT_SECONDS,
          () ->
              put(cluster.all().getFirst(), "refused")
                  .contains("MiB are available on the disk that holds"));
      disks.mountPoints().values().forEach(SmallDisks::free);
      putWithRetry(cluster, "after");
      awaitEqualRevisions(cluster);
      for (ManagerProcess manager : cluster.all()) {
        assertThat(keys(manager)).contains("before", "after");
      }
      ManagerCluster.await(
          "equal digests",
          TIMEOUT_SECONDS,
          () -> cluster.all().stream().map(m -> m.call("digest")).distinct().count() == 1);
    }
  }
}

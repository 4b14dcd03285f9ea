package dev.skep.store.atomix;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kills managers and freezes leaders while clients are writing. No acknowledged write may be lost,
 * and all managers must converge on the same state. The system property {@code skep.kill.rounds}
 * sets the number of rounds.
 */
class KillRoundsIT {
  /**
   * Sets a small segment size so that segments roll over while managers are being killed. Managers
   * that survive for at least 20 seconds also take snapshots and compact their logs.
   */
  private static final String SEGMENT_SIZE_OPTION = "-Dskep.test.segment=" + (1 << 20);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void acknowledgedWritesSurviveEveryKill() throws Exception {
    int rounds = Integer.getInteger("skep.kill.rounds", 3);
    long seed = Long.getLong("skep.kill.seed", System.nanoTime());
    Random random = new Random(seed);
    long start = System.nanoTime();
    try (ManagerCluster cluster =
            new ManagerCluster(
                directory,
                3,
                SEGMENT_SIZE_OPTION,
                "-Xmx256m",
                "-Dskep.test.log=" + System.getProperty("skep.test.log", "WARN"));
        Ledger ledger = new Ledger(cluster, random)) {
      cluster.leader();
      ledger.startWriters();
      for (int round = 0; round < rounds; round++) {
        ledger.awaitProgress(10 + random.nextInt(80), "in round " + round);
        if (random.nextInt(5) == 0) {
          freezeLeader(cluster, ledger, random);
        } else {
          kill(cluster, ledger, random);
        }
      }
      ledger.awaitProgress(50, "after the last round");
      ledger.stopWriters();
      assertThat(ledger.differences()).isEmpty();
      for (ManagerProcess manager : cluster.all()) {
        assertThat(Files.readString(manager.directory().resolve("errors.txt")))
            .as("manager error log")
            .doesNotContain(" ERROR ");
      }
      System.out.printf(
          "kill rounds: %d rounds, %s, 0 lost, digests equal, %d s, seed %d%n",
          rounds, ledger, TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - start), seed);
    }
  }

  private void kill(ManagerCluster cluster, Ledger ledger, Random random) throws Exception {
    List<ManagerProcess> victims = victims(cluster, random);
    for (ManagerProcess victim : victims) {
      victim.kill();
      assertThat(victim.crashReport()).isEmpty();
    }
    if (victims.size() == 1 && random.nextBoolean()) {
      // Let the other managers make progress so that the restarted one has to catch up.
      ledger.awaitProgress(1 + random.nextInt(100), "while one manager is down");
    }
    for (ManagerProcess victim : victims) {
      victim.restart();
    }
  }

  /** Freezes the leader and resumes it after another manager has been elected. */
  private void freezeLeader(ManagerCluster cluster, Ledger ledger, Random random) throws Exception {
    ManagerProcess leader = cluster.leader();
    leader.freeze();
    try {
      ledger.awaitProgress(1 + random.nextInt(30), "while the leader is frozen");
    } finally {
      leader.thaw();
    }
  }

  private static List<ManagerProcess> victims(ManagerCluster cluster, Random random) {
    List<ManagerProcess> all = new ArrayList<>(cluster.all());
    Collections.shuffle(all, random);
    ManagerProcess leader = cluster.leader();
    return switch (random.nextInt(4)) {
      case 0 -> List.of(leader);
      case 1 -> all.stream().filter(m -> m != leader).limit(1).toList();
      case 2 -> all.subList(0, 2);
      default -> all;
    };
  }
}

package dev.skep.store.atomix;

import static dev.skep.testbed.Disks.Format.EXT4;
import static dev.skep.testbed.Disks.Format.XFS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Disks;
import dev.skep.testbed.process.Prerequisites;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Cuts the power to all managers simultaneously while clients are writing, so that the disks retain
 * little more than the flushed data. No acknowledged write may be lost or applied twice. The system
 * property {@code skep.power.rounds} sets the number of rounds.
 */
class PowerLossIT {
  /**
   * The file system types to use for the managers, with one list per cluster. Successive clusters
   * cycle through these lists.
   */
  private static final List<List<Disks.Format>> FORMATS =
      List.of(List.of(XFS, EXT4, XFS), List.of(EXT4, EXT4, EXT4), List.of(XFS, XFS, XFS));

  /**
   * Number of power losses per cluster. The first one affects newly created files, and later ones
   * affect existing files.
   */
  private static final int ROUNDS_PER_CLUSTER = 10;

  private final long seed = Long.getLong("skep.power.seed", System.nanoTime());
  private final Random random = new Random(seed);
  @TempDir Path directory;

  @BeforeAll
  static void requireRoot() {
    Prerequisites.requireRoot("mounting test disks");
  }

  @Test
  void acknowledgedWritesSurvivePowerLoss() throws Exception {
    int rounds = Integer.getInteger("skep.power.rounds", 2);
    for (int done = 0; done < rounds; done += ROUNDS_PER_CLUSTER) {
      List<Disks.Format> formats = FORMATS.get(done / ROUNDS_PER_CLUSTER % FORMATS.size());
      int next = Math.min(rounds - done, ROUNDS_PER_CLUSTER);
      assertThat(differences(formats, Disks::launcher, next, Ledger.TIMEOUT))
          .as("%s, seed %d, after %d rounds on earlier clusters", formats, seed, done)
          .isEmpty();
    }
  }

  /**
   * Verifies that the power loss test detects missing flushes. If no data reached the disks at all,
   * no manager has a usable log, and the managers wait for each other.
   */
  @ParameterizedTest
  @EnumSource
  void losesAcknowledgedWritesWhenFlushingIsDisabled(Disks.Format format) throws Exception {
    List<Disks.Format> formats = Collections.nCopies(3, format);
    Duration timeout = Duration.ofMinutes(1);
    assertThat(differences(formats, Disks::launcherWithoutFlushing, ROUNDS_PER_CLUSTER, timeout))
        .isNotEmpty();
  }

  /**
   * Runs power loss rounds until a write is lost or applied twice, and returns the affected writes.
   */
  private List<String> differences(
      List<Disks.Format> formats,
      Function<Disks, List<String>> launcher,
      int rounds,
      Duration timeout)
      throws Exception {
    long start = System.nanoTime();
    Path clusterDirectory = Files.createTempDirectory(directory, "cluster");
    try (Disks disks = Disks.create(clusterDirectory)) {
      for (int i = 0; i < formats.size(); i++) {
        disks.add(formats.get(i), clusterDirectory.resolve("m" + i).resolve("store"));
      }
      // Use small segments so that power is also lost during segment creation, rollover and
      // compaction.
      try (ManagerCluster cluster =
              new ManagerCluster(
                  clusterDirectory,
                  formats.size(),
                  launcher.apply(disks),
                  "-Xmx256m",
                  "-Dskep.test.segment=" + (1 << 20));
          Ledger ledger = new Ledger(cluster, random)) {
        List<String> differences = List.of();
        int round = 0;
        while (round < rounds && differences.isEmpty()) {
          losePower(disks, cluster, ledger);
          differences =
              ledger.stopsWithin(timeout)
                  ? ledger.differences()
                  : List.of("a write was not acknowledged within " + timeout);
          round++;
        }
        System.out.printf(
            "power loss: %d rounds on %s, %s, %d differences, %d s%n",
            round,
            formats,
            ledger,
            differences.size(),
            TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - start));
        return differences;
      }
    }
  }

  private void losePower(Disks disks, ManagerCluster cluster, Ledger ledger) throws Exception {
    ledger.startWriters();
    ledger.awaitProgress(1 + random.nextInt(300), "before the power loss");
    disks.losePower();
    ledger.requestStop();
    for (ManagerProcess manager : cluster.all()) {
      manager.kill();
    }
    disks.restorePower();
    for (ManagerProcess manager : cluster.all()) {
      manager.restart();
    }
  }
}

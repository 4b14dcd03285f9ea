package dev.skep.server.e2e;

import static dev.skep.server.e2e.BankWithStandby.DATABASES;
import static dev.skep.server.e2e.BankWithStandby.INTERVAL;
import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Comparators;
import com.google.common.collect.Sets;
import dev.skep.server.e2e.Bank.Database;
import dev.skep.server.e2e.BankWithStandby.RoundStep;
import dev.skep.testbed.Disks;
import dev.skep.testbed.Host;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Cuts the power of a host that runs PostgreSQL, MariaDB and SQLite under load, and checks the
 * copies that skep promotes. The property {@code skep.failovers} sets the number of power cuts on
 * each file system.
 */
@Tag("scenario")
class DatabaseFailoversIT {
  private static final int CUTS_PER_FORMAT = Integer.getInteger("skep.failovers", 10);

  /** The time from the loss of the primary until a database acknowledges a row again. */
  private static final Duration MAX_OUTAGE = Duration.ofSeconds(40);

  /** The default of {@code max_pause} and a margin, which is much shorter than the lease. */
  private static final int MAX_THAW_SECONDS = 5;

  /** About the duration of a round. Half of the cuts fall into this time after one is due. */
  private static final Duration ROUND_WINDOW = Duration.ofSeconds(4);

  /** The hosts that lose their power, and the moment. The cuts take turns in this order. */
  private static final List<Cut> CUTS =
      List.of(
          Cut.during(RoundStep.APPLYING_THE_LOG),
          Cut.OF_PRIMARY,
          Cut.during(RoundStep.REPLAYING_THE_PREVIOUS_LOG),
          Cut.during(RoundStep.RECEIVING_THE_LOG),
          Cut.OF_PRIMARY,
          Cut.OF_BOTH,
          Cut.OF_PRIMARY);

  /**
   * A power cut.
   *
   * @param ofBoth whether it also hits the standby
   * @param step the step of an incremental round that it interrupts, or empty for a random moment
   */
  private record Cut(boolean ofBoth, Optional<RoundStep> step) {
    static final Cut OF_PRIMARY = new Cut(false, Optional.empty());
    static final Cut OF_BOTH = new Cut(true, Optional.empty());

    static Cut during(RoundStep step) {
      return new Cut(true, Optional.of(step));
    }
  }

  private final long seed = Long.getLong("skep.failovers.seed", System.nanoTime());
  private final Random random = new Random(seed);

  @TempDir Path directory;

  @Test
  void promotedCopiesOnExt4HaveEveryRowUpToTheirReportedTime() throws Exception {
    cutPowerRepeatedly(Disks.Format.EXT4);
  }

  @Test
  void promotedCopiesOnXfsHaveEveryRowUpToTheirReportedTime() throws Exception {
    cutPowerRepeatedly(Disks.Format.XFS);
  }

  private void cutPowerRepeatedly(Disks.Format format) throws Exception {
    System.out.printf("%s, seed %d%n", format, seed);
    try (BankWithStandby fixture = BankWithStandby.start(directory, format);
        Failovers failovers = new Failovers(fixture)) {
      assertThat(fixture.skippedRounds()).as("the rounds skipped since the deployment").isZero();
      for (int cut = 1; cut <= CUTS_PER_FORMAT; cut++) {
        failovers.cutPower(
            "cut %d on %s".formatted(cut, format), CUTS.get((cut - 1) % CUTS.size()));
      }
    }
  }

  @Test
  void databasesSurviveAKilledDaemonAFullStandbyAndAPartition() throws Exception {
    try (BankWithStandby fixture = BankWithStandby.start(directory, Disks.Format.EXT4);
        Failovers failovers = new Failovers(fixture)) {
      fillTheStandby(fixture);
      failovers.partition();
      killTheDaemonInAPause(fixture);
    }
  }

  private static void fillTheStandby(BankWithStandby fixture) {
    Host primary = fixture.primary();
    Host standby = fixture.standby();
    List<String> tasks = databaseContainers(primary);
    StandbyVolume volume = fixture.volume(Bank.POSTGRES);
    fixture
        .cluster()
        .await(
            "the full disk to be reported",
            () -> {
              // The node frees space, such as a manager's reserve.
              standby.fillDisk();
              return volume
                  .inspect()
                  .path("standby")
                  .path("problem")
                  .toString()
                  .contains(standby.name());
            });
    System.out.println("with a full standby: " + volume.inspect().path("standby"));
    DATABASES.forEach(fixture.bank()::awaitRows);

    standby.freeDisk();
    fixture.awaitRounds();
    assertThat(databaseContainers(primary)).isEqualTo(tasks);
  }

  private static List<String> databaseContainers(Host host) {
    return DATABASES.stream().flatMap(each -> containers(host, each.fullName()).stream()).toList();
  }

  /** MariaDB has the longest pause. The kill can still come too late, and is then repeated. */
  private static void killTheDaemonInAPause(BankWithStandby fixture) {
    RealCluster cluster = fixture.cluster();
    cluster.await(
        "a kill in a pause",
        Duration.ofMinutes(10),
        () -> {
          Host host = fixture.volume(Bank.MARIADB).primary();
          String container = containers(host, Bank.MARIADB.fullName()).getFirst();
          ProcessHandle daemon = ProcessHandle.of(cluster.daemon(host).pid()).orElseThrow();
          cluster.await("a pause", () -> host.isFrozen(container));
          daemon.destroyForcibly();
          boolean hit = host.isFrozen(container);
          Instant killed = Instant.now();
          cluster.await("the thaw", () -> !host.isFrozen(container));
          double frozen = seconds(killed, Instant.now());
          System.out.printf("thawed %.1f s after the kill%n", frozen);
          // The end of the lease also ends a pause, but only to stop the container.
          assertThat(frozen).as("the seconds until the thaw").isLessThan(MAX_THAW_SECONDS);
          assertThat(containers(host, Bank.MARIADB.fullName())).containsExactly(container);
          assertThat(databaseContainers(host)).noneMatch(host::isFrozen);
          cluster.daemon(host).kill();
          cluster.startDaemon(host);
          fixture.awaitRounds();
          DATABASES.forEach(fixture.bank()::awaitRows);
          return hit;
        });
  }

  private static double seconds(Instant from, Instant to) {
    return Duration.between(from, to).toMillis() / 1000.0;
  }

  /** Causes failovers, and knows when each row was acknowledged and which rows are lost. */
  private final class Failovers implements AutoCloseable {
    private static final long SAMPLE_MILLIS = 10;

    private final BankWithStandby fixture;
    private final RealCluster cluster;
    private final Bank bank;
    private final Map<Database, Progress> progress = new HashMap<>();
    private final ScheduledExecutorService sampler = Executors.newSingleThreadScheduledExecutor();

    /** The rows that SQLite lost in the latest failover. */
    private Set<String> lostInSqlite = Set.of();

    /**
     * The history of one database.
     *
     * @param logSizes the size that the log of acknowledged rows had reached by each time
     * @param lost the rows that earlier failovers gave up
     */
    private record Progress(NavigableMap<Instant, Long> logSizes, Set<String> lost) {}

    Failovers(BankWithStandby fixture) {
      this.fixture = fixture;
      this.cluster = fixture.cluster();
      this.bank = fixture.bank();
      for (Database database : DATABASES) {
        NavigableMap<Instant, Long> sizes = new ConcurrentSkipListMap<>(Map.of(Instant.MIN, 0L));
        progress.put(database, new Progress(sizes, new HashSet<>()));
        Runnable sample =
            () -> {
              long size = bank.log(database).toFile().length();
              if (size > sizes.lastEntry().getValue()) {
                sizes.put(Instant.now(), size);
              }
            };
        var _ = sampler.scheduleWithFixedDelay(sample, 0, SAMPLE_MILLIS, TimeUnit.MILLISECONDS);
      }
    }

    void cutPower(String occasion, Cut kind) throws IOException, InterruptedException {
      boolean ofBoth = kind.ofBoth();
      Host primary = fixture.primary();
      Host standby = fixture.standby();
      long skipped = fixture.skippedRounds();
      Instant round = fixture.awaitIncrementalRounds();
      assertThat(fixture.skippedRounds())
          .as("the skipped rounds before " + occasion)
          .isEqualTo(skipped);
      if (kind.step().isPresent()) {
        fixture.killStandbyDaemon(
            kind.step().get(), random.nextBoolean() ? Bank.POSTGRES : Bank.MARIADB);
      } else {
        Duration window = random.nextBoolean() ? ROUND_WINDOW : INTERVAL;
        Instant due = round.plus(INTERVAL).plusMillis(random.nextLong(window.toMillis()));
        Thread.sleep(Duration.between(Instant.now(), due));
      }

      Instant cut = Instant.now();
      (ofBoth ? List.of(primary, standby) : List.of(primary))
          .parallelStream().forEach(Host::losePower);
      Instant dead = Instant.now();
      if (ofBoth) {
        fixture.boot(standby);
      }
      verifyFailover(occasion, cut, standby);
      for (Database database : DATABASES) {
        // A writer may log its last row just after the database has died.
        Instant resumed = progress(database).logSizes().ceilingKey(dead.plusSeconds(1));
        double outage = seconds(cut, Objects.requireNonNull(resumed));
        System.out.printf(
            "%s%s: %s answered after %.1f s%n",
            occasion, ofBoth ? " with the standby" : "", database, outage);
        assertThat(ofBoth || outage <= MAX_OUTAGE.toSeconds())
            .as("%s answered %.1f s after %s", database, outage, occasion)
            .isTrue();
      }
      fixture.boot(primary);
      verifyReturn(primary);
    }

    void partition() {
      Host primary = fixture.primary();
      Host standby = fixture.standby();
      List<String> old = databaseContainers(primary);
      fixture.awaitRounds();
      Instant cut = Instant.now();
      primary.cutLink();
      verifyFailover("the partition", cut, standby);
      assertThat(databaseContainers(primary)).as("the containers of the old node").isEmpty();
      for (int i = 0; i < DATABASES.size(); i++) {
        assertThat(time(primary, old.get(i), "FinishedAt"))
            .as("the end of the old task of " + DATABASES.get(i))
            .isBefore(time(standby, databaseContainers(standby).get(i), "StartedAt"));
      }
      primary.healLink();
      verifyReturn(primary);
    }

    private static Instant time(Host host, String container, String field) {
      return Instant.parse(
          host.docker("inspect", "--format={{.State." + field + "}}", container).orThrow().text());
    }

    private void verifyFailover(String occasion, Instant cut, Host standby) {
      Map<Database, Instant> reported = awaitPromotions(standby);
      DATABASES.forEach(bank::awaitRows);
      for (Database database : DATABASES) {
        Instant time = Objects.requireNonNull(reported.get(database), "the time of the copy");
        List<String> acknowledged = bank.acknowledged(database);
        Set<String> stored = bank.stored(database);
        Progress history = progress(database);
        Set<String> lost = new HashSet<>(acknowledged);
        lost.removeAll(Sets.union(stored, history.lost()));
        assertThat(bank.acknowledged(database, history.logSizes().floorEntry(time).getValue()))
            .filteredOn(lost::contains)
            .as("the rows of %s from before %s that were lost in %s", database, time, occasion)
            .isEmpty();
        bank.assertIntact(database, occasion);
        System.out.printf(
            "%s: the copy of %s was %.1f s old, and lacks %d of %d rows%n",
            occasion, database, seconds(time, cut), lost.size(), acknowledged.size());
        assertThat(Duration.between(time, cut))
            .as("the age of the copy of %s in %s", database, occasion)
            .isLessThanOrEqualTo(INTERVAL.multipliedBy(2));
        history.lost().addAll(lost);
        if (database.equals(Bank.SQLITE)) {
          lostInSqlite = lost;
        }
      }
    }

    /**
     * Returns the latest time that the cluster has reported for each copy. The report after a
     * failover has only whole seconds, but it can name a round that was not committed in time.
     */
    private Map<Database, Instant> awaitPromotions(Host standby) {
      Map<Database, Instant> reported = new HashMap<>();
      cluster.await(
          "the failover to " + standby,
          Duration.ofMinutes(4),
          () -> {
            boolean promoted = true;
            for (Database database : DATABASES) {
              JsonNode volume = fixture.volume(database).inspect();
              if (!volume.path("node").asString("").equals(standby.name())) {
                promoted = false;
                StandbyVolume.capturedAt(volume).ifPresent(time -> reported.put(database, time));
              }
            }
            return promoted;
          });
      for (Database database : DATABASES) {
        Instant promoted = fixture.volume(database).awaitPromotedTime();
        reported.merge(database, promoted, Comparators::max);
      }
      return reported;
    }

    /** The old primary keeps the lost rows in diverged copies, and becomes the standby. */
    private void verifyReturn(Host old) {
      for (Database database : DATABASES) {
        String diverged = fixture.volume(database).awaitDivergedCopy();
        if (database.equals(Bank.SQLITE)) {
          assertThat(Sets.difference(lostInSqlite, bank.storedInSqliteCopy(old, diverged)))
              .as("the lost rows that %s does not have", diverged)
              .isEmpty();
        }
        skep(fixture.manager(), "volume", "rm", "--force", diverged).orThrow();
      }
      fixture.awaitNodes();
      for (Database database : DATABASES) {
        fixture.volume(database).awaitRoundAfter(Instant.MIN);
        assertThat(fixture.volume(database).standby()).isEqualTo(old);
      }
    }

    private Progress progress(Database database) {
      return Objects.requireNonNull(progress.get(database));
    }

    @Override
    public void close() {
      sampler.close();
    }
  }
}

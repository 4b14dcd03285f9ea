package dev.skep.store.atomix;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.process.Wait;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Damages a manager's files while the manager is stopped. For every file, kind of damage and state
 * of the other managers, either no acknowledged write is lost or applied twice, or the manager
 * stays out of the cluster and reports the reason.
 *
 * <p>The system property {@code skep.damage} selects rows of the printed table. Its value is {@code
 * all} or a regular expression that is matched against the first three columns.
 */
class DamageIT {
  private static final String DEFAULT_SELECTION =
      "newest raft/store-N.log \\| bytes flipped in the middle";
  private static final String SELECTION = System.getProperty("skep.damage", DEFAULT_SELECTION);

  private static final String RAFT_SNAPSHOT = "newest raft/store-N.snapshot";
  private static final String STATE_FILE = "newest state/snapshot-N.skep";

  /** Number of writes that are acknowledged between two manager stops. */
  private static final int WRITES = 20;

  /**
   * Command that writes enough data to produce a state file and a Raft snapshot that refers to it.
   */
  private static final String FILL_COMMAND = "fill 10";

  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  /**
   * Time to wait for an election. It is long enough for the managers to elect a leader if a bug
   * allowed them to.
   */
  private static final Duration ELECTION_WAIT = Duration.ofSeconds(5);

  @TempDir Path directory;

  private record Outcome(boolean passed, String description) {
    Outcome and(Outcome next) {
      return new Outcome(passed && next.passed, description + "; " + next.description);
    }
  }

  /**
   * Damages a file and observes the outcome. The result is empty if the damage does not change the
   * file.
   */
  @FunctionalInterface
  private interface Trial {
    Optional<Outcome> run(DamagedCluster cluster, String file, Damage damage) throws Exception;
  }

  @Test
  void losesNoWritesWithTwoHealthyPeers() throws Exception {
    tryAll("two healthy peers", 3, DamageIT::damageAndRestart);
  }

  @Test
  void singleManagerEitherKeepsAllWritesOrFailsToStart() throws Exception {
    tryAll("single manager", 1, DamageIT::damageAndRestart);
  }

  @Test
  void losesNoWritesWhenRestartedWithStalePeer() throws Exception {
    tryAll("one stale peer", 3, DamageIT::damageAndRestartWithStalePeer);
  }

  private void tryAll(String scenario, int managers, Trial trial) throws Exception {
    List<String> failures = new ArrayList<>();
    Set<String> tried = new HashSet<>();
    try (DamagedCluster cluster = new DamagedCluster(directory, managers)) {
      cluster.managers().leader();
      if (!SELECTION.equals(DEFAULT_SELECTION)) {
        prepare(cluster);
      }
      for (String file : cluster.files().files().keySet()) {
        for (Damage damage : Damage.values()) {
          String row = "| %s | %s | %s |".formatted(file, damage, scenario);
          if (SELECTION.equals("all") || Pattern.compile(SELECTION).matcher(row).find()) {
            Optional<Outcome> outcome = trial.run(cluster, file, damage);
            outcome.ifPresent(o ->
                System.out.println(row + (o.passed ? " " : " FAILED: ") + o.description + " |"));
            outcome.filter(o -> !o.passed).ifPresent(o -> failures.add(row + " " + o.description));
            outcome.ifPresent(_ -> tried.add(file));
          }
        }
      }
    }
    assertThat(tried).as("the damaged files").isNotEmpty();
    if (SELECTION.equals("all")) {
      assertThat(tried).as("the damaged files").contains(RAFT_SNAPSHOT, STATE_FILE);
    }
    assertThat(failures).isEmpty();
  }

  private static void prepare(DamagedCluster cluster) throws Exception {
    assertThat(cluster.managers().leader().send(FILL_COMMAND).join()).isEqualTo("ok");
    cluster.ledger().startWriters();
    assertThat(Wait.until(TIMEOUT, () -> hasSnapshot(cluster.files()))).isTrue();
    cluster.ledger().stopWriters();
  }

  private static boolean hasSnapshot(StoreDirectory files) {
    try {
      // A Raft snapshot can precede the state file, which is written in the background.
      return files.files().keySet().containsAll(List.of(RAFT_SNAPSHOT, STATE_FILE));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Optional<Outcome> damageAndRestart(
      DamagedCluster cluster, String file, Damage damage) throws Exception {
    cluster.saveOlderCopy();
    cluster.ledger().write(WRITES);
    cluster.stopAndBackUp(List.of(cluster.victim()));
    boolean damaged = cluster.damage(file, damage);
    cluster.victim().restart();
    return damaged ? Optional.of(awaitRecovery(cluster)) : Optional.empty();
  }

  /**
   * Stops one manager while the other two acknowledge writes, then stops those two. One of them is
   * damaged and restarted together with the stale manager. The only up-to-date manager is restarted
   * last.
   */
  private static Optional<Outcome> damageAndRestartWithStalePeer(
      DamagedCluster cluster, String file, Damage damage) throws Exception {
    ManagerProcess stale = cluster.managers().all().getFirst();
    ManagerProcess upToDate = cluster.managers().all().get(1);
    cluster.saveOlderCopy();
    cluster.ledger().write(WRITES);
    cluster.stopAndBackUp(List.of(stale));
    cluster.ledger().write(WRITES);
    cluster.stopAndBackUp(List.of(upToDate, cluster.victim()));
    if (!cluster.damage(file, damage)) {
      cluster.restore();
      return Optional.empty();
    }
    cluster.victim().restart();
    stale.restart();
    Outcome first = checkConfirmedState(cluster, List.of(cluster.victim(), stale));
    upToDate.restart();
    return Optional.of(first.and(awaitRecovery(cluster)));
  }

  private static Outcome checkConfirmedState(DamagedCluster cluster, List<ManagerProcess> running)
      throws Exception {
    Wait.until(TIMEOUT, () -> running.stream().noneMatch(m -> m.tryCall("view").equals("timeout")));
    Wait.until(ELECTION_WAIT, () -> running.stream().anyMatch(DamagedCluster::servesReads));
    for (ManagerProcess manager : running) {
      if (DamagedCluster.servesReads(manager)) {
        List<String> differences = cluster.ledger().differencesAt(manager);
        return differences.isEmpty()
            ? new Outcome(true, "two managers continue with all writes")
            : new Outcome(false, "two managers continue without " + differences.size() + " writes");
      }
    }
    String reason = cluster.reason();
    return new Outcome(!reason.isEmpty(), "two managers wait: " + reason);
  }

  /**
   * Checks whether the damaged manager recovers all data, and leaves all managers healthy for the
   * next trial. Only a cluster's sole manager is allowed to fail to start.
   */
  private static Outcome awaitRecovery(DamagedCluster cluster) throws Exception {
    long start = System.nanoTime();
    boolean decided =
        Wait.until(TIMEOUT, () -> cluster.reportsCorruption() || cluster.hasRecovered());
    double seconds = (System.nanoTime() - start) / (double) TimeUnit.SECONDS.toNanos(1);
    if (decided && !cluster.reportsCorruption()) {
      List<String> differences = cluster.ledger().differences();
      if (differences.isEmpty()) {
        cluster.discardBackups();
        return new Outcome(true, "recovered all data after %.1f s".formatted(seconds));
      }
      cluster.restore();
      cluster.ledger().reset();
      return new Outcome(false, describeLostWrites(differences));
    }
    boolean expectedStartupFailure =
        cluster.managers().all().size() == 1 && cluster.reportsCorruption();
    String reason = cluster.reason();
    cluster.restore();
    List<String> differences = cluster.ledger().differences();
    cluster.ledger().reset();
    return new Outcome(
            expectedStartupFailure, (decided ? "failed to start: " : "did not recover: ") + reason)
        .and(
            differences.isEmpty()
                ? new Outcome(true, "continues after its files are restored")
                : new Outcome(
                    false, "after its files are restored, " + describeLostWrites(differences)));
  }

  private static String describeLostWrites(List<String> differences) {
    return "%d writes LOST: %s".formatted(differences.size(), differences.getFirst());
  }
}

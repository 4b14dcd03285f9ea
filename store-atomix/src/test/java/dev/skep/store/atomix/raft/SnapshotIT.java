package dev.skep.store.atomix.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.store.atomix.raft.TestCluster.Member;
import dev.skep.store.atomix.snapshot.OlderSnapshotTest;
import dev.skep.store.atomix.snapshot.SnapshotFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Logs that were cut: members that lack their beginning get the state instead. */
class SnapshotIT {
  private static final int SEGMENT = 1 << 20;

  /** Longer ones would be packed, and fill no segment. */
  private static final int LINE = 60_000;

  private static final int LINES = 250;

  /** Atomix looks every ten seconds and waits as long before it cuts. */
  private static final long CUT_SECONDS = 180;

  @TempDir Path directory;

  @Test
  void memberThatLacksWhatWasCutIsGivenTheStateAndFollows() throws Exception {
    try (TestCluster cluster =
        new TestCluster(directory).withSegments(SEGMENT).found("a", "b", "c")) {
      List<String> lines = new ArrayList<>();
      propose(cluster, lines, "first");
      cluster.awaitLines(lines);
      String absent =
          cluster.members().stream()
              .filter(m -> m != cluster.leader())
              .findFirst()
              .orElseThrow()
              .id();
      cluster.stop(absent);
      for (int i = 0; i < LINES; i++) {
        propose(cluster, lines, i + "x".repeat(LINE));
      }
      for (Member member : cluster.members()) {
        awaitCut(member.id());
      }
      propose(cluster, lines, "while away");
      cluster.start(absent, new Start.Founding(Set.of("a", "b", "c")));
      cluster.awaitLines(lines);
      assertThat(files(absent, "state", ".skep")).isNotEmpty();

      cluster.leader().node().addMember("d").get(60, TimeUnit.SECONDS);
      cluster.start("d", new Start.Joining(Set.of("a", "b", "c")));
      propose(cluster, lines, "last");
      cluster.awaitLines(lines);

      List.of("a", "b", "c", "d").forEach(cluster::stop);
      for (String id : List.of("a", "b", "c", "d")) {
        cluster.start(id, new Start.Founding(Set.of("a", "b", "c")));
      }
      propose(cluster, lines, "after a restart of all");
      cluster.awaitLines(lines);

      // The second time the leader has sent that snapshot already.
      String follower =
          List.of("a", "b", "c").stream()
              .filter(id -> !cluster.leader().id().equals(id))
              .findFirst()
              .orElseThrow();
      for (String line : List.of("once", "twice")) {
        cluster.stop(follower);
        Optional<Path> newest = newestSnapshot(follower);
        if (newest.isPresent()) {
          OlderSnapshotTest.damage(newest.get());
        }
        cluster.start(follower, new Start.Joining(Set.of("a", "b", "c")));
        propose(cluster, lines, line);
        cluster.awaitLines(lines);
      }

      // Once one that made its snapshot itself, and once one that was given it.
      String maker = absent.equals("a") ? "b" : "a";
      for (String id : List.of(maker, absent)) {
        awaitSnapshot(cluster, lines, id);
      }
      List.of("a", "b", "c", "d").forEach(cluster::stop);
      OlderSnapshotTest.damage(newestSnapshot(maker).orElseThrow());
      goesOnAlone(cluster, maker, new ArrayList<>(lines));
      cluster.stop(maker);
      goesOnAlone(cluster, absent, lines);
    }
  }

  private static void goesOnAlone(TestCluster cluster, String id, List<String> lines)
      throws Exception {
    RaftNode.forceNewCluster(cluster.settings(id));
    cluster.start(id, new Start.Joining(Set.of()));
    propose(cluster, lines, "alone");
    cluster.awaitLines(lines);
  }

  /**
   * Whoever lost its snapshot has none for a while if the state that it was given before and the
   * others' log tell it everything; it makes one when its own log is long enough to be cut.
   */
  private void awaitSnapshot(TestCluster cluster, List<String> lines, String id) throws Exception {
    if (newestSnapshot(id).isEmpty()) {
      for (int i = 0; i < 3 * SEGMENT / LINE; i++) {
        propose(cluster, lines, i + "y".repeat(LINE));
      }
      cluster.awaitLines(lines);
    }
    TestCluster.await(
        "a snapshot of " + id + " that was read",
        System.nanoTime() + TimeUnit.SECONDS.toNanos(CUT_SECONDS),
        () -> newestSnapshot(id).filter(snapshot -> Files.exists(seal(id, snapshot))).isPresent());
  }

  private Optional<Path> newestSnapshot(String id) {
    return files(id, "raft", ".snapshot").stream()
        .max(Comparator.comparingLong(file -> SnapshotFile.at(file).orElseThrow().index()));
  }

  /** The mark that a snapshot was read and found good. */
  private Path seal(String id, Path snapshot) {
    String name = snapshot.getFileName().toString().replace(".snapshot", ".seal");
    return directory.resolve(id).resolve("kept").resolve(name);
  }

  private static void propose(TestCluster cluster, List<String> lines, String line)
      throws Exception {
    cluster.leader().propose(line);
    lines.add(line);
  }

  private void awaitCut(String id) {
    long until = System.nanoTime() + TimeUnit.SECONDS.toNanos(CUT_SECONDS);
    TestCluster.await(
        "the log of " + id + " to be cut",
        until,
        () -> !Files.exists(directory.resolve(id).resolve("raft").resolve("store-1.log")));
  }

  private List<Path> files(String id, String folder, String ending) {
    try (Stream<Path> files = Files.list(directory.resolve(id).resolve(folder))) {
      return files.filter(file -> file.toString().endsWith(ending)).sorted().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}

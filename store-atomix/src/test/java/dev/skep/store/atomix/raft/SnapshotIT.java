package dev.skep.store.atomix.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.store.atomix.raft.TestCluster.Member;
import dev.skep.store.atomix.snapshot.SnapshotFile;
import dev.skep.store.atomix.snapshot.SnapshotRetentionTest;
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

/** Tests log compaction. Members that are missing compacted entries receive a snapshot instead. */
class SnapshotIT {
  private static final int SEGMENT_BYTES = 1 << 20;

  /**
   * Size of each test command in bytes. Larger commands would be compressed and would not fill a
   * segment.
   */
  private static final int LINE_BYTES = 60_000;

  private static final int LINE_COUNT = 250;

  /**
   * Timeout for log compaction. Atomix checks every ten seconds and waits another ten before it
   * compacts.
   */
  private static final long COMPACTION_TIMEOUT_SECONDS = 180;

  @TempDir Path directory;

  @Test
  void laggingMemberCatchesUpFromSnapshotAfterLogCompaction() throws Exception {
    try (TestCluster cluster =
        new TestCluster(directory).withSegmentBytes(SEGMENT_BYTES).bootstrap("a", "b", "c")) {
      List<String> lines = new ArrayList<>();
      propose(cluster, lines, "first");
      cluster.awaitLines(lines);
      String absent =
          cluster.members().stream()
              .filter(m -> !m.equals(cluster.leader()))
              .findFirst()
              .orElseThrow()
              .id();
      cluster.stop(absent);
      for (int i = 0; i < LINE_COUNT; i++) {
        propose(cluster, lines, i + "x".repeat(LINE_BYTES));
      }
      for (Member member : cluster.members()) {
        awaitCompaction(member.id());
      }
      propose(cluster, lines, "while away");
      cluster.start(absent, new StartMode.Bootstrap(Set.of("a", "b", "c")));
      cluster.awaitLines(lines);
      assertThat(files(absent, "state", ".skep")).isNotEmpty();

      cluster.leader().node().addMember("d").get(60, TimeUnit.SECONDS);
      cluster.start("d", new StartMode.Join(Set.of("a", "b", "c")));
      propose(cluster, lines, "last");
      cluster.awaitLines(lines);

      List.of("a", "b", "c", "d").forEach(cluster::stop);
      for (String id : List.of("a", "b", "c", "d")) {
        cluster.start(id, new StartMode.Bootstrap(Set.of("a", "b", "c")));
      }
      propose(cluster, lines, "after a restart of all");
      cluster.awaitLines(lines);

      // This member must keep its own snapshots until the end. A member that loses two snapshots
      // receives one from the leader, and then has no older snapshot or log to fall back to.
      String snapshotCreator = absent.equals("a") ? "b" : "a";
      String leader = cluster.leader().id();

      // In the second iteration, the leader has already sent this snapshot once.
      String follower =
          List.of("a", "b", "c").stream()
              .filter(id -> !id.equals(leader) && !id.equals(snapshotCreator))
              .findFirst()
              .orElseThrow();
      for (String line : List.of("once", "twice")) {
        cluster.stop(follower);
        Optional<Path> newest = newestSnapshot(follower);
        if (newest.isPresent()) {
          SnapshotRetentionTest.damage(newest.get());
        }
        cluster.start(follower, new StartMode.Join(Set.of("a", "b", "c")));
        propose(cluster, lines, line);
        cluster.awaitLines(lines);
      }

      // Test one member that took its own snapshot and one that received its snapshot from the
      // leader.
      for (String id : List.of(snapshotCreator, absent)) {
        awaitSnapshot(cluster, lines, id);
      }
      List.of("a", "b", "c", "d").forEach(cluster::stop);
      SnapshotRetentionTest.damage(newestSnapshot(snapshotCreator).orElseThrow());
      assertRecoversAsSingleMember(cluster, snapshotCreator, new ArrayList<>(lines));
      cluster.stop(snapshotCreator);
      assertRecoversAsSingleMember(cluster, absent, lines);
    }
  }

  private static void assertRecoversAsSingleMember(
      TestCluster cluster, String id, List<String> lines) throws Exception {
    RaftNode.forceNewCluster(cluster.settings(id));
    cluster.start(id, new StartMode.Join(Set.of()));
    propose(cluster, lines, "alone");
    cluster.awaitLines(lines);
  }

  /**
   * Waits until a member has a verified snapshot. A member that lost its snapshot can recover from
   * previously received state files and the other members' logs. It then has no snapshot until its
   * own log is long enough to be compacted.
   */
  private void awaitSnapshot(TestCluster cluster, List<String> lines, String id) throws Exception {
    if (newestSnapshot(id).isEmpty()) {
      for (int i = 0; i < 3 * SEGMENT_BYTES / LINE_BYTES; i++) {
        propose(cluster, lines, i + "y".repeat(LINE_BYTES));
      }
      cluster.awaitLines(lines);
    }
    TestCluster.await(
        "a snapshot of " + id + " to be verified",
        System.nanoTime() + TimeUnit.SECONDS.toNanos(COMPACTION_TIMEOUT_SECONDS),
        () ->
            newestSnapshot(id)
                .filter(snapshot -> Files.exists(checksumFile(id, snapshot)))
                .isPresent());
  }

  private Optional<Path> newestSnapshot(String id) {
    return files(id, "raft", ".snapshot").stream()
        .max(Comparator.comparingLong(file -> SnapshotFile.fromPath(file).orElseThrow().index()));
  }

  /** Returns the path of the checksum file, which marks a snapshot as verified. */
  private Path checksumFile(String id, Path snapshot) {
    String name = snapshot.getFileName().toString().replace(".snapshot", ".checksum");
    return directory.resolve(id).resolve("retained").resolve(name);
  }

  private static void propose(TestCluster cluster, List<String> lines, String line)
      throws Exception {
    cluster.leader().propose(line);
    lines.add(line);
  }

  private void awaitCompaction(String id) {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(COMPACTION_TIMEOUT_SECONDS);
    TestCluster.await(
        "the log of " + id + " to be compacted",
        deadline,
        () -> !Files.exists(directory.resolve(id).resolve("raft").resolve("store-1.log")));
  }

  private List<Path> files(String id, String subdirectory, String suffix) {
    try (Stream<Path> files = Files.list(directory.resolve(id).resolve(subdirectory))) {
      return files.filter(file -> file.toString().endsWith(suffix)).sorted().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}

package dev.skep.store.atomix.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;

import dev.skep.store.atomix.proposal.ProposalException;
import dev.skep.store.atomix.raft.TestCluster.Member;
import dev.skep.testbed.process.Wait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that data loss on one member's disk does not cause data loss on the other members. */
class DamagedMemberIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @TempDir Path directory;
  private final List<String> lines = new ArrayList<>();

  private void write(TestCluster cluster, int count) throws Exception {
    for (int i = 0; i < count; i++) {
      String line = "line " + lines.size();
      while (!tryWrite(cluster.leader(), line)) {
        // The leader has changed. The write failed, but the new leader may still have the entry.
        Member leader = cluster.leader();
        leader.node().barrier().get(60, TimeUnit.SECONDS);
        if (leader.stateMachine().lines().contains(line)) {
          break;
        }
      }
      lines.add(line);
    }
  }

  private static boolean tryWrite(Member leader, String line) throws Exception {
    try {
      leader.propose(line);
      return true;
    } catch (ExecutionException e) {
      assertThat(e).hasCauseInstanceOf(ProposalException.class);
      return false;
    }
  }

  /** Waits for several election timeouts and checks that no member becomes the leader. */
  private static void assertNoLeaderIsElected(TestCluster cluster) {
    assertThat(
            Wait.until(
                Duration.ofSeconds(5),
                () -> cluster.members().stream().anyMatch(m -> m.node().leader().ready())))
        .as("a leader was elected")
        .isFalse();
  }

  private Path newestSegment(String id) throws IOException {
    try (Stream<Path> files = Files.list(directory.resolve(id).resolve("raft"))) {
      return files
          .filter(file -> file.toString().endsWith(".log"))
          .max(Comparator.comparingLong(file -> file.toFile().lastModified()))
          .orElseThrow();
    }
  }

  /** Flips bits in one log entry. */
  private void damage(String id, String line) throws IOException {
    byte[] bytes = Files.readAllBytes(newestSegment(id));
    int offset = new String(bytes, java.nio.charset.StandardCharsets.ISO_8859_1).indexOf(line);
    assertThat(offset).as("offset of " + line).isPositive();
    bytes[offset] ^= 0x55;
    Files.write(newestSegment(id), bytes);
  }

  private void deleteAllFiles(String id) throws IOException {
    try (Stream<Path> files = Files.walk(directory.resolve(id))) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }

  private static StartMode joining(String... via) {
    return new StartMode.Join(Set.of(via));
  }

  @Test
  void damagedAndStaleMembersWaitForUpToDateMember() throws Exception {
    try (TestCluster cluster = new TestCluster(directory)) {
      cluster.bootstrap("a", "b", "c");
      write(cluster, 5);
      cluster.awaitLines(lines);
      cluster.stop("c");
      write(cluster, 10);
      cluster.stop("a");
      cluster.stop("b");

      damage("b", "line 7");
      Member damaged = cluster.start("b", joining("a", "c"));
      cluster.start("c", joining("a", "b"));
      assertNoLeaderIsElected(cluster);
      assertThat(damaged.node().alarmMessage())
          .get(STRING)
          .contains("committed changes up to Raft log entry");

      cluster.start("a", joining("b", "c"));
      write(cluster, 1);
      cluster.awaitLines(lines);
      TestCluster.await("the alarm to clear", () -> damaged.node().alarmMessage().isEmpty());
    }
  }

  @Test
  void damagedMemberVotesForUpToDateCandidate() throws Exception {
    try (TestCluster cluster = new TestCluster(directory)) {
      cluster.bootstrap("a", "b", "c");
      write(cluster, 10);
      cluster.awaitLines(lines);
      cluster.stop("b");
      cluster.stop("c");
      damage("b", "line 4");
      cluster.start("b", joining("a", "c"));
      write(cluster, 1);
      cluster.awaitLines(lines);
    }
  }

  @Test
  void readmittingWipedMemberRequiresQuorumOfPeers() throws Exception {
    try (TestCluster cluster = new TestCluster(directory)) {
      cluster.bootstrap("a", "b", "c");
      write(cluster, 5);
      cluster.stop("c");
      write(cluster, 5);
      cluster.stop("a");
      cluster.stop("b");

      deleteAllFiles("b");
      cluster.start("b", joining("a", "c"));
      cluster.start("c", joining("a", "b"));
      assertNoLeaderIsElected(cluster);

      cluster.start("a", joining("b", "c"));
      write(cluster, 1);
      cluster.awaitLines(lines);
      TestCluster.await(
          "three voters",
          () ->
              cluster.leader().node().members().stream().filter(MemberStatus::voter).count() == 3);
    }
  }

  @Test
  void singleMemberReportsDataLossAndRequiresForceNewCluster() throws Exception {
    try (TestCluster cluster = new TestCluster(directory)) {
      cluster.bootstrap("a");
      write(cluster, 10);
      cluster.stop("a");
      damage("a", "line 7");

      // Members that were allowed to join but are not voters yet cannot help with recovery either.
      for (StartMode mode : List.of(joining(), joining("b"))) {
        Member stuck = cluster.start("a", mode);
        assertThat(stuck.started())
            .failsWithin(TIMEOUT)
            .withThrowableOfType(ExecutionException.class)
            .withMessageContaining("committed changes since")
            .withMessageContaining("force-new-cluster");
        assertThat(stuck.node().leader().ready()).isFalse();
        cluster.stop("a");
      }

      RaftNode.forceNewCluster(cluster.settings("a"));
      cluster.start("a", joining());
      while (lines.size() > 7) {
        lines.removeLast();
      }
      write(cluster, 3);
      cluster.awaitLines(lines);
    }
  }

  @Test
  void wipedSingleMemberDoesNotBootstrapAutomatically() throws Exception {
    try (TestCluster cluster = new TestCluster(directory)) {
      cluster.bootstrap("a");
      write(cluster, 1);
      cluster.stop("a");
      deleteAllFiles("a");
      assertThat(cluster.start("a", joining()).started())
          .failsWithin(TIMEOUT)
          .withThrowableOfType(ExecutionException.class)
          .withMessageContaining("all Raft data is missing from the disk")
          .withMessageContaining("restore the data directory from a backup")
          .withMessageNotContaining("force-new-cluster");
    }
  }
}

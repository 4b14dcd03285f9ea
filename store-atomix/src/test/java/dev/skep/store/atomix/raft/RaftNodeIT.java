package dev.skep.store.atomix.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.store.atomix.log.RaftSettings;
import dev.skep.store.atomix.proposal.ProposalException;
import dev.skep.store.atomix.proposal.ProposalResult;
import dev.skep.store.atomix.raft.TestCluster.Member;
import dev.skep.store.atomix.snapshot.WriteOnceSnapshotStore;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RaftNodeIT {
  @TempDir Path directory;

  @Test
  void singleMemberRetainsCommandsAcrossRestart() throws Exception {
    try (TestCluster cluster = new TestCluster(directory).bootstrap("a")) {
      Member a = cluster.leader();
      assertThat(a.propose("one")).isEqualTo("1");
      assertThat(a.propose("two")).isEqualTo("2");
      assertThat(a.node().barrier().get(60, TimeUnit.SECONDS)).isPositive();
      cluster.stop("a");
      cluster.bootstrap("a");
      assertThat(cluster.leader().propose("three")).isEqualTo("3");
      cluster.awaitLines(List.of("one", "two", "three"));
    }
  }

  @Test
  void followerThatLosesItsLeaderWhileApplyingItsLogStartsAnElection() throws Exception {
    StartMode mode = new StartMode.Bootstrap(Set.of("a", "b", "c"));
    CompletableFuture<Void> resumed = new CompletableFuture<>();
    try (TestCluster cluster = new TestCluster(directory).bootstrap("a", "b", "c")) {
      Member leader = cluster.leader();
      List<String> followers =
          cluster.members().stream().filter(m -> !m.equals(leader)).map(Member::id).toList();
      leader.propose("one");
      cluster.awaitLines(List.of("one"));
      cluster.stop(followers.getFirst());
      try {
        cluster.start(followers.getFirst(), mode, new RecordingStateMachine(resumed));
        leader.propose("two");
        // The other follower misses an entry, so only the slow follower can win an election.
        cluster.stop(followers.getLast());
        TestCluster.await("a commit with the slow follower", () -> commits(leader, "three"));
        cluster.stop(leader.id());
        long stopped = System.nanoTime();
        TestCluster.await(
            "the election timeout to expire",
            () -> System.nanoTime() - stopped > 3 * RaftSettings.ELECTION_TIMEOUT.toNanos());
      } finally {
        resumed.complete(null);
      }
      cluster.start(followers.getLast(), mode);

      assertThat(cluster.leader().id()).isEqualTo(followers.getFirst());
    }
  }

  /** The race that overwrites a snapshot is too rare to reproduce with a running cluster. */
  @Test
  void usesTheWriteOnceSnapshotStore() throws Exception {
    try (TestCluster cluster = new TestCluster(directory).bootstrap("a")) {
      assertThat(cluster.leader().node())
          .extracting("raft.snapshotStore")
          .isInstanceOf(WriteOnceSnapshotStore.class);
    }
  }

  private static boolean commits(Member leader, String line) {
    return leader
        .node()
        .propose(line.getBytes(StandardCharsets.UTF_8))
        .handle((_, error) -> error == null)
        .join();
  }

  @Test
  void concurrentCommandsAreBatchedInOrder() throws Exception {
    try (TestCluster cluster = new TestCluster(directory).bootstrap("a", "b", "c")) {
      Member leader = cluster.leader();
      List<CompletableFuture<ProposalResult>> all = new ArrayList<>();
      List<String> lines = IntStream.range(0, 500).mapToObj(i -> "line " + i).toList();
      for (String line : lines) {
        all.add(leader.node().propose(line.getBytes(StandardCharsets.UTF_8)));
      }
      long entries = 0;
      long last = 0;
      for (CompletableFuture<ProposalResult> proposed : all) {
        long index = proposed.get(60, TimeUnit.SECONDS).index();
        entries += index == last ? 0 : 1;
        last = index;
      }
      assertThat(entries).as("number of entries after batching").isLessThan(lines.size());
      cluster.awaitLines(lines);
    }
  }

  @Test
  void replicatesCommandLargerThanMaxEntrySize() throws Exception {
    try (TestCluster cluster = new TestCluster(directory).bootstrap("a", "b", "c")) {
      String large = "x".repeat(3 * RaftSettings.MAX_ENTRY_BYTES);
      Member leader = cluster.leader();
      assertThat(leader.propose(large)).isEqualTo("1");
      assertThat(leader.propose("small")).isEqualTo("2");
      cluster.awaitLines(List.of(large, "small"));
    }
  }

  @Test
  void followerRejectsCommandsAndIdentifiesLeader() throws Exception {
    try (TestCluster cluster = new TestCluster(directory).bootstrap("a", "b", "c")) {
      Member leader = cluster.leader();
      Member follower =
          cluster.members().stream().filter(m -> !m.equals(leader)).findFirst().orElseThrow();
      TestCluster.await("a leader", () -> follower.node().leader().leader().isPresent());
      assertThatThrownBy(() -> follower.propose("x"))
          .cause()
          .isInstanceOfSatisfying(
              ProposalException.NotLeader.class, e -> assertThat(e.leader()).contains(leader.id()));
    }
  }

  @Test
  void reportsEachTermOnceAndTransfersLeadershipOnClose() throws Exception {
    try (TestCluster cluster = new TestCluster(directory).bootstrap("a", "b", "c")) {
      Member first = cluster.leader();
      first.propose("one");
      cluster.awaitLines(List.of("one"));
      cluster.stop(first.id());
      Member second = cluster.leader();
      assertThat(second.propose("two")).isEqualTo("2");
      for (Member member : List.of(first, second)) {
        assertThat(member.views().stream().filter(LeaderView::ready).map(LeaderView::term))
            .isNotEmpty()
            .doesNotHaveDuplicates();
      }
    }
  }

  @Test
  void commandsFailWithoutQuorumAndSucceedOnceItIsRestored() throws Exception {
    try (TestCluster cluster = new TestCluster(directory).bootstrap("a", "b", "c")) {
      Member leader = cluster.leader();
      leader.propose("before");
      cluster.awaitLines(List.of("before"));
      List<String> others =
          cluster.members().stream().map(Member::id).filter(id -> !id.equals(leader.id())).toList();
      others.forEach(cluster::stop);
      // Timing determines whether the command is sent before the leader detects that it has lost
      // the quorum.
      assertThatThrownBy(() -> leader.propose("unknown"))
          .cause()
          .isInstanceOfAny(
              ProposalException.OutcomeUnknown.class, ProposalException.NotLeader.class);
      TestCluster.await("the leader to step down", () -> !leader.node().leader().ready());
      assertThatThrownBy(() -> leader.propose("refused"))
          .cause()
          .isInstanceOf(ProposalException.NotLeader.class);
      cluster.start(others.getFirst(), new StartMode.Bootstrap(Set.of("a", "b", "c")));
      Member next = cluster.leader();
      next.propose("after");
      TestCluster.await(
          "the last line",
          () ->
              cluster.members().stream()
                  .allMatch(m -> m.stateMachine().lines().getLast().equals("after")));
      assertThat(next.stateMachine().lines()).startsWith("before").doesNotContain("refused");
    }
  }

  @Test
  void memberStopsAndReportsErrorWhenApplyFails() throws Exception {
    try (TestCluster cluster = new TestCluster(directory).bootstrap("a")) {
      Member a = cluster.leader();
      a.propose("fine");
      assertThatThrownBy(() -> a.propose("poison"));
      TestCluster.await("the fatal error", () -> !a.failures().isEmpty());
      assertThat(a.failures().getFirst()).hasMessage("unknown command");
      assertThat(a.stateMachine().lines()).containsExactly("fine");
      assertThatThrownBy(() -> a.propose("later"))
          .cause()
          .isInstanceOf(ProposalException.NotLeader.class);
    }
  }

  @Test
  void rejectsDirectoryThatIsInUse() throws Exception {
    try (TestCluster cluster = new TestCluster(directory).bootstrap("a")) {
      cluster.leader();
      assertThatThrownBy(() -> RaftFiles.open(cluster.settings("a")))
          .hasMessageContaining("already");
    }
  }
}

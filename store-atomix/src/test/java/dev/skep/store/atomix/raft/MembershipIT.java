package dev.skep.store.atomix.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.store.atomix.log.CorruptLogException;
import dev.skep.store.atomix.raft.TestCluster.Member;
import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.cluster.impl.DefaultRaftMember;
import io.atomix.protocols.raft.protocol.RaftResponse;
import io.atomix.protocols.raft.protocol.ReconfigureRequest;
import io.atomix.protocols.raft.protocol.ReconfigureResponse;
import io.atomix.utils.serializer.Serializer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MembershipIT {
  @TempDir Path directory;

  private static void add(TestCluster cluster, String id, String... via) throws Exception {
    cluster.leader().node().addMember(id).get(60, TimeUnit.SECONDS);
    cluster.start(id, new StartMode.Join(Set.of(via)));
    awaitVoters(cluster, id);
  }

  private static void awaitVoters(TestCluster cluster, String... ids) {
    TestCluster.await(
        "voters to include " + List.of(ids), () -> voters(cluster).containsAll(List.of(ids)));
  }

  private static Set<String> voters(TestCluster cluster) {
    return cluster.leader().node().members().stream()
        .filter(MemberStatus::voter)
        .map(MemberStatus::id)
        .collect(Collectors.toSet());
  }

  @Test
  void newMembersReceiveAllEntriesAsClusterGrows() throws Exception {
    try (TestCluster cluster = new TestCluster(directory).bootstrap("a")) {
      cluster.leader().propose("one");
      add(cluster, "b", "a");
      cluster.leader().propose("two");
      add(cluster, "c", "a", "b");
      cluster.leader().propose("three");
      cluster.awaitLines(List.of("one", "two", "three"));
      cluster.stop("a");
      cluster.leader().propose("four");
      cluster.awaitLines(List.of("one", "two", "three", "four"));
    }
  }

  /** The leader also promotes the member and may do so before the member's own request arrives. */
  @Test
  void promotionRequestWithStaleConfigurationSucceeds() throws Exception {
    try (TestCluster cluster = new TestCluster(directory).bootstrap("a")) {
      cluster.leader().propose("one");
      add(cluster, "b", "a");
      Serializer serializer = Serializer.using(PeerProtocol.MESSAGES);
      ReconfigureRequest staleRequest =
          ReconfigureRequest.builder()
              .withIndex(1)
              .withTerm(1)
              .withMember(
                  new DefaultRaftMember(MemberId.from("b"), RaftMember.Type.ACTIVE, Instant.now()))
              .build();
      // The request is rejected while the member is catching up or being promoted by the leader. A
      // real member retries in that case.
      TestCluster.await(
          "the promotion to succeed",
          () -> {
            ReconfigureResponse response =
                serializer.decode(
                    cluster
                        .member("b")
                        .transport()
                        .request(
                            "a",
                            RaftMessage.RECONFIGURE.kind(),
                            serializer.encode(staleRequest),
                            Duration.ofSeconds(60))
                        .join());
            return response.status() == RaftResponse.Status.OK;
          });
    }
  }

  @Test
  void rejectsJoinOfNodeThatWasNotAdded() throws Exception {
    try (TestCluster cluster = new TestCluster(directory).bootstrap("a")) {
      cluster.leader().propose("one");
      TestCluster.await(
          "the initial members to be recorded",
          () -> !cluster.leader().node().desiredMembers().isEmpty());
      Member unauthorized = cluster.start("x", new StartMode.Join(Set.of("a")));
      TestCluster.await("the join to be rejected", () -> !unauthorized.removals().isEmpty());
      assertThat(voters(cluster)).containsExactly("a");
      assertThat(unauthorized.stateMachine().lines()).isEmpty();
    }
  }

  @Test
  void removingDeadMemberShrinksQuorum() throws Exception {
    try (TestCluster cluster = new TestCluster(directory).bootstrap("a", "b", "c")) {
      cluster.leader().propose("one");
      awaitVoters(cluster, "a", "b", "c");
      cluster.stop("c");
      cluster.leader().node().removeMember("c").get(60, TimeUnit.SECONDS);
      TestCluster.await("the member to be removed", () -> voters(cluster).equals(Set.of("a", "b")));
      cluster.leader().node().removeMember("b").get(60, TimeUnit.SECONDS);
      TestCluster.await(
          "the member to be removed", () -> cluster.leader().node().members().size() == 1);
      assertThat(cluster.leader().propose("two")).isEqualTo("2");
    }
  }

  @Test
  void removedMemberIsNotifiedImmediatelyOrOnRestart() throws Exception {
    try (TestCluster cluster = new TestCluster(directory).bootstrap("a", "b", "c", "d")) {
      cluster.leader().propose("one");
      cluster.awaitLines(List.of("one"));
      List<String> followers =
          cluster.members().stream()
              .filter(m -> !m.equals(cluster.leader()))
              .map(Member::id)
              .toList();
      String live = followers.get(0);
      String dead = followers.get(1);
      cluster.stop(dead);
      cluster.leader().node().removeMember(live).get(60, TimeUnit.SECONDS);
      cluster.leader().node().removeMember(dead).get(60, TimeUnit.SECONDS);
      TestCluster.await(
          "the removal notification", () -> !cluster.member(live).removals().isEmpty());
      TestCluster.await("the members to be removed", () -> voters(cluster).size() == 2);
      Member restarted = cluster.start(dead, new StartMode.Bootstrap(Set.of("a", "b", "c", "d")));
      TestCluster.await("the removal notification", () -> !restarted.removals().isEmpty());
      assertThat(voters(cluster)).hasSize(2).doesNotContain(live, dead);
    }
  }

  @Test
  void removedLeaderTransfersLeadershipFirst() throws Exception {
    try (TestCluster cluster = new TestCluster(directory).bootstrap("a", "b", "c")) {
      Member first = cluster.leader();
      first.propose("one");
      cluster.awaitLines(List.of("one"));
      first.node().removeMember(first.id()).get(60, TimeUnit.SECONDS);
      TestCluster.await("the removal notification", () -> !first.removals().isEmpty());
      cluster.stop(first.id());
      assertThat(cluster.leader().propose("two")).isEqualTo("2");
      TestCluster.await("the member to be removed", () -> voters(cluster).size() == 2);
    }
  }

  @Test
  void lastMemberCannotBeRemoved() throws Exception {
    try (TestCluster cluster = new TestCluster(directory).bootstrap("a")) {
      cluster.leader().propose("one");
      cluster.leader().node().removeMember("a").get(60, TimeUnit.SECONDS);
      assertThat(cluster.leader().propose("two")).isEqualTo("2");
    }
  }

  @Test
  void forcedNewClusterKeepsAllEntriesAndAcceptsNewMembers() throws Exception {
    try (TestCluster cluster = new TestCluster(directory).bootstrap("a", "b", "c")) {
      cluster.leader().propose("one");
      cluster.awaitLines(List.of("one"));
      List.of("a", "b", "c").forEach(cluster::stop);
      RaftNode.forceNewCluster(cluster.settings("b"));
      cluster.start("b", new StartMode.Bootstrap(Set.of("a", "b", "c")));
      assertThat(cluster.leader().propose("two")).isEqualTo("2");
      TestCluster.await(
          "the other members to be dropped",
          () -> cluster.leader().node().desiredMembers().equals(Set.of("b")));
      add(cluster, "d", "b");
      cluster.leader().propose("three");
      cluster.awaitLines(List.of("one", "two", "three"));
    }
  }

  @Test
  void nonVoterCannotForceNewCluster() throws Exception {
    try (TestCluster cluster = new TestCluster(directory)) {
      cluster.start("x", new StartMode.Join(Set.of("nobody")));
      TestCluster.await(
          "the initial configuration",
          () ->
              cluster.member("x").node().members().stream().anyMatch(m -> m.id().equals("nobody")));
      cluster.stop("x");
      assertThatThrownBy(() -> RaftNode.forceNewCluster(cluster.settings("x")))
          .isInstanceOf(CorruptLogException.class)
          .hasMessageContaining("was not a voter");
    }
  }

  @Test
  void formerMembersThatRegainAQuorumCannotOverwriteAForcedCluster() throws Exception {
    try (TestCluster cluster = new TestCluster(directory).bootstrap("a", "b", "c")) {
      cluster.leader().propose("one");
      cluster.awaitLines(List.of("one"));
      List.of("a", "b", "c").forEach(cluster::stop);
      RaftNode.forceNewCluster(cluster.settings("a"));
      // Each restart gives the former members a later term.
      for (int i = 0; i < 3; i++) {
        cluster.start("b", new StartMode.Join(Set.of()));
        cluster.start("c", new StartMode.Join(Set.of()));
        cluster.leader().propose("lost " + i);
        if (i < 2) {
          List.of("b", "c").forEach(cluster::stop);
        }
      }

      cluster.start("a", new StartMode.Join(Set.of()));
      TestCluster.await(
          "a to lead its own cluster", () -> cluster.member("a").node().leader().ready());
      assertThat(cluster.member("a").propose("two")).isEqualTo("2");
    }
  }
}

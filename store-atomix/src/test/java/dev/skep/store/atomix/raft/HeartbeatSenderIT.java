package dev.skep.store.atomix.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.store.atomix.log.RaftSettings;
import dev.skep.store.atomix.raft.TestCluster.Member;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.AppendResponse;
import io.atomix.protocols.raft.protocol.RaftResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the requests that a leader sends when it has no entries to replicate. Only member {@code a}
 * ever starts an election.
 */
@Timeout(90)
class HeartbeatSenderIT {
  private static final Duration NEVER = Duration.ofHours(1);

  /**
   * Number of test rounds. Keep-alives also propagate the commit index, but the test would time out
   * if it had to wait for one in every round.
   */
  private static final int ROUNDS = 30;

  @TempDir Path directory;

  private TestCluster cluster(Duration heartbeat) throws Exception {
    return new TestCluster(directory)
        .withTiming(defaults ->
            defaults.nodeId().equals("a")
                ? defaults.withHeartbeatInterval(heartbeat)
                : defaults.withElectionTimeout(NEVER))
        .bootstrap("b", "c", "a");
  }

  @Test
  void followersLearnCommitIndexWithoutWaitingForHeartbeat() throws Exception {
    try (TestCluster cluster = cluster(Duration.ofSeconds(10))) {
      RaftNode leader = cluster.leader().node();
      for (int round = 0; round < ROUNDS; round++) {
        awaitApplied(cluster, leader.propose(new byte[] {'x'}).get().index());
        long barrier = leader.barrier().get();
        leader.announceCommitIndex();
        awaitApplied(cluster, barrier);
      }
    }
  }

  private static void awaitApplied(TestCluster cluster, long index) throws Exception {
    for (Member member : cluster.members()) {
      member.node().awaitApplied(index).get();
    }
  }

  @Test
  void sendsOneRequestPerHeartbeat() throws Exception {
    int requests = 16;
    try (TestCluster cluster = cluster(RaftSettings.HEARTBEAT_INTERVAL)) {
      awaitApplied(cluster, cluster.leader().node().propose(new byte[] {'x'}).get().index());
      CountDownLatch received = new CountDownLatch(requests);
      long begin = System.nanoTime();
      cluster
          .member("b")
          .transport()
          .registerHandler(
              RaftMessage.APPEND.kind(),
              (_, body) -> {
                received.countDown();
                return CompletableFuture.completedFuture(
                    accepted(PeerProtocol.MESSAGES.deserialize(body)));
              });
      received.await();
      long intervals = (System.nanoTime() - begin) / RaftSettings.HEARTBEAT_INTERVAL.toNanos();
      // A slow machine only increases the number of intervals. Unmodified Atomix sends at least two
      // requests per interval.
      assertThat(intervals).isGreaterThan(requests / 2 + 1);
    }
  }

  @Test
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void leaderWithLongElectionTimeoutClosesEvenIfNoFollowerTakesOver() throws Exception {
    try (TestCluster cluster = cluster(RaftSettings.HEARTBEAT_INTERVAL)) {
      awaitApplied(cluster, cluster.leader().node().propose(new byte[] {'x'}).get().index());
      cluster.stop("a");
      Member successor = cluster.leader();
      cluster.members().forEach(m -> m.transport().unregisterHandler(RaftMessage.TAKE_OVER.kind()));

      cluster.stop(successor.id());
    }
  }

  private static byte[] accepted(AppendRequest request) {
    return PeerProtocol.MESSAGES.serialize(
        AppendResponse.builder()
            .withStatus(RaftResponse.Status.OK)
            .withTerm(request.term())
            .withSucceeded(true)
            .withLastLogIndex(request.prevLogIndex() + request.entries().size())
            .build());
  }
}

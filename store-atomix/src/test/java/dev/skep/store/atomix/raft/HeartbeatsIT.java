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

/** What a leader sends when it has no entries to send. Only member a ever asks for votes. */
@Timeout(90)
class HeartbeatsIT {
  private static final Duration NEVER = Duration.ofHours(1);

  /** Keep-alives tell of commits, too, but so many of them take longer than a test may. */
  private static final int ROUNDS = 30;

  @TempDir Path directory;

  private TestCluster cluster(Duration heartbeat) throws Exception {
    return new TestCluster(directory)
        .withTiming(usual ->
            usual.nodeId().equals("a")
                ? usual.withHeartbeatInterval(heartbeat)
                : usual.withElectionTimeout(NEVER))
        .found("b", "c", "a");
  }

  @Test
  void followersHearOfCommitsWithoutWaitingForAHeartbeat() throws Exception {
    try (TestCluster cluster = cluster(Duration.ofSeconds(10))) {
      RaftNode leader = cluster.leader().node();
      for (int round = 0; round < ROUNDS; round++) {
        awaitApplied(cluster, leader.propose(new byte[] {'x'}).get().index());
        long barrier = leader.barrier().get();
        leader.announce();
        awaitApplied(cluster, barrier);
      }
    }
  }

  private static void awaitApplied(TestCluster cluster, long index) throws Exception {
    for (Member member : cluster.members()) {
      member.node().applied(index).get();
    }
  }

  @Test
  void aHeartbeatIsOneRequest() throws Exception {
    int requests = 16;
    try (TestCluster cluster = cluster(RaftSettings.HEARTBEAT_INTERVAL)) {
      awaitApplied(cluster, cluster.leader().node().propose(new byte[] {'x'}).get().index());
      CountDownLatch heard = new CountDownLatch(requests);
      long begin = System.nanoTime();
      cluster
          .member("b")
          .transport()
          .handle(
              RaftMessage.APPEND.kind(),
              (_, body) -> {
                heard.countDown();
                return CompletableFuture.completedFuture(
                    accepted(PeerProtocol.MESSAGES.deserialize(body)));
              });
      heard.await();
      long beats = (System.nanoTime() - begin) / RaftSettings.HEARTBEAT_INTERVAL.toNanos();
      // A slow machine only makes them more. Atomix alone sends at least two requests for each.
      assertThat(beats).isGreaterThan(requests / 2 + 1);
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

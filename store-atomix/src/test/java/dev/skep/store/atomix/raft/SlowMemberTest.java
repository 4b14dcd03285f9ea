package dev.skep.store.atomix.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.store.atomix.TestAuthority;
import dev.skep.store.atomix.log.RaftSettings;
import dev.skep.store.atomix.transport.PeerTransport;
import dev.skep.store.atomix.transport.RejectionLogger;
import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.cluster.impl.DefaultRaftMember;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.AppendResponse;
import io.atomix.protocols.raft.protocol.ConfigureResponse;
import io.atomix.protocols.raft.protocol.JoinRequest;
import io.atomix.protocols.raft.protocol.JoinResponse;
import io.atomix.protocols.raft.protocol.RaftResponse;
import io.atomix.utils.serializer.Serializer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a real leader with a simulated new member that initially does not respond. */
class SlowMemberTest {
  @TempDir Path directory;
  private final Serializer serializer = Serializer.using(PeerProtocol.MESSAGES);
  private final Map<String, InetSocketAddress> addresses = new ConcurrentHashMap<>();
  private final AtomicBoolean configured = new AtomicBoolean();
  private final AtomicInteger appendCount = new AtomicInteger();
  private PeerTransport leaderTransport;
  private PeerTransport slowTransport;

  /** Index of the last entry in the new member's log. */
  private long lastIndex;

  @BeforeEach
  void open() throws Exception {
    TestAuthority authority = new TestAuthority();
    leaderTransport = transport(authority, "leader");
    slowTransport = transport(authority, "slow");
  }

  private PeerTransport transport(TestAuthority authority, String id) throws Exception {
    PeerTransport transport =
        PeerTransport.open(
            new PeerTransport.Settings(
                id,
                new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0),
                peer -> Optional.ofNullable(addresses.get(peer)),
                authority.manager(id),
                TestAuthority.verifier(),
                RejectionLogger.create()));
    addresses.put(id, transport.localAddress());
    return transport;
  }

  @AfterEach
  void close() {
    leaderTransport.close();
    slowTransport.close();
  }

  /**
   * Starts a leader and adds a member that ignores the first configuration request and the given
   * number of append requests.
   */
  private RaftNode join(int ignoredAppends, Duration timeout) throws Exception {
    RaftNode leader =
        RaftNode.open(
            RaftSettings.defaults("leader", directory)
                .withElectionTimeout(timeout)
                .withHeartbeatInterval(Duration.ofMillis(20)),
            leaderTransport,
            new RecordingStateMachine(),
            new RaftListener() {
              @Override
              public void onLeaderChanged(LeaderView view) {}

              @Override
              public void onRemoved() {}

              @Override
              public void onFailed(Throwable cause) {
                throw new AssertionError(cause);
              }
            });
    leader.start(new StartMode.Bootstrap(Set.of("leader")));
    TestCluster.await("a leader", () -> leader.leader().ready());
    long elected = System.nanoTime();
    TestCluster.await(
        "four election timeouts to elapse",
        () -> System.nanoTime() - elected > 4 * timeout.toNanos());
    leader.propose("one".getBytes(StandardCharsets.UTF_8)).get(60, TimeUnit.SECONDS);
    leader.addMember("slow").get(60, TimeUnit.SECONDS);
    slowTransport.registerHandler(
        RaftMessage.CONFIGURE.kind(),
        (_, _) ->
            configured.getAndSet(true)
                ? respond(ConfigureResponse.builder().withStatus(RaftResponse.Status.OK).build())
                : new CompletableFuture<>());
    slowTransport.registerHandler(
        RaftMessage.APPEND.kind(),
        (_, body) ->
            appendCount.incrementAndGet() > ignoredAppends
                ? respond(handleAppend(serializer.decode(body)))
                : new CompletableFuture<>());
    byte pingKind = 0;
    slowTransport.registerHandler(pingKind, (_, body) -> CompletableFuture.completedStage(body));
    leaderTransport
        .request("slow", pingKind, new byte[0], Duration.ofSeconds(60))
        .get(60, TimeUnit.SECONDS);
    JoinRequest request =
        JoinRequest.builder()
            .withMember(
                new DefaultRaftMember(
                    MemberId.from("slow"), RaftMember.Type.PROMOTABLE, Instant.now()))
            .build();
    byte[] responseBytes =
        slowTransport
            .request(
                "leader",
                RaftMessage.JOIN.kind(),
                serializer.encode(request),
                Duration.ofSeconds(60))
            .get(60, TimeUnit.SECONDS);
    JoinResponse response = serializer.decode(responseBytes);
    assertThat(response.status()).isEqualTo(RaftResponse.Status.OK);
    return leader;
  }

  private CompletionStage<byte[]> respond(RaftResponse response) {
    return CompletableFuture.completedStage(serializer.encode(response));
  }

  private synchronized AppendResponse handleAppend(AppendRequest request) {
    boolean matchesLog = request.prevLogIndex() <= lastIndex;
    if (matchesLog) {
      lastIndex = request.prevLogIndex() + request.entries().size();
    }
    return AppendResponse.builder()
        .withStatus(RaftResponse.Status.OK)
        .withTerm(request.term())
        .withSucceeded(matchesLog)
        .withLastLogIndex(lastIndex)
        .build();
  }

  @Test
  void initiallyUnresponsiveMemberIsPromotedAndReceivesHeartbeats() throws Exception {
    try (RaftNode leader = join(1, Duration.ofMillis(600))) {
      TestCluster.await(
          "the member to become a voter",
          () -> leader.members().stream().anyMatch(m -> m.id().equals("slow") && m.voter()));
      int before = appendCount.get();
      // Without heartbeats, an append request would arrive only once per second.
      TestCluster.await("heartbeats", () -> appendCount.get() > before + 100);
      leader.propose("two".getBytes(StandardCharsets.UTF_8)).get(60, TimeUnit.SECONDS);
    }
  }

  /**
   * A non-voter never requests votes, so the leader has no other way to detect that it has
   * recovered.
   */
  @Test
  void leaderDoesNotBackOffFromUnresponsiveNonVoter() throws Exception {
    try (RaftNode leader = join(Integer.MAX_VALUE, Duration.ofMillis(100))) {
      // Unmodified Atomix would have sent only twelve requests before the timeout.
      TestCluster.await("twenty requests", () -> appendCount.get() >= 20);
      assertThat(leader.leader().ready()).isTrue();
    }
  }
}

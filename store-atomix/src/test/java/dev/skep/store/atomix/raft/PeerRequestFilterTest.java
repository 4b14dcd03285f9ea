package dev.skep.store.atomix.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.store.atomix.TestAuthority;
import dev.skep.store.atomix.log.RaftSettings;
import dev.skep.store.atomix.proposal.RaftCommand;
import dev.skep.store.atomix.transport.PeerException;
import dev.skep.store.atomix.transport.PeerException.DeliveryStatus;
import dev.skep.store.atomix.transport.PeerTransport;
import dev.skep.store.atomix.transport.RejectionLogger;
import dev.skep.testbed.ReservedPorts;
import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.ReadConsistency;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.AppendResponse;
import io.atomix.protocols.raft.protocol.PollRequest;
import io.atomix.protocols.raft.protocol.PollResponse;
import io.atomix.protocols.raft.protocol.RaftResponse;
import io.atomix.protocols.raft.protocol.VoteRequest;
import io.atomix.protocols.raft.protocol.VoteResponse;
import io.atomix.protocols.raft.storage.log.entry.CommandEntry;
import io.atomix.protocols.raft.storage.log.entry.InitializeEntry;
import io.atomix.protocols.raft.storage.log.entry.OpenSessionEntry;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import io.atomix.utils.serializer.Serializer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests one real member, {@code m}, whose peers are simulated by the test. */
class PeerRequestFilterTest {
  private static final long SESSION = 2;

  @TempDir Path directory;
  private final Serializer serializer = Serializer.using(PeerProtocol.MESSAGES);
  private final Map<String, InetSocketAddress> addresses = new ConcurrentHashMap<>();
  private final Map<String, PeerTransport> peers = new HashMap<>();
  private TestAuthority authority;
  private RecordingStateMachine stateMachine;
  private RaftNode node;
  private PeerTransport memberTransport;

  @BeforeEach
  void open() throws Exception {
    authority = new TestAuthority();
    for (String id : List.of("a", "b", "stranger")) {
      peers.put(id, transport(id));
    }
    memberTransport = transport("m");
    start();
  }

  private PeerTransport transport(String id) throws Exception {
    InetSocketAddress known = addresses.get(id);
    PeerTransport transport =
        PeerTransport.open(
            new PeerTransport.Settings(
                id,
                known == null
                    ? new InetSocketAddress(
                        InetAddress.ofLiteral("127.0.0.1"), ReservedPorts.reserve())
                    : known,
                peer -> Optional.ofNullable(addresses.get(peer)),
                authority.manager(id),
                TestAuthority.verifier(),
                RejectionLogger.create()));
    addresses.put(id, transport.localAddress());
    return transport;
  }

  private void start() throws Exception {
    stateMachine = new RecordingStateMachine();
    node =
        RaftNode.open(
            // The member must never start an election during these tests.
            RaftSettings.defaults("m", directory)
                .withElectionTimeout(Duration.ofMinutes(1))
                .withHeartbeatInterval(Duration.ofSeconds(10)),
            memberTransport,
            stateMachine,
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
    node.start(new StartMode.Bootstrap(Set.of("m", "a", "b")));
  }

  @AfterEach
  void close() {
    node.close();
    memberTransport.close();
    peers.values().forEach(PeerTransport::close);
  }

  /**
   * Stops the member and waits until its peers have disconnected, so that no request is sent on a
   * closed connection.
   */
  private void stop() {
    node.close();
    memberTransport.close();
    TestCluster.await(
        "the peers to disconnect",
        () -> peers.values().stream().noneMatch(peer -> peer.isConnected("m")));
  }

  private void restart() throws Exception {
    stop();
    memberTransport = transport("m");
    start();
  }

  /**
   * Sends a request, retrying if it could not be sent, because a peer backs off after its
   * connection closes.
   */
  @SuppressWarnings("TypeParameterUnusedInFormals") // The message determines the type.
  private <R> R send(String peer, RaftMessage message, Object request) throws Exception {
    PeerTransport from = Objects.requireNonNull(peers.get(peer));
    byte[] bytes = serializer.encode(request);
    AtomicReference<byte[]> response = new AtomicReference<>(new byte[0]);
    TestCluster.await(
        "the request to be sent",
        () -> {
          var pending = from.request("m", message.kind(), bytes, Duration.ofSeconds(30));
          boolean sent = !wasNotSent(pending);
          if (sent) {
            response.set(pending.join());
          }
          return sent;
        });
    return serializer.decode(response.get());
  }

  private static boolean wasNotSent(CompletableFuture<byte[]> response) {
    Throwable failure =
        response.handle((bytes, error) -> error).orTimeout(60, TimeUnit.SECONDS).join();
    return failure instanceof PeerException peerFailure
        && peerFailure.deliveryStatus() == DeliveryStatus.NOT_SENT;
  }

  private boolean vote(String peer, String candidate, long term, long index, long logTerm)
      throws Exception {
    VoteResponse response =
        send(
            peer,
            RaftMessage.VOTE,
            VoteRequest.builder()
                .withTerm(term)
                .withCandidate(MemberId.from(candidate))
                .withLastLogIndex(index)
                .withLastLogTerm(logTerm)
                .build());
    return response.voted();
  }

  private AppendResponse append(
      String leader, long term, long prevIndex, long prevTerm, long commit, RaftLogEntry... entries)
      throws Exception {
    return send(
        leader,
        RaftMessage.APPEND,
        AppendRequest.builder()
            .withTerm(term)
            .withLeader(MemberId.from(leader))
            .withPrevLogIndex(prevIndex)
            .withPrevLogTerm(prevTerm)
            .withEntries(new ArrayList<>(List.of(entries)))
            .withCommitIndex(commit)
            .build());
  }

  private static RaftLogEntry initializeEntry(long term) {
    return new InitializeEntry(term, 1);
  }

  private static RaftLogEntry session(long term) {
    return new OpenSessionEntry(
        term,
        1,
        "a",
        AtomixLeader.SERVICE_NAME,
        "skep",
        ReplicatedService.Type.encodedConfig(),
        ReadConsistency.LINEARIZABLE,
        30_000,
        30_000);
  }

  private static RaftLogEntry command(long term, long sequence, String line) {
    byte[] payload =
        RaftCommand.encode(
            new RaftCommand.Batch(List.of(line.getBytes(StandardCharsets.UTF_8)), false));
    return new CommandEntry(term, 1, SESSION, sequence, ReplicatedService.operation(payload));
  }

  private void awaitLines(String... lines) {
    TestCluster.await("the expected lines", () -> stateMachine.lines().equals(List.of(lines)));
  }

  @Test
  void doesNotApplyPrefetchedEntriesOfFormerLeader() throws Exception {
    assertThat(
            append(
                    "a",
                    1,
                    0,
                    0,
                    0,
                    initializeEntry(1),
                    session(1),
                    command(1, 1, "one"),
                    command(1, 2, "x"))
                .succeeded())
        .isTrue();
    append("a", 1, 4, 1, 2);
    // The next leader has the third entry but not the fourth.
    append("b", 2, 3, 1, 2, initializeEntry(2), command(2, 2, "two, longer than it was"));
    append("b", 2, 5, 2, 5, command(2, 3, "three"));
    append("b", 2, 6, 2, 6);
    awaitLines("one", "two, longer than it was", "three");
  }

  @Test
  void doesNotApplyReplacedEntriesAfterRestart() throws Exception {
    append(
        "a", 1, 0, 0, 0, initializeEntry(1), session(1), command(1, 1, "one"), command(1, 2, "x"));
    append("a", 1, 4, 1, 3);
    awaitLines("one");
    restart();
    append("b", 2, 3, 1, 2, initializeEntry(2), command(2, 2, "two, longer than it was"));
    append("b", 2, 5, 2, 5, command(2, 3, "three"));
    append("b", 2, 6, 2, 6);
    awaitLines("one", "two, longer than it was", "three");
  }

  @Test
  void grantsOneVotePerTermAcrossAppendsAndRestarts() throws Exception {
    assertThat(vote("a", "a", 5, 0, 0)).isTrue();
    assertThat(vote("b", "b", 5, 0, 0)).isFalse();
    append("a", 5, 0, 0, 0);
    restart();
    assertThat(vote("b", "b", 5, 10, 5)).isFalse();
    assertThat(vote("b", "b", 6, 10, 5)).isTrue();
  }

  @Test
  void nonMemberGetsNoVoteAndDoesNotAdvanceTerm() throws Exception {
    assertThat(vote("stranger", "stranger", 50, 100, 40)).isFalse();
    PollResponse polled =
        send(
            "stranger",
            RaftMessage.POLL,
            PollRequest.builder()
                .withTerm(50)
                .withCandidate(MemberId.from("stranger"))
                .withLastLogIndex(100)
                .withLastLogTerm(40)
                .build());
    assertThat(polled.accepted()).isFalse();
    assertThat(polled.term()).isZero();
    assertThat(vote("a", "a", 1, 0, 0)).isTrue();
  }

  @Test
  void rejectsRequestThatImpersonatesAnotherPeer() {
    assertThatThrownBy(() -> vote("a", "b", 3, 0, 0))
        .hasMessageContaining("a sent a request that claims to be from b");
    assertThatThrownBy(() ->
            send(
                "b",
                RaftMessage.APPEND,
                AppendRequest.builder()
                    .withTerm(1)
                    .withLeader(MemberId.from("a"))
                    .withPrevLogIndex(0)
                    .withPrevLogTerm(0)
                    .withEntries(new ArrayList<>())
                    .withCommitIndex(0)
                    .build()))
        .hasMessageContaining("b sent a request that claims to be from a");
  }

  @Test
  void deniesVoteToCandidateBehindSnapshotWhenLogIsEmpty() throws Exception {
    stop();
    try (var hardStateStore =
        dev.skep.store.atomix.log.HardStateStore.open(directory.resolve("hard-state"), "m")) {
      hardStateStore.recordSnapshot(100, 7);
    }
    memberTransport = transport("m");
    start();
    assertThat(vote("a", "a", 9, 99, 7)).isFalse();
    assertThat(vote("a", "a", 9, 100, 6)).isFalse();
    assertThat(vote("b", "b", 9, 100, 7)).isTrue();
  }

  @Test
  void reportsFailureWhenAppendDoesNotMatchLog() throws Exception {
    AppendResponse response = append("a", 1, 7, 1, 0, initializeEntry(1));
    assertThat(response.status()).isEqualTo(RaftResponse.Status.OK);
    assertThat(response.succeeded()).isFalse();
    assertThat(response.lastLogIndex()).isZero();
  }

  /**
   * A node deletes its files when it is notified that it is not a member, so only a leader with
   * up-to-date state may send that response.
   */
  @Test
  void leaderDoesNotRejectJoinBeforeApplyingItsLog() {
    Set<String> old = Set.of("a");
    assertThat(PeerRequestFilter.JoinDecision.of(false, true, old, "b"))
        .isEqualTo(PeerRequestFilter.JoinDecision.ACCEPT);
    assertThat(PeerRequestFilter.JoinDecision.of(false, false, old, "b"))
        .isEqualTo(PeerRequestFilter.JoinDecision.RETRY_LATER);
    assertThat(PeerRequestFilter.JoinDecision.of(true, true, old, "b"))
        .isEqualTo(PeerRequestFilter.JoinDecision.REJECT);
    assertThat(PeerRequestFilter.JoinDecision.of(true, false, Set.of("a", "b"), "b"))
        .isEqualTo(PeerRequestFilter.JoinDecision.ACCEPT);
    assertThat(PeerRequestFilter.JoinDecision.of(true, true, Set.of(), "b"))
        .isEqualTo(PeerRequestFilter.JoinDecision.ACCEPT);
  }
}

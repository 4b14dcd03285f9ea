package dev.skep.store.atomix.raft;

import dev.skep.store.atomix.TestAuthority;
import dev.skep.store.atomix.log.RaftSettings;
import dev.skep.store.atomix.transport.PeerTransport;
import dev.skep.store.atomix.transport.RejectionLogger;
import dev.skep.testbed.ReservedPorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * A Raft cluster whose members run in one process and communicate over loopback. Each member has a
 * {@link RecordingStateMachine}.
 */
final class TestCluster implements AutoCloseable {
  static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(60);

  private final TestAuthority authority = new TestAuthority();
  private final Path directory;
  private final Map<String, InetSocketAddress> addresses = new ConcurrentHashMap<>();
  private final Map<String, Member> members = new ConcurrentHashMap<>();
  private int segmentBytes = 8 << 20;
  private UnaryOperator<RaftSettings> timing = UnaryOperator.identity();

  TestCluster(Path directory) throws GeneralSecurityException, IOException {
    this.directory = directory;
  }

  TestCluster withSegmentBytes(int bytes) {
    segmentBytes = bytes;
    return this;
  }

  TestCluster withTiming(UnaryOperator<RaftSettings> customizer) {
    timing = customizer;
    return this;
  }

  /** A running member and the notifications that it has emitted. */
  record Member(
      String id,
      PeerTransport transport,
      RaftNode node,
      RecordingStateMachine stateMachine,
      List<LeaderView> views,
      List<Throwable> failures,
      List<String> removals,
      CompletableFuture<Void> started)
      implements AutoCloseable {
    String propose(String line) throws Exception {
      return new String(
          node.propose(line.getBytes(StandardCharsets.UTF_8)).get(60, TimeUnit.SECONDS).result(),
          StandardCharsets.UTF_8);
    }

    @Override
    public void close() {
      node.close();
      transport.close();
    }
  }

  RaftSettings settings(String id) {
    return timing
        .apply(RaftSettings.defaults(id, directory.resolve(id)))
        .withCommandTimeout(Duration.ofSeconds(3))
        .withSegmentBytes(segmentBytes);
  }

  /** Opens and starts a member without waiting for it to become ready. */
  Member start(String id, StartMode mode) throws Exception {
    return start(id, mode, new RecordingStateMachine());
  }

  Member start(String id, StartMode mode, RecordingStateMachine stateMachine) throws Exception {
    InetSocketAddress known = addresses.get(id);
    PeerTransport transport =
        PeerTransport.open(
            new PeerTransport.Settings(
                id,
                new InetSocketAddress(
                    InetAddress.ofLiteral("127.0.0.1"),
                    known == null ? ReservedPorts.reserve() : known.getPort()),
                peer -> Optional.ofNullable(addresses.get(peer)),
                authority.manager(id),
                TestAuthority.verifier(),
                RejectionLogger.create()));
    addresses.put(id, transport.localAddress());

    List<LeaderView> views = new CopyOnWriteArrayList<>();
    List<Throwable> failures = new CopyOnWriteArrayList<>();
    List<String> removals = new CopyOnWriteArrayList<>();
    RaftNode node;
    try {
      node =
          RaftNode.open(
              settings(id),
              transport,
              stateMachine,
              new RaftListener() {
                @Override
                public void onLeaderChanged(LeaderView view) {
                  views.add(view);
                }

                @Override
                public void onRemoved() {
                  removals.add(id);
                }

                @Override
                public void onFailed(Throwable cause) {
                  failures.add(cause);
                }
              });
    } catch (IOException | RuntimeException e) {
      transport.close();
      throw e;
    }
    Member member =
        new Member(id, transport, node, stateMachine, views, failures, removals, node.start(mode));
    members.put(id, member);
    return member;
  }

  /** Starts the initial members of a new cluster. */
  TestCluster bootstrap(String... ids) throws Exception {
    for (String id : ids) {
      start(id, new StartMode.Bootstrap(Set.of(ids)));
    }
    return this;
  }

  Member member(String id) {
    Member member = members.get(id);
    if (member == null) {
      throw new IllegalArgumentException(id + " is not running");
    }
    return member;
  }

  Collection<Member> members() {
    return members.values();
  }

  void stop(String id) {
    member(id).close();
    members.remove(id);
  }

  /** Waits until a leader is ready to accept commands, and returns it. */
  Member leader() {
    await("a leader", () -> members.values().stream().anyMatch(m -> m.node.leader().ready()));
    return members.values().stream()
        .filter(m -> m.node.leader().ready())
        .max((a, b) -> Long.compare(a.node.leader().term(), b.node.leader().term()))
        .orElseGet(this::leader);
  }

  /** Waits until every member has applied exactly the given commands. */
  void awaitLines(List<String> lines) {
    try {
      await(
          "all members to apply the expected lines",
          () -> members.values().stream().allMatch(m -> m.stateMachine.lines().equals(lines)));
    } catch (AssertionError e) {
      throw new AssertionError(e.getMessage() + describe(), e);
    }
  }

  private String describe() {
    return members.values().stream()
        .map(m ->
            "\n"
                + m.id
                + ": "
                + m.stateMachine.lines().size()
                + " lines, "
                + m.node.describe().join())
        .collect(Collectors.joining());
  }

  static void await(String description, BooleanSupplier condition) {
    await(description, System.nanoTime() + TIMEOUT_NANOS, condition);
  }

  static void await(String description, long deadline, BooleanSupplier condition) {
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - deadline > 0) {
        throw new AssertionError("timed out waiting for " + description);
      }
      Thread.onSpinWait();
      java.util.concurrent.locks.LockSupport.parkNanos(5_000_000);
    }
  }

  @Override
  public void close() {
    members.values().forEach(Member::close);
    members.clear();
  }
}

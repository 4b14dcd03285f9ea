package dev.skep.store.atomix;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Revision;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.api.store.CommitResult;
import dev.skep.api.store.Leadership;
import dev.skep.api.store.Store;
import dev.skep.api.store.StoreException;
import dev.skep.api.store.Subscription;
import dev.skep.store.atomix.TestManager.RecordingListener;
import dev.skep.store.atomix.raft.MemberStatus;
import dev.skep.store.atomix.raft.PeerReachability;
import dev.skep.store.atomix.raft.StartMode;
import dev.skep.testbed.ReservedPorts;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a cluster of three managers in one process. */
class StoreClusterIT {
  private static final long TIMEOUT_SECONDS = 60;

  @TempDir Path directory;
  private final Random random = new Random(11);
  private final Map<Id, InetSocketAddress> addresses = new HashMap<>();
  private final Map<Id, AtomixStore> stores = new HashMap<>();
  private final Map<Id, RecordingListener> listeners = new HashMap<>();
  private TestAuthority authority;

  @BeforeEach
  void open() throws Exception {
    authority = new TestAuthority();
    for (String name : List.of("a", "b", "c")) {
      addresses.put(
          Samples.id(name),
          new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), ReservedPorts.reserve()));
    }
    for (Id id : addresses.keySet()) {
      start(id);
    }
  }

  private void start(Id id) throws Exception {
    StoreSettings settings =
        TestManager.settings(
            id, directory.resolve(id.toString()), authority.manager(id.toString()), addresses);
    RecordingListener listener = new RecordingListener();
    AtomixStore store = TestManager.open(settings, listener);
    stores.put(id, store);
    listeners.put(id, listener);
    Set<String> initialMembers =
        addresses.keySet().stream().map(Id::toString).collect(Collectors.toSet());
    store.start(new StartMode.Bootstrap(initialMembers));
  }

  @AfterEach
  void close() {
    stores.values().forEach(AtomixStore::close);
  }

  private static <T> T await(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  /**
   * Retries if the store times out waiting for a leader, which can happen on a busy machine.
   * Retrying is safe because a transaction is applied only once.
   */
  private static <T> T retryWhileLeaderless(Supplier<CompletionStage<T>> request) {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
    while (true) {
      try {
        return await(request.get());
      } catch (Exception e) {
        if (!isLeaderless(e.getCause()) || System.nanoTime() - deadline > 0) {
          throw new AssertionError(e);
        }
      }
    }
  }

  private static boolean isLeaderless(@Nullable Throwable error) {
    return error instanceof StoreException.NoQuorum
        || error instanceof StoreException.NotLeader
        || error instanceof StoreException.OutcomeUnknown;
  }

  private static CommitResult commit(Store store, Transaction transaction) {
    return retryWhileLeaderless(() -> store.commit(transaction));
  }

  private static ClusterState latest(Store store) {
    return retryWhileLeaderless(store::latest);
  }

  private Transaction put(String... names) {
    return Transaction.of(
        Id.random(random),
        List.of(names).stream()
            .<Mutation>map(name -> new Mutation.Put(Samples.node(name)))
            .toList());
  }

  private AtomixStore leader() {
    ManagerCluster.await(
        "a leader",
        TIMEOUT_SECONDS,
        () -> stores.values().stream().anyMatch(StoreClusterIT::isLeader));
    return stores.values().stream()
        .filter(StoreClusterIT::isLeader)
        .max((a, b) -> Long.compare(term(a), term(b)))
        .orElseGet(this::leader);
  }

  private static boolean isLeader(Store store) {
    return store.leadership().view().isSelf();
  }

  private static long term(Store store) {
    return store.leadership().view().term();
  }

  private List<AtomixStore> followers() {
    AtomixStore leader = leader();
    return stores.values().stream().filter(store -> store != leader).toList();
  }

  @Test
  void everyManagerAcceptsCommitsAndReadsItsOwnWrites() throws Exception {
    leader();
    for (AtomixStore store : stores.values()) {
      String name = "n" + store.hashCode();
      CommitResult committed = commit(store, put(name));
      assertThat(store.state().node(Samples.id(name))).isPresent();
      assertThat(store.state().revision()).isGreaterThanOrEqualTo(committed.revision());
    }
  }

  @Test
  void latestStateIncludesWritesAcknowledgedByOtherManagers() throws Exception {
    leader();
    for (AtomixStore writer : stores.values()) {
      Revision written = commit(writer, put("n" + writer.hashCode())).revision();
      for (AtomixStore reader : stores.values()) {
        ClusterState state = latest(reader);
        assertThat(state.revision()).isGreaterThanOrEqualTo(written);
      }
    }
  }

  @Test
  void rejectionsAreReturnedToForwardingFollower() throws Exception {
    AtomixStore follower = followers().getFirst();
    Transaction invalid =
        Transaction.of(Id.random(random), List.of(new Mutation.Put(Samples.task("none", 1))));
    assertThatThrownBy(() -> await(follower.commit(invalid)))
        .hasCauseInstanceOf(StoreException.Rejected.class);
    assertThatThrownBy(() -> await(follower.commit(put("x").withTerm(term(follower) + 1))))
        .hasCauseInstanceOf(StoreException.NotLeader.class);
  }

  @Test
  void sameTransactionSentToDifferentManagersIsAppliedOnce() throws Exception {
    leader();
    Transaction transaction = put("once");
    Set<Revision> revisions =
        stores.values().stream()
            .map(store -> commit(store, transaction).revision())
            .collect(Collectors.toSet());
    assertThat(revisions).hasSize(1);
  }

  @Test
  void writesContinueWhenLeaderShutsDown() throws Exception {
    AtomixStore first = leader();
    commit(first, put("before"));
    AtomixStore follower = followers().getFirst();
    long term = term(first);
    Thread closing = Thread.ofVirtual().start(first::close);
    for (int i = 0; i < 20; i++) {
      commit(follower, put("during" + i));
    }
    closing.join();
    stores.values().remove(first);
    assertThat(term(leader())).isGreaterThan(term);
    // Another term may start between two polls.
    ManagerCluster.await(
        "a leader whose state is in its current term",
        TIMEOUT_SECONDS,
        () -> stores.values().stream().anyMatch(s -> isLeader(s) && s.state().term() == term(s)));
    assertThat(latest(follower).nodes()).hasSize(21);
  }

  @Test
  void termsAreReportedOnceAndInOrder() throws Exception {
    List<BlockingQueue<Leadership.View>> all = new ArrayList<>();
    for (AtomixStore store : stores.values()) {
      BlockingQueue<Leadership.View> views = new LinkedBlockingQueue<>();
      all.add(views);
      store.leadership().listen(views::add);
    }
    AtomixStore first = leader();
    first.close();
    stores.values().remove(first);
    commit(leader(), put("after"));
    for (BlockingQueue<Leadership.View> views : all) {
      List<Leadership.View> seen = List.copyOf(views);
      assertThat(seen.stream().filter(Leadership.View::isSelf).map(Leadership.View::term))
          .doesNotHaveDuplicates();
      assertThat(seen.stream().map(Leadership.View::term)).isSorted();
    }
  }

  @Test
  void watchEventsAndDigestsMatchAcrossManagersAndRestarts() throws Exception {
    Revision start = Revision.ZERO;
    List<BlockingQueue<Revision>> watched = new ArrayList<>();
    List<Subscription> subscriptions = new ArrayList<>();
    for (AtomixStore store : stores.values()) {
      BlockingQueue<Revision> seen = new LinkedBlockingQueue<>();
      watched.add(seen);
      subscriptions.add(store.watch(start, committed -> seen.add(committed.revision())));
    }
    for (int i = 0; i < 30; i++) {
      commit(leader(), put("n" + i));
    }
    Revision last = latest(leader()).revision();
    for (BlockingQueue<Revision> seen : watched) {
      for (long expected = 1; expected <= last.value(); expected++) {
        assertThat(seen.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS)).isEqualTo(new Revision(expected));
      }
    }
    subscriptions.forEach(Subscription::close);
    Id restarted = Objects.requireNonNull(stores.keySet().iterator().next());
    Objects.requireNonNull(stores.get(restarted)).close();
    start(restarted);
    commit(leader(), put("after"));
    // A new term may start between two polls.
    ManagerCluster.await(
        "equal digests",
        TIMEOUT_SECONDS,
        () -> stores.values().stream().map(AtomixStore::digest).distinct().count() == 1);
    assertThat(stores.values())
        .allSatisfy(store -> assertThat(latest(store).node(Samples.id("after"))).isPresent());
  }

  @Test
  void managerStopsWithUpgradeHintOnUnsupportedFeatureLevel() throws Exception {
    AtomixStore leader = leader();
    Transaction newer =
        Transaction.of(
            Id.random(random),
            List.of(new Mutation.RaiseFeatureLevel(FeatureLevel.supported() + 1)));
    leader.commit(newer);
    // Expect only two of the three managers to fail. Once the quorum is lost, the last manager is
    // never notified that the entry was committed.
    ManagerCluster.await("two managers to stop", TIMEOUT_SECONDS, () -> failures().size() >= 2);
    assertThat(failures())
        .allSatisfy(
            failure -> assertThat(failure).hasMessageContaining("upgrade skepd on this host"));
    assertThatThrownBy(() -> await(leader.commit(put("later"))))
        .hasCauseInstanceOf(StoreException.class);
  }

  @Test
  void closeCompletesPendingReads() throws Exception {
    commit(leader(), put("one"));
    AtomixStore follower = followers().getFirst();
    latest(follower);
    stores.values().remove(follower);
    List<CompletableFuture<ClusterState>> reads =
        Stream.generate(() -> follower.latest().toCompletableFuture()).limit(500).toList();

    follower.close();

    assertThat(reads).allSatisfy(read -> assertThat(read).isDone());
    assertThat(follower.latest()).isCompletedExceptionally();
  }

  private List<Throwable> failures() {
    return listeners.values().stream().flatMap(listener -> listener.failures().stream()).toList();
  }

  private Transaction large(String text) {
    Node node = Samples.node("large");
    return Transaction.of(
        Id.random(random),
        List.of(new Mutation.Put(node.withMeta(node.meta().withLabels(Map.of("value", text))))));
  }

  /**
   * Commits the large transaction while committing small ones sequentially. Returns the number of
   * small commits.
   */
  private int commitWithConcurrentWrites(AtomixStore store, Transaction large) throws Exception {
    CompletableFuture<CommitResult> committed = new CompletableFuture<>();
    committed.completeAsync(() -> commit(store, large), Thread::startVirtualThread);
    int smallCommits = 0;
    while (!committed.isDone()) {
      commit(store, put("small" + smallCommits++ % 10));
    }
    await(committed);
    return smallCommits;
  }

  @Test
  void commitsTransactionBelowSizeLimitAndRejectsLargerOne() throws Exception {
    AtomixStore leader = leader();
    AtomixStore follower = followers().getFirst();
    String text = "x".repeat(Store.MAX_TRANSACTION_BYTES - 65_536);

    commitWithConcurrentWrites(follower, large(text));

    for (AtomixStore store : stores.values()) {
      assertThat(largeValue(store)).hasSameSizeAs(text);
    }
    for (AtomixStore store : List.of(leader, follower)) {
      assertThatThrownBy(() -> await(store.commit(large("x".repeat(Store.MAX_TRANSACTION_BYTES)))))
          .hasCauseInstanceOf(StoreException.Rejected.class)
          .hasMessageContaining("apply fewer or smaller objects at a time");
    }
  }

  @Test
  void smallCommitsInterleaveWithFragmentsOfLargeTransaction() throws Exception {
    byte[] noise = new byte[12 << 20];
    random.nextBytes(noise);
    String incompressible = Base64.getEncoder().encodeToString(noise);

    assertThat(commitWithConcurrentWrites(leader(), large(incompressible)))
        .as("small commits interleaved with the fragments")
        .isGreaterThan(5);

    for (AtomixStore store : stores.values()) {
      assertThat(largeValue(store).equals(incompressible)).isTrue();
    }
  }

  private static String largeValue(AtomixStore store) {
    Node node = latest(store).node(Samples.id("large")).orElseThrow();
    return Objects.requireNonNull(node.meta().labels().get("value"));
  }

  @Test
  void listsManagersWithRoleAndReachability() throws Exception {
    AtomixStore leader = leader();
    commit(leader, put("x"));
    awaitReachable(3);
    assertThat(leader().managers()).hasSize(3).filteredOn(MemberStatus::leader).hasSize(1);
    AtomixStore stopped = followers().getFirst();
    stores.values().remove(stopped);
    stopped.close();
    awaitReachable(2);
    ManagerCluster.await(
        "the stopped manager to become unreachable",
        TIMEOUT_SECONDS,
        () ->
            leader().managers().stream()
                .anyMatch(m -> m.reachability() == PeerReachability.UNREACHABLE));
  }

  private void awaitReachable(int count) {
    ManagerCluster.await(
        count + " reachable voters",
        TIMEOUT_SECONDS,
        () ->
            leader().managers().stream()
                    .filter(MemberStatus::voter)
                    .filter(manager -> manager.reachability() == PeerReachability.REACHABLE)
                    .count()
                == count);
  }
}

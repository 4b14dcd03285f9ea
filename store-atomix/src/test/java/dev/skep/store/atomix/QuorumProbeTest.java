package dev.skep.store.atomix;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.store.atomix.raft.MemberStatus;
import dev.skep.store.atomix.raft.PeerReachability;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class QuorumProbeTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final Duration SHORT_TIMEOUT = Duration.ofMillis(200);

  private final List<MemberStatus> members = new ArrayList<>();
  private final Set<String> reachable = ConcurrentHashMap.newKeySet();
  private final Set<String> unhealthy = ConcurrentHashMap.newKeySet();
  private final Set<String> slow = ConcurrentHashMap.newKeySet();
  private final AtomicInteger requestCount = new AtomicInteger();
  private final CompletableFuture<String> response = new CompletableFuture<>();
  private final CompletableFuture<String> noQuorum = new CompletableFuture<>();

  private QuorumProbe newProbe(Duration timeout) {
    return new QuorumProbe(
        () -> members,
        "a",
        () -> !unhealthy.contains("a"),
        this::sendProbe,
        peer -> reachable.contains(peer) || slow.contains(peer),
        Duration.ofMillis(20),
        timeout);
  }

  private CompletableFuture<byte[]> sendProbe(String peer) {
    requestCount.incrementAndGet();
    return reachable.contains(peer)
        ? CompletableFuture.completedFuture(new byte[unhealthy.contains(peer) ? 1 : 0])
        : CompletableFuture.failedFuture(new IllegalStateException("no connection"));
  }

  private void addVoters(String... ids) {
    for (String id : ids) {
      members.add(new MemberStatus(id, true, false, PeerReachability.UNKNOWN));
    }
  }

  private void watch() {
    watch(SHORT_TIMEOUT);
  }

  private void watch(Duration timeout) {
    newProbe(timeout).watch(response, () -> noQuorum.complete("no quorum"));
  }

  @Test
  void notifiesWaiterWhenMajorityIsUnreachable() throws Exception {
    addVoters("a", "b", "c");
    watch();
    assertThat(noQuorum.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isEqualTo("no quorum");
  }

  @Test
  void keepsWaitingForElectionWhileMajorityIsReachable() {
    addVoters("a", "b", "c");
    reachable.add("b");
    watch(TIMEOUT);
    awaitRequests(20);
    assertThat(noQuorum).isNotDone();
    response.complete("a leader");
  }

  @Test
  void slowManagerCountsUntilItStopsAcceptingConnections() {
    addVoters("a", "b", "c");
    slow.add("b");
    QuorumProbe probe = newProbe(SHORT_TIMEOUT);

    assertThat(probe.hasHealthyQuorum().join()).isTrue();
    assertThat(probe.isQuorumSlow(false)).isTrue();

    slow.clear();
    assertThat(probe.isQuorumSlow(true)).isFalse();
    ManagerCluster.await("no quorum", TIMEOUT.toSeconds(), () -> !probe.hasHealthyQuorum().join());
  }

  @Test
  void responsiveManagersWithoutALeaderAreNotSlow() {
    addVoters("a", "b", "c");
    reachable.add("b");
    QuorumProbe probe = newProbe(TIMEOUT);

    assertThat(probe.hasHealthyQuorum().join()).isTrue();
    assertThat(probe.isQuorumSlow(false)).isFalse();
  }

  @Test
  void detectsQuorumLossDuringWait() throws Exception {
    addVoters("a", "b", "c");
    reachable.add("b");
    watch();
    awaitRequests(5);
    reachable.clear();
    assertThat(noQuorum.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isEqualTo("no quorum");
  }

  @Test
  void unhealthyManagerStillContactsTheOthers() {
    addVoters("a", "b", "c");
    unhealthy.add("a");

    assertThat(newProbe(TIMEOUT).hasHealthyQuorum().join()).isFalse();

    awaitRequests(2);
  }

  @Test
  void halfOfManagersIsNotQuorum() throws Exception {
    addVoters("a", "b", "c", "d");
    reachable.add("b");
    watch();
    assertThat(noQuorum.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isEqualTo("no quorum");
  }

  @Test
  void nonVoterDoesNotCountTowardQuorum() throws Exception {
    addVoters("a", "b", "c");
    members.add(new MemberStatus("d", false, false, PeerReachability.UNKNOWN));
    reachable.add("d");
    watch();
    assertThat(noQuorum.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isEqualTo("no quorum");
  }

  @Test
  void failsImmediatelyWhenMajorityCannotWrite() throws Exception {
    addVoters("a", "b", "c");
    reachable.addAll(List.of("b", "c"));
    unhealthy.addAll(List.of("b", "c"));
    watch();
    assertThat(noQuorum.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isEqualTo("no quorum");
    assertThat(requestCount).hasValue(2);
  }

  @Test
  void keepsWaitingWhenOnlyOnePeerIsUnhealthy() {
    addVoters("a", "b", "c");
    reachable.addAll(List.of("b", "c"));
    unhealthy.add("b");
    watch(TIMEOUT);
    awaitRequests(20);
    assertThat(noQuorum).isNotDone();
    response.complete("a leader");
  }

  @Test
  void stopsWaitingWhenLocalManagerIsUnhealthy() throws Exception {
    addVoters("a", "b", "c");
    reachable.addAll(List.of("b", "c"));
    unhealthy.add("a");
    watch();
    assertThat(noQuorum.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isEqualTo("no quorum");
  }

  @Test
  void sendsNoProbeWhenResponseIsAlreadyComplete() {
    addVoters("a", "b", "c");
    response.complete("a leader");
    watch();
    assertThat(requestCount).hasValue(0);
    assertThat(noQuorum).isNotDone();
  }

  @Test
  void concurrentWaitersShareOneProbe() throws Exception {
    addVoters("a", "b", "c");
    QuorumProbe shared = newProbe(SHORT_TIMEOUT);
    List<CompletableFuture<String>> notifications = new ArrayList<>();
    for (int i = 0; i < 1_000; i++) {
      CompletableFuture<String> notification = new CompletableFuture<>();
      notifications.add(notification);
      shared.watch(new CompletableFuture<>(), () -> notification.complete("no quorum"));
    }
    for (CompletableFuture<String> notification : notifications) {
      notification.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }
    assertThat(requestCount.get()).isLessThan(notifications.size());
  }

  private void awaitRequests(int count) {
    ManagerCluster.await("probe requests", TIMEOUT.toSeconds(), () -> requestCount.get() >= count);
  }
}

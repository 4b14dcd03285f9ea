package dev.skep.store.atomix.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.atomix.cluster.MemberId;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class InFlightRequestTrackerTest {
  private static final MemberId PEER = MemberId.from("peer");

  private final Queue<Runnable> raftThread = new ArrayDeque<>();
  private long now;
  private final InFlightRequestTracker tracker =
      new InFlightRequestTracker(raftThread::add, () -> now);

  private void advance(Duration time) {
    now += time.toNanos();
  }

  private void runRaftThread() {
    while (!raftThread.isEmpty()) {
      raftThread.remove().run();
    }
  }

  @Test
  void idleTimeStartsAtLastResponse() {
    CompletableFuture<String> first = new CompletableFuture<>();
    CompletableFuture<String> second = new CompletableFuture<>();
    tracker.track(PEER, first);
    tracker.track(PEER, second);
    advance(Duration.ofSeconds(5));
    first.complete("first");
    runRaftThread();
    assertThat(tracker.idleTime(PEER)).isZero();
    second.completeExceptionally(new IllegalStateException("no response"));
    runRaftThread();
    advance(Duration.ofSeconds(2));
    assertThat(tracker.idleTime(PEER)).isEqualTo(Duration.ofSeconds(2));
  }

  @Test
  void idleTimeStartsAtFirstCheckWhenNoRequestWasSent() {
    advance(Duration.ofHours(1));
    assertThat(tracker.idleTime(PEER)).isZero();
    advance(Duration.ofSeconds(1));
    assertThat(tracker.idleTime(PEER)).isEqualTo(Duration.ofSeconds(1));
  }

  /**
   * Resetting the replication state before Atomix has processed the response would corrupt its
   * request count.
   */
  @Test
  void requestStaysInFlightUntilAtomixProcessesResponse() {
    List<Duration> idleTimesInCallback = new ArrayList<>();
    CompletableFuture<String> early = CompletableFuture.completedFuture("immediate");
    CompletableFuture<String> late = new CompletableFuture<>();
    for (CompletableFuture<String> response : List.of(early, late)) {
      raftThread.add(() ->
          tracker
              .track(PEER, response)
              .thenRunAsync(
                  () -> idleTimesInCallback.add(tracker.idleTime(PEER)), raftThread::add));
      runRaftThread();
      advance(Duration.ofSeconds(9));
      late.complete("later");
      advance(Duration.ofSeconds(9));
      runRaftThread();
    }
    assertThat(idleTimesInCallback).containsExactly(Duration.ZERO, Duration.ZERO);
  }
}

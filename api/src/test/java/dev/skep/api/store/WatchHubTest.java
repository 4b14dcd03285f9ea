package dev.skep.api.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.model.Metadata;
import dev.skep.api.model.Stack;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Revision;
import dev.skep.api.state.Samples;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class WatchHubTest {
  private static final int CAPACITY = 4;
  private final List<Runnable> queued = new ArrayList<>();
  private final WatchHub watches = new WatchHub(Revision.ZERO, queued::add, CAPACITY);

  private void publish(long revision) {
    publish(revision, 0);
  }

  private void publish(long revision, int changes) {
    Change change = new Change.TermStarted(1, Samples.id("leader"));
    watches
        .add(
            new CommitResult(
                new Revision(revision),
                Samples.id("t" + revision),
                Instant.EPOCH,
                Collections.nCopies(changes, change),
                ClusterState.EMPTY))
        .run();
  }

  private void runQueued() {
    List<Runnable> now = List.copyOf(queued);
    queued.clear();
    now.forEach(Runnable::run);
  }

  @Test
  void dropsSlowConsumerInsteadOfBlocking() {
    List<Long> seen = new ArrayList<>();
    Subscription slow = watches.watch(Revision.ZERO, c -> seen.add(c.revision().value()));
    for (int i = 1; i <= CAPACITY + 1; i++) {
      publish(i);
    }
    runQueued();
    assertThat(seen).isEmpty();
    assertThatThrownBy(() -> slow.completion().toCompletableFuture().join())
        .hasCauseInstanceOf(StoreException.Compacted.class);
  }

  @Test
  void evictsCommitsThatKeepLargeDeletedObjectsInMemory() {
    String manifest = "x".repeat((int) WatchHub.MAX_RELEASED_BYTES / 2);
    Stack stack = Stack.of(Metadata.of(Samples.id("s"), "s", Map.of()), manifest, List.of());
    for (int revision = 1; revision <= 2; revision++) {
      List<Change> changes = List.of(new Change.Deleted(stack));
      watches
          .add(
              new CommitResult(
                  new Revision(revision),
                  Samples.id("t"),
                  Instant.EPOCH,
                  changes,
                  ClusterState.EMPTY))
          .run();
    }

    Subscription before = watches.watch(Revision.ZERO, _ -> {});
    Subscription after = watches.watch(new Revision(1), _ -> {});
    runQueued();

    assertThat(before.completion()).isCompletedExceptionally();
    assertThat(after.completion()).isNotDone();
  }

  @Test
  void evictsLargeCommitsButKeepsNewest() {
    List<Long> seen = new ArrayList<>();
    publish(1);
    publish(2, WatchHub.MAX_HISTORY_CHANGES - 1);
    publish(3, 2);
    watches.watch(new Revision(2), c -> seen.add(c.revision().value()));
    runQueued();
    Subscription late = watches.watch(new Revision(1), c -> seen.add(c.revision().value()));
    runQueued();
    publish(4, 2 * WatchHub.MAX_HISTORY_CHANGES);
    runQueued();
    assertThat(seen).containsExactly(3L, 4L);
    assertThatThrownBy(() -> late.completion().toCompletableFuture().join())
        .hasCauseInstanceOf(StoreException.Compacted.class);
  }

  @Test
  void completionFailsWithUnwrappedCause() {
    List<Throwable> reasons = new ArrayList<>();
    Subscription watch = watches.watch(Revision.ZERO, c -> {});
    watch
        .completion()
        .whenComplete((end, failure) -> {
          if (failure != null) {
            reasons.add(failure);
          }
        });
    watches.reset(new Revision(50));
    assertThat(reasons).singleElement().isInstanceOf(StoreException.Compacted.class);
  }

  @Test
  void consumerWithinCapacityReceivesAllCommits() {
    List<Long> seen = new ArrayList<>();
    watches.watch(Revision.ZERO, c -> seen.add(c.revision().value()));
    for (int i = 1; i <= CAPACITY; i++) {
      publish(i);
    }
    runQueued();
    assertThat(seen).containsExactly(1L, 2L, 3L, 4L);
  }

  @Test
  void resetTerminatesAllWatches() {
    Subscription watch = watches.watch(Revision.ZERO, c -> {});
    watches.reset(new Revision(50));
    assertThatThrownBy(() -> watch.completion().toCompletableFuture().join())
        .hasMessageContaining("up to revision 50");
    List<Long> seen = new ArrayList<>();
    watches.watch(new Revision(50), c -> seen.add(c.revision().value()));
    publish(51);
    runQueued();
    assertThat(seen).containsExactly(51L);
  }

  @Test
  void trimsHistoryOnceBurstOfCommitsAgesOut() {
    WatchHub hub = new WatchHub(Revision.ZERO, Runnable::run);
    int burst = WatchHub.MAX_OLD_COMMITS + 5;
    for (int revision = 1; revision <= burst; revision++) {
      hub.add(commitAt(revision, Instant.EPOCH)).run();
    }
    assertThat(hub.watch(Revision.ZERO, _ -> {}).completion()).isNotDone();
    hub.add(commitAt(burst + 1, Instant.EPOCH.plus(WatchHub.OLD_COMMIT_AGE).plusSeconds(1))).run();
    assertThat(hub.watch(new Revision(5), _ -> {}).completion()).isCompletedExceptionally();
    assertThat(hub.watch(new Revision(6), _ -> {}).completion()).isNotDone();
  }

  @Test
  void evictsOldLargeCommitEvenIfFewCommitsFollow() {
    publish(1, WatchHub.MAX_OLD_CHANGES + 1);
    watches.add(commitAt(2, Instant.EPOCH.plus(WatchHub.OLD_COMMIT_AGE).plusSeconds(1))).run();
    Subscription before = watches.watch(Revision.ZERO, _ -> {});
    Subscription after = watches.watch(new Revision(1), _ -> {});
    runQueued();
    assertThat(before.completion()).isCompletedExceptionally();
    assertThat(after.completion()).isNotDone();
  }

  private static CommitResult commitAt(long revision, Instant time) {
    return new CommitResult(
        new Revision(revision), Samples.id("t"), time, List.of(), ClusterState.EMPTY);
  }
}

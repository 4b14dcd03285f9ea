package dev.skep.api.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Revision;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.value.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/**
 * Contract tests that every store implementation must pass. A subclass provides a store that is the
 * leader.
 */
public abstract class StoreContract {
  private static final long TIMEOUT_SECONDS = 20;
  private final Random random = new Random(7);

  /**
   * Returns a store that is the leader and has started its term. All calls within one test must
   * return the same store.
   */
  protected abstract Store store() throws Exception;

  private static <T> T await(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  private Transaction transaction(Mutation... mutations) {
    return Transaction.of(Id.random(random), List.of(mutations));
  }

  private static void assertFails(CompletionStage<?> stage, Class<? extends StoreException> type) {
    assertThatThrownBy(
            () -> stage.toCompletableFuture().orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS).join())
        .isInstanceOf(CompletionException.class)
        .cause()
        .isInstanceOf(type);
  }

  @Test
  void completedCommitIsVisibleLocally() throws Exception {
    CommitResult committed = await(store().commit(transaction(put("a"))));

    assertThat(store().state().revision()).isGreaterThanOrEqualTo(committed.revision());
    assertThat(store().state().node(Samples.id("a"))).isPresent();
    assertThat(await(store().latest()).node(Samples.id("a"))).isPresent();
  }

  @Test
  void duplicateTransactionIsAppliedOnce() throws Exception {
    Transaction once = transaction(put("a"));
    CommitResult first = await(store().commit(once));
    CommitResult second = await(store().commit(once));

    assertThat(second.revision()).isEqualTo(first.revision());
    assertThat(second.changes()).isEmpty();
  }

  @Test
  void failedPreconditionCausesConflict() throws Exception {
    await(store().commit(transaction(put("a"))));
    Transaction create =
        new Transaction(
            Id.random(random),
            List.of(Precondition.absent(Kind.NODE, Samples.id("a"))),
            List.of(put("a")),
            Transaction.ANY_TERM);
    assertFails(store().commit(create), StoreException.Conflict.class);
  }

  @Test
  void invalidTransactionIsRejectedAtomically() throws Exception {
    Transaction invalid = transaction(put("a"), new Mutation.Put(Samples.task("nowhere", 1)));
    assertFails(store().commit(invalid), StoreException.Rejected.class);
    assertThat(store().state().node(Samples.id("a"))).isEmpty();
  }

  @Test
  void rejectsOversizedTransaction() throws Exception {
    Node node = Samples.node("a");
    Node huge =
        node.withMeta(
            node.meta().withLabels(java.util.Map.of("l", "x".repeat(Store.MAX_TRANSACTION_BYTES))));
    assertFails(store().commit(transaction(new Mutation.Put(huge))), StoreException.Rejected.class);
    await(store().commit(transaction(put("a"))));
  }

  @Test
  void commitsTransactionJustBelowSizeLimit() throws Exception {
    Node node = Samples.node("a");
    String text = "x".repeat(Store.MAX_TRANSACTION_BYTES - 65_536);
    Node large = node.withMeta(node.meta().withLabels(java.util.Map.of("l", text)));
    CommitResult committed = await(store().commit(transaction(new Mutation.Put(large))));
    assertThat(committed.state().node(Samples.id("a")).orElseThrow().meta().labels())
        .containsEntry("l", text);
  }

  @Test
  void rejectsTransactionFromAnotherTerm() throws Exception {
    long term = store().leadership().view().term();
    await(store().commit(transaction(put("a")).withTerm(term)));
    assertFails(
        store().commit(transaction(put("b")).withTerm(term + 1)), StoreException.NotLeader.class);
    assertThat(store().state().term()).isEqualTo(term);
  }

  @Test
  void watchDeliversEveryCommitInOrderFromAnyPoint() throws Exception {
    Revision start = store().state().revision();
    List<Revision> expected = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      expected.add(await(store().commit(transaction(put("n" + i)))).revision());
    }
    BlockingQueue<Revision> seen = new LinkedBlockingQueue<>();
    try (Subscription _ = store().watch(start, c -> seen.add(c.revision()))) {
      for (int i = 20; i < 40; i++) {
        expected.add(await(store().commit(transaction(put("n" + i)))).revision());
      }
      for (Revision revision : expected) {
        assertThat(seen.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS)).isEqualTo(revision);
      }
    }
  }

  @Test
  void failsWatchFromCompactedRevision() throws Exception {
    Revision beyond = new Revision(store().state().revision().value() + 1_000);
    Subscription subscription = store().watch(beyond, c -> {});
    assertFails(subscription.completion(), StoreException.Compacted.class);
  }

  @Test
  void closedOrFailedWatchDoesNotAffectOtherWatches() throws Exception {
    Revision start = store().state().revision();
    Subscription closed = store().watch(start, c -> {});
    closed.close();
    await(closed.completion());

    Subscription failing =
        store()
            .watch(
                start,
                c -> {
                  throw new IllegalStateException("consumer");
                });
    CompletableFuture<Revision> other = new CompletableFuture<>();
    try (Subscription _ = store().watch(start, c -> other.complete(c.revision()))) {
      CommitResult committed = await(store().commit(transaction(put("a"))));
      assertThat(await(other)).isEqualTo(committed.revision());
    }
    assertThatThrownBy(() -> await(failing.completion())).hasRootCauseMessage("consumer");
  }

  @Test
  void appliesAllConcurrentCommits() throws Exception {
    List<CompletionStage<CommitResult>> stages = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      stages.add(store().commit(transaction(put("n" + i))));
    }
    for (CompletionStage<CommitResult> stage : stages) {
      await(stage);
    }
    assertThat(store().state().count(Kind.NODE)).isEqualTo(200);
  }

  @Test
  void leadershipListenerReceivesCurrentViewImmediately() throws Exception {
    BlockingQueue<Leadership.View> views = new LinkedBlockingQueue<>();
    try (AutoCloseable _ = store().leadership().listen(views::add)) {
      Leadership.View view = views.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
      assertThat(view).isNotNull();
      assertThat(view).isEqualTo(store().leadership().view());
      assertThat(view.isSelf()).isTrue();
      assertThat(store().state().term()).isEqualTo(view.term());
    }
  }

  private static Mutation put(String node) {
    return new Mutation.Put(Samples.node(node));
  }
}

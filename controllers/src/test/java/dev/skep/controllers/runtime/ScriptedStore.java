package dev.skep.controllers.runtime;

import dev.skep.api.Id;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Revision;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.api.store.CommitResult;
import dev.skep.api.store.InMemoryStore;
import dev.skep.api.store.Leadership;
import dev.skep.api.store.Store;
import dev.skep.api.store.Subscription;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * A store that responds to commits according to a script and behaves normally once the script is
 * exhausted. It records all commit attempts.
 */
final class ScriptedStore implements Store {
  private final Store store;
  private final Deque<Response> script = new ArrayDeque<>();
  private final Deque<Runnable> held = new ArrayDeque<>();
  private final List<Transaction> attempts = new ArrayList<>();
  private CompletableFuture<Boolean> quorum = CompletableFuture.completedFuture(true);

  /** The scripted response to one commit attempt. */
  sealed interface Response {
    /** The commit fails and nothing is applied. */
    record Fail(Throwable error) implements Response {}

    /**
     * The transaction is applied, but the caller receives a failure, as if the response had been
     * lost.
     */
    record ApplyAndFail(Throwable error) implements Response {}

    /** The commit stays pending until {@link #release} is called. */
    record Hold() implements Response {}
  }

  ScriptedStore(InstantSource clock) {
    this.store = new InMemoryStore(Samples.id("self"), clock, Runnable::run);
  }

  void enqueueResponses(Response... responses) {
    Collections.addAll(script, responses);
  }

  List<Transaction> attempts() {
    return attempts;
  }

  /** Simulates the loss of quorum: requests for the latest state no longer complete. */
  void loseQuorum() {
    quorum = new CompletableFuture<>();
  }

  /** Restores quorum and completes the pending requests for the latest state. */
  void regainQuorum() {
    quorum.complete(true);
  }

  /** Executes the oldest held commit. */
  void release() {
    held.remove().run();
  }

  /** Commits the initial transaction of a leader's term. */
  void startTerm(long term, Id leader) {
    store
        .commit(
            Transaction.of(
                    Id.derive(leader, "term", term), List.of(new Mutation.StartTerm(term, leader)))
                .withTerm(term))
        .toCompletableFuture()
        .join();
  }

  /** Commits mutations on behalf of another writer, bypassing the script. */
  void commitExternally(Mutation... mutations) {
    Id id = Id.derive(Samples.id("aside"), "transaction", state().revision().value());
    store.commit(Transaction.of(id, List.of(mutations))).toCompletableFuture().join();
  }

  @Override
  public CompletionStage<CommitResult> commit(Transaction transaction) {
    attempts.add(transaction);
    return switch (script.poll()) {
      case null -> store.commit(transaction);
      case Response.Fail fail -> CompletableFuture.failedStage(fail.error());
      case Response.ApplyAndFail fail -> {
        store.commit(transaction).toCompletableFuture().join();
        yield CompletableFuture.failedStage(fail.error());
      }
      case Response.Hold ignored -> hold(transaction);
    };
  }

  private CompletionStage<CommitResult> hold(Transaction transaction) {
    CompletableFuture<CommitResult> result = new CompletableFuture<>();
    held.add(() ->
        store
            .commit(transaction)
            .whenComplete((committed, error) -> {
              if (error == null) {
                result.complete(committed);
              } else {
                result.completeExceptionally(error);
              }
            }));
    return result;
  }

  @Override
  public ClusterState state() {
    return store.state();
  }

  @Override
  public CompletionStage<ClusterState> latest() {
    return quorum.thenCompose(available -> store.latest());
  }

  @Override
  public Subscription watch(Revision after, Consumer<CommitResult> listener) {
    return store.watch(after, listener);
  }

  @Override
  public Leadership leadership() {
    return store.leadership();
  }

  @Override
  public void close() {
    store.close();
  }
}

package dev.skep.store.atomix.raft;

import io.atomix.protocols.raft.impl.RaftContext;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Runs tasks on the Atomix Raft thread and propagates their exceptions, which Atomix would
 * otherwise swallow.
 */
record RaftThread(RaftContext raft) {
  void execute(Runnable task) {
    raft.getThreadContext().execute(task);
  }

  /** Runs a synchronous task and returns its result as a future. */
  <T> CompletableFuture<T> call(Supplier<T> task) {
    return CompletableFuture.supplyAsync(task, raft.getThreadContext());
  }

  /** Runs a task that returns a future, and completes with that future's result. */
  <T> CompletableFuture<T> compose(Supplier<CompletableFuture<T>> task) {
    return call(task).thenCompose(Function.identity());
  }
}

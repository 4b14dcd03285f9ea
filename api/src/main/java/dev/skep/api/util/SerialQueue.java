package dev.skep.api.util;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the asynchronous operations that have the same key one at a time, in order of arrival.
 * Operations with different keys do not wait for each other. This class is thread-safe.
 */
public final class SerialQueue<K> {
  private final int maxPerKey;
  private final Map<K, Tail> tails = new HashMap<>();

  /** The end of a key's last operation, and the number of its unfinished operations. */
  private record Tail(CompletableFuture<Void> done, int size) {}

  /** Creates a queue that holds a limited number of operations for each key. */
  public SerialQueue(int maxPerKey) {
    this.maxPerKey = maxPerKey;
  }

  /**
   * Starts an operation on this thread, or on a virtual thread after the earlier ones have ended.
   *
   * @return the operation's result, or empty if the key already has too many operations
   */
  public <T> Optional<CompletionStage<T>> submit(K key, Supplier<CompletionStage<T>> operation) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    @Nullable Tail previous;
    synchronized (this) {
      previous = tails.get(key);
      int size = previous == null ? 0 : previous.size();
      if (size >= maxPerKey) {
        return Optional.empty();
      }
      tails.put(key, new Tail(done, size + 1));
    }
    CompletionStage<T> result =
        previous == null
            ? CompletableFuture.completedStage(key).thenCompose(_ -> operation.get())
            : previous.done().thenComposeAsync(_ -> operation.get(), Thread::startVirtualThread);
    return Optional.of(result.whenComplete((_, _) -> finish(key, done)));
  }

  private void finish(K key, CompletableFuture<Void> done) {
    synchronized (this) {
      tails.computeIfPresent(
          key, (_, tail) -> tail.size() == 1 ? null : new Tail(tail.done(), tail.size() - 1));
    }
    done.complete(null);
  }
}

package dev.skep.server.cluster.membership;

import dev.skep.api.util.Futures;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Blocks on a {@link CompletionStage}. Intended for use on virtual threads. */
public final class Await {
  /** Default timeout. It is longer than any store timeout, so reaching it indicates a bug. */
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(60);

  private Await() {}

  /**
   * Waits for a stage and returns its result.
   *
   * @throws RuntimeException the stage's own exception, unwrapped
   */
  public static <T> T on(CompletionStage<T> stage) {
    return on(stage, DEFAULT_TIMEOUT);
  }

  /**
   * Waits up to the given timeout for a stage and returns its result.
   *
   * @throws LifecycleException {@link LifecycleException#timeout} if the timeout expires
   * @throws RuntimeException the stage's own exception, unwrapped
   */
  public static <T> T on(CompletionStage<T> stage, Duration timeout) {
    try {
      return stage.toCompletableFuture().get(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      if (Futures.unwrap(e) instanceof RuntimeException unchecked) {
        throw unchecked;
      }
      throw new IllegalStateException("unexpected checked exception or error", e);
    } catch (TimeoutException e) {
      throw LifecycleException.timeout();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while waiting", e);
    }
  }
}

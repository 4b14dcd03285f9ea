package dev.skep.api.util;

import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;

/** Utility methods for futures. */
public final class Futures {
  private Futures() {}

  /**
   * Returns the cause of a failure without the {@link CompletionException} and {@link
   * ExecutionException} wrappers that futures add, or the failure itself if it is not wrapped.
   */
  public static Throwable unwrap(Throwable failure) {
    Throwable cause = failure.getCause();
    boolean wrapped =
        failure instanceof CompletionException || failure instanceof ExecutionException;
    return wrapped && cause != null ? unwrap(cause) : failure;
  }

  /**
   * Waits for a stage and returns its result. An unchecked failure is thrown without its wrappers.
   *
   * @throws IllegalStateException if the stage fails with any other exception
   */
  public static <T> T await(CompletionStage<T> stage) throws InterruptedException {
    try {
      return stage.toCompletableFuture().get();
    } catch (ExecutionException e) {
      throw unwrap(e) instanceof RuntimeException cause ? cause : new IllegalStateException(e);
    }
  }
}

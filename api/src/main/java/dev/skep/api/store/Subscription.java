package dev.skep.api.store;

import java.util.concurrent.CompletionStage;

/** An active watch, which continues until it is closed or fails. */
public interface Subscription extends AutoCloseable {
  /**
   * Returns a stage that completes when the watch ends. It completes normally after {@link
   * #close()}. It completes exceptionally with {@link StoreException.Compacted} if the watch fell
   * too far behind, or with any exception that the consumer threw.
   */
  CompletionStage<Void> completion();

  /**
   * Ends the watch. A delivery that is in progress finishes, but no further commits are delivered.
   */
  @Override
  void close();
}

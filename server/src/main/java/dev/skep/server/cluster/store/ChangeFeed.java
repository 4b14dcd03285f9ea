package dev.skep.server.cluster.store;

import dev.skep.api.store.CommitResult;
import dev.skep.api.store.Store;
import dev.skep.api.store.StoreException;
import dev.skep.api.store.Subscription;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A store watch that restarts automatically. If the commit history is compacted before the consumer
 * has read it, the feed notifies the consumer and resumes from the current state. The consumer must
 * be able to recover by reading the state again.
 */
public final class ChangeFeed implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ChangeFeed.class);

  private final Store store;
  private final Consumer<CommitResult> onCommit;
  private final Runnable onMissedCommits;
  private @Nullable Subscription current;
  private boolean closed;

  /**
   * Starts watching for commits after the current revision.
   *
   * @param onCommit receives each commit on a store thread; must return quickly
   * @param onMissedCommits called, on any thread, when commits were missed and any object may have
   *     changed
   */
  public ChangeFeed(Store store, Consumer<CommitResult> onCommit, Runnable onMissedCommits) {
    this.store = store;
    this.onCommit = onCommit;
    this.onMissedCommits = onMissedCommits;
    subscribe();
  }

  private synchronized void subscribe() {
    if (!closed) {
      Subscription subscription = store.watch(store.state().revision(), onCommit);
      current = subscription;
      subscription
          .completion()
          .whenComplete((end, failure) -> {
            if (failure != null) {
              resubscribe(failure);
            }
          });
    }
  }

  private void resubscribe(Throwable failure) {
    if (!(failure instanceof StoreException.Compacted)) {
      LOG.error("store watch failed; restarting it", failure);
    }
    subscribe();
    onMissedCommits.run();
  }

  @Override
  public synchronized void close() {
    closed = true;
    if (current != null) {
      current.close();
    }
  }
}

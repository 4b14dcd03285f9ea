package dev.skep.api.store;

import dev.skep.api.model.Resource;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.state.Revision;
import dev.skep.api.state.index.ObjectSize;
import dev.skep.api.util.CoalescingTask;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Retains recent commits and delivers them to watchers. Both store implementations use this class.
 * Each watch holds only a cursor into the shared history, so a slow consumer uses no extra memory.
 * A watch is terminated if its next commit is evicted from the history.
 *
 * <p>This class is thread-safe. Consumers are called on the executor and never while the lock is
 * held.
 */
public final class WatchHub {
  /**
   * Maximum number of commits retained for watchers. Consecutive commits share most of their state.
   * At 1,000 commits per second, a consumer can lag by ten seconds.
   */
  public static final int MAX_HISTORY = 10_000;

  /**
   * Maximum total number of changes retained for watchers, because each change keeps the previous
   * version of its object in memory. Commits of entire stacks reach this limit first. The latest
   * commit is always retained, regardless of its size.
   */
  public static final int MAX_HISTORY_CHANGES = 500_000;

  /**
   * Number of commits that are retained regardless of age, provided that they contain few changes.
   */
  static final int MAX_OLD_COMMITS = 1_000;

  /** Maximum total number of changes in the commits that are retained regardless of age. */
  static final int MAX_OLD_CHANGES = 20_000;

  /**
   * Age after which commits are evicted from the watch history, except for a small number that are
   * always retained. The longer history is needed only to absorb bursts. Without this limit, a
   * small cluster would eventually use several times more memory for history than for its current
   * state.
   */
  static final Duration OLD_COMMIT_AGE = Duration.ofMinutes(10);

  /**
   * Maximum size in bytes of the deleted and replaced objects that the history keeps in memory. No
   * quota covers them, because they are no longer in the state.
   */
  static final long MAX_RELEASED_BYTES = 16L << 20;

  private final Executor executor;

  /**
   * Ring buffer of commits. Revisions are consecutive, so the index is the revision modulo the
   * length.
   */
  private final @Nullable CommitResult[] ring;

  private final List<Watch> watches = new ArrayList<>();
  private Revision oldest;
  private Revision newest;
  private long changes;

  /** The sum of {@link #releasedBytes(CommitResult)} over the history. */
  private long releasedBytes;

  /**
   * Creates an instance with the default history capacity.
   *
   * @param start the revision at which the history starts
   * @param executor the executor that calls consumers; a direct executor delivers commits within
   *     the action that {@link #add} returns
   */
  public WatchHub(Revision start, Executor executor) {
    this(start, executor, MAX_HISTORY);
  }

  /** Creates an instance that retains at most the given number of commits. */
  public WatchHub(Revision start, Executor executor, int capacity) {
    this.oldest = start;
    this.newest = start;
    this.executor = executor;
    this.ring = new CommitResult[capacity];
  }

  /**
   * Appends the next commit to the history and lets the caller defer the notification of watchers.
   *
   * @return an action that notifies the watchers, which the caller should run soon
   */
  public Runnable add(CommitResult committed) {
    List<Watch> toNotify;
    synchronized (this) {
      newest = committed.revision();
      if (size() > ring.length) {
        evictOldest();
      }
      ring[indexOf(newest)] = committed;
      changes += committed.changes().size();
      releasedBytes += releasedBytes(committed);
      while (((changes > MAX_HISTORY_CHANGES || releasedBytes > MAX_RELEASED_BYTES) && size() > 1)
          || exceedsOldCommitLimits(committed.at())) {
        evictOldest();
      }
      toNotify = List.copyOf(watches);
    }
    return () -> toNotify.forEach(Watch::wake);
  }

  private boolean exceedsOldCommitLimits(Instant now) {
    @Nullable CommitResult first = ring[indexOf(oldest.next())];
    return (size() > MAX_OLD_COMMITS || changes > MAX_OLD_CHANGES)
        && first != null
        && first.at().plus(OLD_COMMIT_AGE).isBefore(now);
  }

  /** Returns the size of the large values that a commit removed from the state. */
  private static long releasedBytes(CommitResult commit) {
    long bytes = 0;
    for (Change change : commit.changes()) {
      bytes +=
          switch (change) {
            case Change.Deleted(Task _) -> 0;
            case Change.Deleted(Resource before) -> ObjectSize.of(before);
            // Each manifest moves to the stack's history, which later drops it.
            case Change.Updated(Stack before, Stack after) ->
                before.manifest().equals(after.manifest()) ? 0 : ObjectSize.of(before.manifest());
            case Change.Updated(Resource before, Resource after) ->
                before.meta().labels().equals(after.meta().labels())
                    ? 0
                    : ObjectSize.of(before.meta().labels());
            default -> 0;
          };
    }
    return bytes;
  }

  private long size() {
    return newest.value() - oldest.value();
  }

  private void evictOldest() {
    oldest = oldest.next();
    CommitResult evicted = ring[indexOf(oldest)];
    if (evicted != null) {
      changes -= evicted.changes().size();
      releasedBytes -= releasedBytes(evicted);
      ring[indexOf(oldest)] = null;
    }
  }

  /**
   * Clears the history and terminates all watches. Call this method when the state skips revisions,
   * for example after installing a snapshot from the leader.
   */
  public void reset(Revision start) {
    List<Watch> terminated;
    synchronized (this) {
      Arrays.fill(ring, null);
      changes = 0;
      releasedBytes = 0;
      oldest = start;
      newest = start;
      terminated = List.copyOf(watches);
      watches.clear();
    }
    terminated.forEach(watch -> watch.fail(new StoreException.Compacted(start)));
  }

  /** Starts a watch. See {@link Store#watch}. */
  public Subscription watch(Revision after, Consumer<CommitResult> consumer) {
    Watch watch = new Watch(after, consumer);
    synchronized (this) {
      watches.add(watch);
    }
    watch.wake();
    return watch;
  }

  /** Ends all watches normally. */
  public void close() {
    List<Watch> open;
    synchronized (this) {
      open = List.copyOf(watches);
    }
    open.forEach(Watch::close);
  }

  private synchronized void unregister(Watch watch) {
    watches.remove(watch);
  }

  /** Returns the commit after the given revision, or null if there is none yet. */
  private synchronized @Nullable CommitResult next(Revision after) {
    if (after.compareTo(oldest) < 0 || after.compareTo(newest) > 0) {
      throw new StoreException.Compacted(oldest);
    }
    return after.equals(newest) ? null : ring[indexOf(after.next())];
  }

  private int indexOf(Revision revision) {
    return (int) (revision.value() % ring.length);
  }

  private final class Watch implements Subscription {
    private final Consumer<CommitResult> consumer;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final CoalescingTask delivery = new CoalescingTask(executor, this::deliver);
    private Revision position;

    Watch(Revision after, Consumer<CommitResult> consumer) {
      this.position = after;
      this.consumer = consumer;
    }

    void wake() {
      delivery.request();
    }

    private void deliver() {
      try {
        @Nullable CommitResult committed = next(position);
        while (committed != null && !ended.isDone()) {
          consumer.accept(committed);
          position = committed.revision();
          committed = next(position);
        }
      } catch (RuntimeException e) {
        fail(e);
      }
    }

    void fail(RuntimeException cause) {
      unregister(this);
      ended.completeExceptionally(cause);
    }

    @Override
    public CompletionStage<Void> completion() {
      // Return the future itself, because a dependent stage would wrap the failure in a
      // CompletionException.
      return ended;
    }

    @Override
    public void close() {
      unregister(this);
      ended.complete(null);
    }
  }
}

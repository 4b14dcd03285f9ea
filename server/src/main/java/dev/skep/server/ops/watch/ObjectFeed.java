package dev.skep.server.ops.watch;

import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Revision;
import dev.skep.api.store.Store;
import dev.skep.api.store.StoreException;
import dev.skep.api.store.Subscription;
import dev.skep.api.util.CoalescingTask;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.controllers.health.HealthChanges;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Streams object changes to clients that keep a local copy of the cluster's objects. For each
 * client, the feed tracks only a revision. When the client can accept more data, the changes since
 * that revision are read from the store's history and sent as one batch. A slow client therefore
 * skips intermediate states, and nothing is queued for it in memory. Clients at the same revision,
 * which is the usual case, share the same encoded bytes.
 *
 * <p>All state is confined to a single event loop.
 */
public final class ObjectFeed {
  private static final Logger LOG = LoggerFactory.getLogger(ObjectFeed.class);

  /**
   * Minimum interval between batches. The delay is not noticeable to users, and the cost of a
   * client depends mostly on the number of writes.
   */
  private static final Duration BATCH_INTERVAL = Duration.ofMillis(250);

  /**
   * Slow clients, whose write queue was full, are updated only on every Nth batch. They then share
   * a few revisions, which reduces the encoding cost.
   */
  private static final int SLOW_CLIENT_BATCH_STRIDE = 16;

  /**
   * Interval between keep-alive pings. Pings are sent as events because browsers do not deliver SSE
   * comments to the page.
   */
  private static final Duration PING_INTERVAL = Duration.ofSeconds(15);

  /**
   * Number of consecutive ping intervals that a client's write queue may stay full before the
   * client is disconnected.
   */
  private static final int MAX_SKIPPED_PINGS = 4;

  private static final Buffer PING = Buffer.buffer(SseEncoder.encode("ping", Map.of()));

  private final Vertx vertx;
  private final InstantSource clock;
  private final Duration batchInterval;
  private final Duration pingInterval;
  private final Context loop;
  private final List<Subscriber> viewers = new ArrayList<>();

  /** Schedules a batch on the event loop when a store thread reports a commit. */
  private final CoalescingTask wake;

  private @Nullable Source source;
  private boolean throttled;
  private boolean flushPending;
  private long batchCount;
  private long pingTimerId;

  /** A store and the subscription that signals new commits. */
  private record Source(Store store, Subscription subscription) {}

  /** The position of a client. Clients at the same position share a batch. */
  private record Cursor(Revision after, Instant evaluatedAt) {}

  private static final class Subscriber {
    final EventSink sink;
    Revision after;

    /** The time at which the health conditions that the client has were evaluated. */
    Instant evaluatedAt;

    boolean lagging;
    boolean reading;
    int skippedPings;

    Subscriber(EventSink sink, Revision after, Instant evaluatedAt) {
      this.evaluatedAt = evaluatedAt;
      this.sink = sink;
      this.after = after;
    }
  }

  public ObjectFeed(Vertx vertx, InstantSource clock) {
    this(vertx, clock, BATCH_INTERVAL, PING_INTERVAL);
  }

  ObjectFeed(Vertx vertx, InstantSource clock, Duration batchInterval, Duration pingInterval) {
    this.clock = clock;
    this.vertx = vertx;
    this.batchInterval = batchInterval;
    this.pingInterval = pingInterval;
    this.loop = vertx.getOrCreateContext();
    this.wake = new CoalescingTask(run -> loop.runOnContext(_ -> run.run()), this::requestFlush);
  }

  /** Streams the changes after a revision to a client, until either side closes the stream. */
  public void subscribe(Store store, Revision after, EventSink sink) {
    // The client listed the objects some time before it subscribed.
    Subscriber viewer = new Subscriber(sink, after, now().minus(PING_INTERVAL));
    loop.runOnContext(_ -> {
      listen(store);
      viewers.add(viewer);
      // Register the handlers after adding the viewer. Otherwise, it could be removed before it is
      // added.
      sink.onClose(() -> loop.runOnContext(ignored -> remove(viewer)));
      sink.onDrain(() -> loop.runOnContext(ignored -> requestFlush()));
      if (sink.isClosed()) {
        remove(viewer);
      } else if (after.compareTo(store.state().revision()) > 0) {
        // The revision is from another cluster, or from a manager that is ahead of this one.
        read(store, after, after).onFailure(failure -> end(viewer, failure));
      }
      requestFlush();
    });
  }

  @SuppressWarnings("ReferenceEquality") // Compares instances, not values.
  private void listen(Store store) {
    Source current = source;
    if (current != null && current.store() == store) {
      return;
    }
    if (current == null) {
      pingTimerId = vertx.setPeriodic(pingInterval.toMillis(), _ -> ping());
    } else {
      current.subscription().close();
      List.copyOf(viewers).forEach(viewer -> end(viewer, null));
    }
    Subscription subscription = store.watch(store.state().revision(), _ -> wake.request());
    Source opened = new Source(store, subscription);
    source = opened;
    subscription
        .completion()
        .whenComplete((_, failure) -> loop.runOnContext(_ -> onSourceEnded(opened, failure)));
  }

  /**
   * Handles the end of the store subscription. After a compaction, the feed subscribes again, and
   * each client is notified individually that it must reload its lists.
   */
  @SuppressWarnings("ReferenceEquality") // Compares instances, not values.
  private void onSourceEnded(Source endedSource, @Nullable Throwable failure) {
    if (source != endedSource) {
      return;
    }
    List<Subscriber> remaining = List.copyOf(viewers);
    closeSource();
    if (failure instanceof StoreException.Compacted && !remaining.isEmpty()) {
      listen(endedSource.store());
      requestFlush();
    } else {
      remaining.forEach(viewer -> end(viewer, failure));
    }
  }

  private void closeSource() {
    Source current = source;
    if (current != null) {
      source = null;
      current.subscription().close();
      vertx.cancelTimer(pingTimerId);
    }
  }

  /** Sends pending changes now, or as soon as the batch interval has elapsed. */
  private void requestFlush() {
    if (throttled) {
      flushPending = true;
      return;
    }
    throttled = true;
    flushPending = false;
    vertx.setTimer(
        batchInterval.toMillis(),
        _ -> {
          throttled = false;
          if (flushPending) {
            requestFlush();
          }
        });
    Source current = source;
    if (current != null) {
      flush(current.store());
    }
  }

  private void flush(Store store) {
    batchCount++;
    ClusterState state = store.state();
    Instant now = now();
    // Health conditions keep changing for a while after the last commit.
    Instant settledAt = state.time().plus(ClusterHealth.MAX_SETTLE_TIME);
    Map<Cursor, List<Subscriber>> behind = new HashMap<>();
    for (Subscriber viewer : viewers) {
      boolean settling = viewer.evaluatedAt.isBefore(settledAt);
      flushPending |= settling;
      int order = viewer.after.compareTo(state.revision());
      boolean outdated =
          settling
              ? !viewer.evaluatedAt.equals(now)
              : HealthChanges.checksDeadlines(viewer.evaluatedAt, now);
      if (order > 0 || (order == 0 && !outdated)) {
        continue;
      }
      if (viewer.reading) {
        flushPending =
            true; // The batch being read for this viewer may not include the latest commit.
        continue;
      }
      boolean full = viewer.sink.isFull();
      viewer.lagging |= full;
      if (!viewer.lagging || (!full && batchCount % SLOW_CLIENT_BATCH_STRIDE == 0)) {
        behind
            .computeIfAbsent(new Cursor(viewer.after, viewer.evaluatedAt), _ -> new ArrayList<>())
            .add(viewer);
      } else if (!full) {
        flushPending = true;
      }
    }
    behind.forEach((cursor, group) -> flush(store, cursor, state, now, group));
  }

  /** Returns the time in whole seconds, so that conditions are rechecked only once per second. */
  private Instant now() {
    return clock.instant().truncatedTo(ChronoUnit.SECONDS);
  }

  private void flush(
      Store store, Cursor cursor, ClusterState target, Instant now, List<Subscriber> group) {
    group.forEach(viewer -> viewer.reading = true);
    Future<ChangeBatch> changes =
        cursor.after().equals(target.revision())
            ? Future.succeededFuture(ChangeBatch.emptyAt(target))
            : read(store, cursor.after(), target.revision());
    changes
        .compose(batch ->
            vertx.executeBlocking(
                () -> EncodedChangeBatch.of(batch, cursor.evaluatedAt(), now), false))
        .onSuccess(batch -> group.forEach(viewer -> write(viewer, batch, now)))
        .onFailure(failure -> group.forEach(viewer -> end(viewer, failure)));
  }

  private static void write(Subscriber viewer, EncodedChangeBatch batch, Instant evaluatedAt) {
    viewer.evaluatedAt = evaluatedAt;
    viewer.reading = false;
    viewer.lagging = false;
    viewer.skippedPings = 0;
    viewer.after = batch.lastRevision();
    if (batch.text().length() > 0) {
      viewer.sink.write(batch);
    }
  }

  /**
   * Reads the changes in a range of revisions. The batch may extend beyond the end of the range.
   */
  private Future<ChangeBatch> read(Store store, Revision after, Revision targetRevision) {
    ChangeBatch batch = new ChangeBatch();
    CompletableFuture<ChangeBatch> read = new CompletableFuture<>();
    Subscription history =
        store.watch(
            after,
            committed -> {
              if (!read.isDone()) {
                batch.add(committed);
                if (committed.revision().compareTo(targetRevision) >= 0) {
                  read.complete(batch);
                }
              }
            });
    history
        .completion()
        .whenComplete((_, failure) ->
            read.completeExceptionally(
                failure == null ? new IllegalStateException("the store is closed") : failure));
    return Future.fromCompletionStage(read, loop).onComplete(_ -> history.close());
  }

  private void ping() {
    if (viewers.stream().anyMatch(it -> HealthChanges.checksDeadlines(it.evaluatedAt, now()))) {
      requestFlush();
    }
    for (Subscriber viewer : List.copyOf(viewers)) {
      if (!viewer.sink.isFull()) {
        viewer.skippedPings = 0;
        viewer.sink.write(PING);
      } else if (++viewer.skippedPings > MAX_SKIPPED_PINGS) {
        remove(viewer);
        viewer.sink.abort();
      }
    }
  }

  private void end(Subscriber viewer, @Nullable Throwable failure) {
    if (!viewers.contains(viewer)) {
      return;
    }
    remove(viewer);
    if (failure instanceof StoreException.Compacted compacted) {
      viewer.sink.write(Buffer.buffer(SseEncoder.encode(compacted)));
    } else if (failure != null) {
      LOG.error("watch failed", failure);
    }
    viewer.sink.end();
  }

  private void remove(Subscriber viewer) {
    viewers.remove(viewer);
    if (viewers.isEmpty()) {
      closeSource();
    }
  }
}

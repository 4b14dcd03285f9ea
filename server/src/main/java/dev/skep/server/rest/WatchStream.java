package dev.skep.server.rest;

import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Revision;
import dev.skep.api.store.CommitResult;
import dev.skep.api.store.StoreException;
import dev.skep.api.store.Subscription;
import dev.skep.api.util.CoalescingTask;
import dev.skep.api.util.Futures;
import dev.skep.api.wire.rest.WatchEntry;
import dev.skep.server.http.EventStreams;
import dev.skep.server.ops.ClusterReader;
import dev.skep.server.ops.view.WatchEntries;
import dev.skep.server.ops.view.WatchFilter;
import dev.skep.server.ops.watch.EventSink;
import dev.skep.server.ops.watch.SseEncoder;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Streams human-readable watch entries as server-sent events. Commits arrive on a store thread and
 * are written on the connection's event loop. A client that reads too slowly is disconnected and
 * can resume from the last event ID that it received. The event ID is the revision. It is attached
 * to the last entry of each commit, so a resumed watch misses nothing.
 */
final class WatchStream {
  private static final Logger LOG = LoggerFactory.getLogger(WatchStream.class);

  /**
   * Maximum number of commits queued for a slow client. Queued commits share their memory with the
   * store's history.
   */
  private static final int MAX_PENDING = 2_000;

  private static final int MAX_WRITE_BYTES = 64 * 1024;

  private static final String LAST_EVENT_ID = "Last-Event-ID";

  private final Context loop;
  private final EventSink sink;
  private final Function<CommitResult, Buffer> encoder;
  private final Queue<CommitResult> pending = new ConcurrentLinkedQueue<>();
  private final AtomicInteger pendingCount = new AtomicInteger();
  private final CoalescingTask drainTask;
  private boolean ended;

  private WatchStream(Context loop, EventSink sink, Function<CommitResult, Buffer> encoder) {
    this.loop = loop;
    this.sink = sink;
    this.encoder = encoder;
    this.drainTask = new CoalescingTask(run -> loop.runOnContext(_ -> run.run()), this::drain);
  }

  /** Responds to a request with a watch stream. */
  static void open(RequestContext context) {
    HttpServerRequest request = context.routing().request();
    ClusterReader reader = context.reader();
    ClusterState state = reader.state();
    Optional<Revision> resumeAfter = after(request);
    Revision after = resumeAfter.orElse(state.revision());
    WatchFilter filter = EventViews.filter(state, context, context.queryParam("ref"));
    // A client that resumes has already received the history.
    Optional<List<WatchEntry>> history =
        context
            .queryParam("since")
            .filter(_ -> resumeAfter.isEmpty())
            .map(_ -> EventViews.history(state, context, filter::accepts));
    Function<CommitResult, Buffer> encoder =
        filter.equals(WatchFilter.ALL)
            ? context.watchEvents()::get
            : committed -> encode(WatchEntries.of(committed, filter), committed.revision());
    boolean objects = Boolean.parseBoolean(request.getParam("objects"));
    EventStreams.open(request, Map.of(NativeApi.REVISION_HEADER, after.toString()))
        .onFailure(context.routing()::fail)
        .onSuccess(sink -> {
          if (objects) {
            reader.watchObjects(after, sink);
          } else {
            history.ifPresent(entries -> sink.write(encode(entries, after)));
            startStream(context.routing().vertx(), encoder, reader, after, sink);
          }
        });
  }

  /**
   * Encodes the selected entries up to a revision. If there are none, a {@code progress} event
   * carries the revision, so that the client never has to resume from a compacted one.
   */
  private static Buffer encode(List<WatchEntry> entries, Revision revision) {
    List<String> events =
        entries.isEmpty()
            ? List.of(SseEncoder.encode("progress", Map.of()))
            : entries.stream().map(entry -> SseEncoder.encode("change", entry)).toList();
    return Buffer.buffer(SseEncoder.join(events, revision));
  }

  private static void startStream(
      Vertx vertx,
      Function<CommitResult, Buffer> encoder,
      ClusterReader reader,
      Revision after,
      EventSink sink) {
    WatchStream stream = new WatchStream(vertx.getOrCreateContext(), sink, encoder);
    Subscription subscription = reader.watch(after, stream::onCommit);

    sink.onDrain(stream::drain);
    EventStreams.keepAlive(
        vertx,
        sink,
        () -> {
          stream.ended = true;
          subscription.close();
        });
    subscription
        .completion()
        .whenComplete((end, failure) -> stream.loop.runOnContext(ignored -> stream.end(failure)));
  }

  private static Optional<Revision> after(HttpServerRequest request) {
    String text = request.getParam("after");
    String lastEventId = request.getHeader(LAST_EVENT_ID);
    String requested = text == null ? lastEventId : text;
    if (requested == null || requested.isEmpty()) {
      return Optional.empty();
    }
    try {
      return Optional.of(new Revision(Long.parseUnsignedLong(requested)));
    } catch (NumberFormatException e) {
      throw ApiException.invalid(
          "after=" + requested + " is not a valid revision: use a non-negative integer");
    }
  }

  /** Queues a commit for sending. Called on a store thread. */
  private void onCommit(CommitResult committed) {
    if (pendingCount.incrementAndGet() > MAX_PENDING) {
      throw new SlowClientException();
    }
    pending.add(committed);
    drainTask.request();
  }

  private void drain() {
    while (!ended && !sink.isFull()) {
      Buffer text = Buffer.buffer();
      while (text.length() < MAX_WRITE_BYTES && !pending.isEmpty()) {
        pendingCount.decrementAndGet();
        text.appendBuffer(encoder.apply(pending.remove()));
      }
      if (text.length() == 0) {
        return;
      }
      sink.write(text);
    }
  }

  private void end(@Nullable Throwable failure) {
    if (ended) {
      return;
    }
    drain();
    ended = true;
    switch (failure == null ? null : Futures.unwrap(failure)) {
      case null -> {
        // The store was closed.
      }
      case SlowClientException ignored -> {
        // The client can reconnect and resume.
      }
      case StoreException.Compacted compacted ->
          sink.write(Buffer.buffer(SseEncoder.encode(compacted)));
      case Throwable unexpected -> LOG.error("watch failed", unexpected);
    }
    sink.end();
  }

  /** Thrown when the client cannot keep up with the rate of changes. */
  private static final class SlowClientException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    SlowClientException() {
      super("client is too slow", null, false, false);
    }
  }
}

package dev.skep.server.dockerapi;

import dev.skep.api.state.Revision;
import dev.skep.api.store.CommitResult;
import dev.skep.api.store.StoreException;
import dev.skep.api.store.Subscription;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.server.ops.ClusterReader;
import io.vertx.core.Context;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.parsetools.RecordParser;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Serves {@code /events} by merging the local engine's event stream with cluster events. All writes
 * happen on the connection's event loop. The merged stream ends when the engine's stream ends.
 */
final class MergedEvents {
  /**
   * Maximum number of events buffered for a slow client. The stream is closed if the limit is
   * exceeded.
   */
  private static final int MAX_BUFFERED_EVENTS = 10_000;

  private static final BigDecimal NANOS_PER_SECOND = BigDecimal.valueOf(1_000_000_000);

  /** Limits the digits and excludes exponents, because huge decimals take minutes to convert. */
  private static final Pattern UNIX_TIME = Pattern.compile("[-+]?\\d{1,16}(\\.\\d{1,30})?");

  private final Context loop;
  private final HttpServerResponse response;
  private final ClusterEvents events;
  private final Optional<Instant> since;
  private final Optional<Instant> until;
  private final Queue<String> pending = new ArrayDeque<>();
  private @Nullable Subscription subscription;
  private Revision catchUpRevision = Revision.ZERO;
  private Revision lastRevision = Revision.ZERO;
  private @Nullable HttpClientResponse engine;
  private boolean engineEnded;
  private boolean caughtUp;
  private boolean ended;

  /**
   * Creates an event stream for one client.
   *
   * @param since the time of the earliest cluster event to send, or empty to send only new events
   * @param until the time after which events are not sent; the engine ends its stream at that time
   */
  MergedEvents(
      Context loop,
      HttpServerResponse response,
      ClusterEvents events,
      Optional<Instant> since,
      Optional<Instant> until) {
    this.loop = loop;
    this.response = response;
    this.events = events;
    this.since = since;
    this.until = until;
  }

  /**
   * Parses a timestamp parameter such as {@code since}, given as Unix time in seconds with an
   * optional fraction.
   *
   * @return the timestamp, or empty if the string is empty
   */
  static Optional<Instant> parseTime(String text) {
    if (text.isEmpty()) {
      return Optional.empty();
    }
    if (!UNIX_TIME.matcher(text).matches()) {
      throw DockerException.invalid("invalid time: " + text);
    }
    BigDecimal seconds = new BigDecimal(text);
    long nanos = seconds.remainder(BigDecimal.ONE).multiply(NANOS_PER_SECOND).longValue();
    return Optional.of(Instant.ofEpochSecond(seconds.longValue(), nanos));
  }

  /** Starts streaming, after the engine has accepted the request. */
  void start(HttpClientResponse engine, Optional<ClusterReader> reader) {
    this.engine = engine;
    if (response.closed()) {
      // The client disconnected before the engine responded.
      end();
      return;
    }
    response.setChunked(true).putHeader("Content-Type", "application/json");
    response.drainHandler(_ -> drain());
    response.closeHandler(_ -> end());
    RecordParser lines = RecordParser.newDelimited("\n", engine);
    lines.handler(line -> onEngineEvent(line.toString()));
    lines.endHandler(_ -> engineEnded());
    lines.exceptionHandler(_ -> engineEnded());
    reader.ifPresent(this::watch);
    // Send the headers now, because clients wait for them before they consider the subscription
    // active.
    response.writeHead();
  }

  /**
   * Forwards an engine event. If the engine is itself a member of a Docker Swarm cluster, that
   * cluster's events are dropped.
   */
  private void onEngineEvent(String line) {
    if (!JsonReader.read(line).at("scope").text().equals("swarm")) {
      write(line);
    }
  }

  private void watch(ClusterReader reader) {
    catchUpRevision = reader.state().revision();
    lastRevision = since.isPresent() ? Revision.ZERO : catchUpRevision;
    watchFrom(reader, lastRevision);
  }

  /**
   * Watches the store from a revision. As with the Docker Engine, events older than the retained
   * history are skipped.
   */
  private void watchFrom(ClusterReader reader, Revision after) {
    if (ended) {
      return;
    }
    Subscription newSubscription =
        reader.watch(after, commit -> loop.runOnContext(_ -> onCommit(commit)));
    subscription = newSubscription;
    newSubscription
        .completion()
        .whenComplete((_, failure) -> {
          if (failure instanceof StoreException.Compacted compacted) {
            loop.runOnContext(_ -> {
              lastRevision = compacted.oldest();
              watchFrom(reader, lastRevision);
              endIfCaughtUp();
            });
          }
        });
  }

  private void onCommit(CommitResult committed) {
    lastRevision = committed.revision();
    Instant at = committed.at();
    if (since.filter(at::isBefore).isEmpty() && until.filter(at::isAfter).isEmpty()) {
      events.toEvents(committed).forEach(event -> write(JsonWriter.compact(event)));
    }
    endIfCaughtUp();
  }

  private void write(String line) {
    if (pending.size() >= MAX_BUFFERED_EVENTS) {
      end();
      return;
    }
    pending.add(line);
    drain();
  }

  private void drain() {
    while (!ended && !pending.isEmpty() && !response.writeQueueFull()) {
      response.write(pending.remove() + "\n");
    }
    if (caughtUp && pending.isEmpty()) {
      end();
    }
  }

  private void engineEnded() {
    engineEnded = true;
    endIfCaughtUp();
  }

  /**
   * Ends the response once the engine's stream has ended and all requested past cluster events have
   * been sent.
   */
  private void endIfCaughtUp() {
    if (engineEnded && lastRevision.compareTo(catchUpRevision) >= 0) {
      caughtUp = true;
      drain();
    }
  }

  private void end() {
    if (!ended) {
      ended = true;
      pending.clear();
      if (engine != null && !engineEnded) {
        engine.request().reset();
      }
      if (subscription != null) {
        subscription.close();
      }
      if (!response.closed()) {
        response.end();
      }
    }
  }
}

package dev.skep.server.http;

import dev.skep.admission.decision.Rejection;
import dev.skep.api.util.SerialQueue;
import dev.skep.server.ops.access.Principal;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.handler.PlatformHandler;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Handles a token's requests with large bodies one at a time, so that parallel requests cannot fill
 * the heap before a quota rejects them. The body of a waiting request stays in the socket. A delay
 * after each body keeps the token from occupying a processor. Administrators do not wait.
 *
 * <p>Add this handler before the one that reads the body, and use the body only in {@link
 * #process}.
 */
public final class LargeBodyQueue implements PlatformHandler {
  /** Largest body that does not wait. All connections of a token can buffer 16 MiB of them. */
  private static final long SMALL_BODY_BYTES = 16 * 1024;

  /** At this rate, decrypting, parsing and checking specs needs about a tenth of a processor. */
  private static final long BYTES_PER_MILLISECOND = 1_024;

  /** Maximum delay after a body, which is well below the timeouts of clients. */
  private static final long MAX_DELAY_MILLIS = 10_000;

  private static final String TURN_KEY = Turn.class.getName();

  private final SerialQueue<String> queue = new SerialQueue<>(TokenConnections.MAX_PER_TOKEN);

  /** A request's place in the queue. It is used on the request's event loop. */
  static final class Turn {
    final CompletableFuture<Void> ended = new CompletableFuture<>();
    private Future<?> processing = Future.succeededFuture();

    void process(Supplier<Future<?>> handler) {
      if (!ended.isDone()) {
        processing = handler.get();
      }
    }

    /** Called when the response has ended or the connection has closed. */
    void onExchangeEnded() {
      processing.onComplete(_ -> ended.complete(null));
    }
  }

  /**
   * Runs a request's handler. The token's next request waits for the handler's future, even if the
   * client disconnects. The handler does not run if a disconnect has already ended the turn.
   */
  public static void process(RoutingContext routing, Supplier<Future<?>> handler) {
    @Nullable Turn turn = routing.get(TURN_KEY);
    (turn == null ? new Turn() : turn).process(handler);
  }

  @Override
  public void handle(RoutingContext routing) {
    HttpServerRequest request = routing.request();
    if (!mayBeLarge(request)) {
      routing.next();
      return;
    }
    Principal client = Authentication.principalOf(request);
    if (client.access().isAdmin()) {
      routing.next();
      return;
    }
    request.pause();
    Context loop = routing.vertx().getOrCreateContext();
    Turn turn = new Turn();
    routing.put(TURN_KEY, turn);
    routing.addEndHandler(_ -> turn.onExchangeEnded());
    boolean queued =
        queue
            .submit(
                client.name(),
                () -> {
                  loop.runOnContext(_ -> proceed(routing, turn.ended));
                  return turn.ended.thenCompose(_ -> delayAfter(request.bytesRead()));
                })
            .isPresent();
    if (!queued) {
      request.resume();
      routing.fail(Rejection.temporary("too many of your requests are waiting; try again later"));
    }
  }

  private static CompletableFuture<Boolean> delayAfter(long bodyBytes) {
    long millis = Math.min(bodyBytes / BYTES_PER_MILLISECOND, MAX_DELAY_MILLIS);
    return new CompletableFuture<Boolean>().completeOnTimeout(true, millis, TimeUnit.MILLISECONDS);
  }

  private static void proceed(RoutingContext routing, CompletableFuture<Void> ended) {
    if (!HttpExchanges.channel(routing.request()).isOpen()) {
      ended.complete(null);
    } else if (!ended.isDone()) {
      // The body is delivered asynchronously, after the next handler has registered for it.
      routing.request().resume();
      routing.next();
    }
  }

  private static boolean mayBeLarge(HttpServerRequest request) {
    @Nullable String length = request.getHeader(HttpHeaders.CONTENT_LENGTH);
    try {
      return request.headers().contains(HttpHeaders.TRANSFER_ENCODING)
          || (length != null && Long.parseLong(length) > SMALL_BODY_BYTES);
    } catch (NumberFormatException e) {
      return true;
    }
  }
}

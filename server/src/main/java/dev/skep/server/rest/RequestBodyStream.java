package dev.skep.server.rest;

import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerRequest;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Lets a virtual thread read a request body of any length. It requests a few chunks ahead, so a
 * fast client causes no backlog. If the client disconnects or stalls, the stream ends early, so the
 * body must have a format that reveals truncation.
 */
final class RequestBodyStream extends InputStream {

  /** Time after which the body of a client that has stopped sending is considered truncated. */
  private static final Duration READ_TIMEOUT = Duration.ofMinutes(1);

  /** Number of chunks that are received while the reader processes earlier ones. */
  private static final int READ_AHEAD = 16;

  private static final byte[] END = {};

  private final HttpServerRequest request;
  private final Context context = Vertx.currentContext();
  private final BlockingQueue<byte[]> chunks = new LinkedBlockingQueue<>();
  private ByteArrayInputStream chunk = new ByteArrayInputStream(END);
  private boolean started;
  private boolean ended;

  private RequestBodyStream(HttpServerRequest request) {
    this.request = request;
  }

  /** Takes over the body of a request. Call this method on the request's event loop. */
  static RequestBodyStream of(HttpServerRequest request) {
    RequestBodyStream stream = new RequestBodyStream(request);
    request
        .pause()
        .handler(buffer -> stream.chunks.add(buffer.getBytes()))
        .endHandler(_ -> stream.chunks.add(END))
        .exceptionHandler(_ -> stream.chunks.add(END));
    return stream;
  }

  @Override
  public int read() throws IOException {
    return fill() ? chunk.read() : -1;
  }

  @Override
  public int read(byte[] target, int offset, int length) throws IOException {
    return fill() ? chunk.read(target, offset, length) : -1;
  }

  /** Waits for unread bytes, and returns false at the end of the body. */
  @SuppressWarnings("ReferenceEquality") // END is a sentinel.
  private boolean fill() throws IOException {
    while (!ended && chunk.available() == 0) {
      int demand = started ? 1 : READ_AHEAD;
      started = true;
      context.runOnContext(_ -> request.fetch(demand));
      try {
        byte @Nullable [] next = chunks.poll(READ_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        ended = next == null || next == END;
        chunk = new ByteArrayInputStream(next == null ? END : next);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException();
      }
    }
    return !ended;
  }

  /** Discards the rest of the body, so that the client can finish sending and read the response. */
  @Override
  public void close() {
    context.runOnContext(_ -> {
      if (!request.isEnded()) {
        request.handler(null).resume();
      }
    });
  }
}

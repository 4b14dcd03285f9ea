package dev.skep.server.rest;

import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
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

  private static final Buffer END = Buffer.buffer(0);

  private final HttpServerRequest request;
  private final Context context = Vertx.currentContext();
  private final BlockingQueue<Buffer> chunks = new LinkedBlockingQueue<>();
  private Buffer chunk = END;
  private int position;

  /** The number of chunks that were requested and have not been taken from the queue. */
  private int requested;

  private boolean ended;

  private RequestBodyStream(HttpServerRequest request) {
    this.request = request;
  }

  /** Takes over the body of a request. Call this method on the request's event loop. */
  static RequestBodyStream of(HttpServerRequest request) {
    RequestBodyStream stream = new RequestBodyStream(request);
    request
        .pause()
        .handler(stream.chunks::add)
        .endHandler(_ -> stream.chunks.add(END))
        .exceptionHandler(_ -> stream.chunks.add(END));
    return stream;
  }

  @Override
  public int read() throws IOException {
    return fill() ? chunk.getUnsignedByte(position++) : -1;
  }

  @Override
  public int read(byte[] target, int offset, int length) throws IOException {
    int total = 0;
    // TLS delivers small chunks, and each read costs its caller a system call.
    while (total < length && (total == 0 || !chunks.isEmpty()) && fill()) {
      int count = Math.min(length - total, chunk.length() - position);
      chunk.getBytes(position, position + count, target, offset + total);
      position += count;
      total += count;
    }
    return total == 0 && ended ? -1 : total;
  }

  /** Waits for unread bytes, and returns false at the end of the body. */
  @SuppressWarnings("ReferenceEquality") // END is a sentinel.
  private boolean fill() throws IOException {
    while (!ended && position == chunk.length()) {
      // Each request wakes up the event loop, so it covers several chunks.
      if (requested <= READ_AHEAD / 2) {
        int demand = READ_AHEAD - requested;
        requested = READ_AHEAD;
        context.runOnContext(_ -> request.fetch(demand));
      }
      try {
        @Nullable Buffer next = chunks.poll(READ_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        ended = next == null || next == END;
        chunk = next == null ? END : next;
        position = 0;
        requested--;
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

package dev.skep.server.ops.logs;

import dev.skep.api.wire.json.JsonReader;
import dev.skep.server.httpclient.BufferedResponse;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.SocketAddress;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Streams the log of one container from its engine, with backpressure. All methods run on a single
 * event loop.
 */
final class ContainerLogStream {
  /** Number of buffered bytes above which reading is paused until lines are consumed. */
  private static final int HIGH_WATERMARK_BYTES = 32 * 1024;

  private static final int LOW_WATERMARK_BYTES = 8 * 1024;

  private static final int OK = 200;

  private final Context loop;
  private final LogDecoder decoder;
  private final Listener listener;
  private @Nullable HttpClientRequest request;
  private @Nullable HttpClientResponse response;
  private boolean paused;
  private boolean ended;
  private boolean corrupt;

  /** Receives notifications about the progress of the stream. */
  interface Listener {
    /** Called when the response starts and whenever more data arrives. */
    void onData();

    /**
     * Called from {@link #next} when reading resumes after a pause, which means that more data may
     * arrive soon.
     */
    void onResume();

    /** Called when the stream has ended. Lines that were already received can still be read. */
    void onEnd(Optional<ReadFailure> readFailure);
  }

  /**
   * The reason why a log could not be read, or could not be read to the end.
   *
   * @param status the HTTP status of the engine's response; 0 if there was no response or it was
   *     interrupted
   * @param partial whether part of the log may have been received
   */
  record ReadFailure(int status, boolean partial, String message) {}

  ContainerLogStream(Context loop, LogDecoder decoder, Listener listener) {
    this.loop = loop;
    this.decoder = decoder;
    this.listener = listener;
  }

  /** Sends the log request to the engine. */
  void open(HttpClientAgent client, SocketAddress engine, String path) {
    RequestOptions options =
        new RequestOptions()
            .setServer(engine)
            .setHost("docker")
            .setPort(0)
            .setMethod(HttpMethod.GET)
            .setURI(path);
    client
        .request(options)
        .compose(this::send)
        .onFailure(failure -> end(new ReadFailure(0, false, String.valueOf(failure.getMessage()))));
  }

  private Future<HttpClientResponse> send(HttpClientRequest newRequest) {
    request = newRequest;
    if (ended) {
      newRequest.reset();
    }
    return newRequest.send().onSuccess(this::onResponse);
  }

  private void onResponse(HttpClientResponse engineResponse) {
    if (engineResponse.statusCode() != OK) {
      BufferedResponse.read(engineResponse)
          .onComplete(
              reply -> end(new ReadFailure(reply.status(), false, message(reply.body()))),
              failure ->
                  end(
                      new ReadFailure(
                          engineResponse.statusCode(),
                          false,
                          String.valueOf(failure.getMessage()))));
      return;
    }
    response = engineResponse;
    engineResponse.handler(this::onChunk);
    engineResponse.endHandler(_ -> end(null));
    engineResponse.exceptionHandler(failure ->
        end(new ReadFailure(0, true, Objects.requireNonNullElse(failure.getMessage(), ""))));
    listener.onData();
  }

  private static String message(Buffer body) {
    try {
      return JsonReader.read(body.toString()).at("message").text();
    } catch (IllegalArgumentException e) {
      return body.toString().strip();
    }
  }

  private void onChunk(Buffer chunk) {
    if (ended) {
      return;
    }
    decoder.feed(chunk);
    if (decoder.bufferedBytes() > HIGH_WATERMARK_BYTES && response != null) {
      paused = true;
      response.pause();
    }
    listener.onData();
  }

  /**
   * Returns the next line if one is available. Any I/O that this triggers runs asynchronously,
   * after the method returns.
   */
  Optional<LogLine> next() {
    if (corrupt) {
      return Optional.empty();
    }
    try {
      Optional<LogLine> line = ended ? decoder.nextAfterEnd() : decoder.next();
      if (paused && (line.isEmpty() || decoder.bufferedBytes() < LOW_WATERMARK_BYTES)) {
        paused = false;
        listener.onResume();
        loop.runOnContext(_ -> resume());
      }
      return line;
    } catch (LogDecoder.InvalidLogStreamException e) {
      corrupt = true;
      loop.runOnContext(_ -> {
        end(new ReadFailure(0, true, String.valueOf(e.getMessage())));
        close();
      });
      return Optional.empty();
    }
  }

  private void resume() {
    if (response != null && !ended) {
      response.resume();
    }
  }

  private void end(@Nullable ReadFailure readFailure) {
    if (!ended) {
      ended = true;
      listener.onEnd(Optional.ofNullable(readFailure));
    }
  }

  /** Stops reading without notifying the listener. */
  void close() {
    ended = true;
    if (request != null) {
      request.reset();
    }
  }
}

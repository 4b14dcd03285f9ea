package dev.skep.server.http;

import dev.skep.server.cluster.tunnel.ConnectionGuard;
import dev.skep.server.ops.watch.EncodedChangeBatch;
import dev.skep.server.ops.watch.EventSink;
import dev.skep.server.ops.watch.SseEncoder;
import io.netty.channel.Channel;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.http.ServerWebSocket;
import java.util.Map;

/**
 * Sends server-sent events over an HTTP response or a WebSocket (RFC 6455). WebSockets are
 * supported because browsers allow only six HTTP connections per host. Each WebSocket message
 * contains one or more complete events. Binary messages are compressed with DEFLATE (RFC 1951), and
 * text messages are not compressed.
 */
public final class EventStreams {
  /**
   * Interval between keep-alive messages, which let each side detect a lost connection on an idle
   * stream.
   */
  private static final long PING_INTERVAL_MILLIS = 15_000;

  private EventStreams() {}

  /** Returns whether the request is a WebSocket upgrade. */
  public static boolean isWebSocketRequest(HttpServerRequest request) {
    return "websocket".equalsIgnoreCase(request.getHeader(HttpHeaders.UPGRADE));
  }

  /**
   * Starts a streaming response to a request.
   *
   * @param headers the response headers; ignored for a WebSocket
   */
  public static Future<EventSink> open(HttpServerRequest request, Map<String, String> headers) {
    if (isWebSocketRequest(request)) {
      Channel channel = HttpExchanges.channel(request);
      Future<EventSink> opened =
          request.toWebSocket().map(socket -> new WebSocketSink(socket, channel));
      request.resume();
      return opened;
    }
    HttpServerResponse response = request.response();
    response
        .setChunked(true)
        .putHeader("Content-Type", "text/event-stream")
        .putHeader("Cache-Control", "no-store");
    headers.forEach(response::putHeader);
    // Write a comment immediately so that the client knows the stream is open before the first
    // event.
    response.write(SseEncoder.COMMENT);
    return Future.succeededFuture(new ResponseSink(response, HttpExchanges.channel(request)));
  }

  /** Sends keep-alive messages until the stream is closed, and then runs the given action. */
  public static void keepAlive(Vertx vertx, EventSink sink, Runnable onClose) {
    long timer =
        vertx.setPeriodic(
            PING_INTERVAL_MILLIS,
            _ -> {
              if (!sink.isFull()) {
                sink.write(Buffer.buffer(SseEncoder.COMMENT));
              }
            });
    sink.onClose(() -> {
      vertx.cancelTimer(timer);
      onClose.run();
    });
  }

  /** Writes events to a chunked HTTP response. */
  private record ResponseSink(HttpServerResponse response, Channel channel) implements EventSink {
    @Override
    public void write(Buffer text) {
      if (!isClosed()) {
        response.write(text);
      }
    }

    @Override
    public void write(EncodedChangeBatch batch) {
      write(batch.text());
    }

    @Override
    public boolean isFull() {
      return !isClosed() && response.writeQueueFull();
    }

    @Override
    public boolean isClosed() {
      return response.closed() || response.ended();
    }

    @Override
    public void end() {
      if (!isClosed()) {
        response.end();
      }
    }

    @Override
    public void abort() {
      channel.eventLoop().execute(() -> ConnectionGuard.abort(channel));
    }

    @Override
    public void onDrain(Runnable action) {
      response.drainHandler(_ -> action.run());
    }

    @Override
    public void onClose(Runnable action) {
      response.endHandler(_ -> action.run());
      response.closeHandler(_ -> action.run());
    }
  }

  /** Writes events to a browser's WebSocket. */
  private record WebSocketSink(ServerWebSocket socket, Channel channel) implements EventSink {
    @Override
    public void write(Buffer text) {
      if (!isClosed()) {
        socket.writeTextMessage(text.toString());
      }
    }

    @Override
    public void write(EncodedChangeBatch batch) {
      if (!isClosed()) {
        socket.writeBinaryMessage(batch.compressed());
      }
    }

    @Override
    public boolean isFull() {
      return !isClosed() && socket.writeQueueFull();
    }

    @Override
    public boolean isClosed() {
      return socket.isClosed();
    }

    @Override
    public void end() {
      socket.close();
    }

    @Override
    public void abort() {
      channel.eventLoop().execute(() -> ConnectionGuard.abort(channel));
    }

    @Override
    public void onDrain(Runnable action) {
      socket.drainHandler(_ -> action.run());
    }

    @Override
    public void onClose(Runnable action) {
      socket.closeHandler(_ -> action.run());
    }
  }
}

package dev.skep.server.ops.watch;

import io.netty.channel.Channel;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.http.ServerWebSocket;
import io.vertx.core.http.impl.HttpServerConnection;
import java.util.Map;

/**
 * The destination of an event stream: either an HTTP response or a WebSocket (RFC 6455). WebSockets
 * are supported because browsers allow only six HTTP connections per host. Each WebSocket message
 * contains one or more complete events. Binary messages are compressed with DEFLATE (RFC 1951), and
 * text messages are not compressed. Thread-safe.
 */
public interface EventSink {
  /** Returns whether the request is a WebSocket upgrade. */
  static boolean isWebSocketRequest(HttpServerRequest request) {
    return "websocket".equalsIgnoreCase(request.getHeader(HttpHeaders.UPGRADE));
  }

  /**
   * Starts a streaming response to a request.
   *
   * @param headers the response headers; ignored for a WebSocket
   */
  static Future<EventSink> open(HttpServerRequest request, Map<String, String> headers) {
    if (isWebSocketRequest(request)) {
      Channel channel = channel(request);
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
    return Future.succeededFuture(new ResponseSink(response, channel(request)));
  }

  private static Channel channel(HttpServerRequest request) {
    return ((HttpServerConnection) request.connection()).channelHandlerContext().channel();
  }

  /** Closes the channel without flushing pending data, because the client is not reading it. */
  private static void closeImmediately(Channel channel) {
    channel.eventLoop().execute(() -> channel.pipeline().firstContext().close());
  }

  /** Writes one or more complete events. */
  void write(Buffer text);

  /** Writes a batch of events that is shared with other clients. */
  void write(EncodedChangeBatch batch);

  /** Returns whether the write queue is full. */
  boolean isFull();

  /** Returns whether the stream has been closed. */
  boolean isClosed();

  /** Ends the stream after all pending data has been sent. */
  void end();

  /** Closes the connection immediately, discarding pending data. */
  void abort();

  /** Sets the action to run when the write queue has space again. */
  void onDrain(Runnable action);

  /** Sets the action to run when the stream ends. It may be called twice. */
  void onClose(Runnable action);

  /** Writes events to a chunked HTTP response. */
  record ResponseSink(HttpServerResponse response, Channel channel) implements EventSink {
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
      closeImmediately(channel);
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
  record WebSocketSink(ServerWebSocket socket, Channel channel) implements EventSink {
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
      closeImmediately(channel);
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

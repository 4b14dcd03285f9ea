package dev.skep.server.engineproxy;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.LastHttpContent;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.internal.buffer.BufferInternal;

/**
 * Sends a request to the engine once the connection is established, and streams its body with
 * backpressure. Trailers are dropped because Vert.x does not expose them, but no Docker client
 * sends any.
 */
final class RequestForwarder extends ChannelInboundHandlerAdapter {
  private final HttpServerRequest request;
  private final HttpRequest head;
  private final Runnable onSent;

  /**
   * Creates the handler.
   *
   * @param request the client's request, which must be paused
   * @param onSent called after the last byte has been written
   */
  RequestForwarder(HttpServerRequest request, HttpRequest head, Runnable onSent) {
    this.request = request;
    this.head = head;
    this.onSent = onSent;
  }

  @Override
  public void channelActive(ChannelHandlerContext engine) {
    engine.writeAndFlush(head);
    request.handler(chunk -> send(engine, chunk));
    request.endHandler(end -> {
      engine.writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT);
      onSent.run();
    });
    request.resume();
    engine.fireChannelActive();
  }

  private void send(ChannelHandlerContext engine, Buffer chunk) {
    engine.writeAndFlush(new DefaultHttpContent(((BufferInternal) chunk).getByteBuf()));
    if (engine.channel().isActive() && !engine.channel().isWritable()) {
      request.pause();
    }
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext engine) {
    if (engine.channel().isWritable()) {
      request.resume();
    }
    engine.fireChannelWritabilityChanged();
  }

  /**
   * Discards the rest of the request body after the engine closes the connection, so that the
   * client is not blocked.
   */
  @Override
  public void channelInactive(ChannelHandlerContext engine) {
    request.resume();
    engine.fireChannelInactive();
  }
}

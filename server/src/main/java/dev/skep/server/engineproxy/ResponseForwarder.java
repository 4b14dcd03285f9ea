package dev.skep.server.engineproxy;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.LastHttpContent;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.internal.buffer.BufferInternal;

/**
 * Streams the engine's response to the client with backpressure. If the engine disconnects
 * mid-response, the client's connection is closed too, because that is the only way to signal an
 * incomplete response.
 */
final class ResponseForwarder extends SimpleChannelInboundHandler<HttpObject> {
  private enum Stage {
    WAITING,
    /**
     * An interim response such as "100 Continue" was received, and the final response is pending.
     */
    INTERIM,
    STREAMING,
    COMPLETE
  }

  private final HttpServerRequest request;
  private final HttpServerResponse response;
  private final EngineAddress address;
  private Stage stage = Stage.WAITING;

  ResponseForwarder(HttpServerRequest request, EngineAddress address) {
    this.request = request;
    this.response = request.response();
    this.address = address;
  }

  @Override
  protected void channelRead0(ChannelHandlerContext engine, HttpObject message) {
    if (message.decoderResult().isFailure()) {
      engine.close();
      return;
    }
    if (message instanceof HttpResponse head) {
      forwardHead(head);
    }
    if (message instanceof HttpContent content) {
      forwardContent(engine, content);
    }
  }

  private void forwardHead(HttpResponse head) {
    HttpResponseStatus status = head.status();
    if (status.codeClass() == HttpStatusClass.INFORMATIONAL) {
      stage = Stage.INTERIM;
      if (status.equals(HttpResponseStatus.CONTINUE)) {
        response.writeContinue();
      }
      return;
    }
    stage = Stage.STREAMING;
    response.setStatusCode(status.code()).setStatusMessage(status.reasonPhrase());
    HopByHopHeaders.toClient(head.headers(), response.headers());
    if (!head.headers().contains(HttpHeaderNames.CONTENT_LENGTH)) {
      response.setChunked(true);
    }
  }

  private void forwardContent(ChannelHandlerContext engine, HttpContent content) {
    boolean last = content instanceof LastHttpContent;
    if (stage == Stage.INTERIM) {
      stage = last ? Stage.WAITING : stage;
      return;
    }
    if (content.content().isReadable()) {
      response.write(BufferInternal.safeBuffer(content.content().retain()));
      if (response.writeQueueFull()) {
        engine.channel().config().setAutoRead(false);
        response.drainHandler(drained -> engine.channel().config().setAutoRead(true));
      }
    }
    if (content instanceof LastHttpContent end) {
      stage = Stage.COMPLETE;
      end.trailingHeaders()
          .forEach(trailer -> response.putTrailer(trailer.getKey(), trailer.getValue()));
      response.end();
      engine.close();
    }
  }

  /** Sends the response headers immediately, because a stream may produce no data for hours. */
  @Override
  public void channelReadComplete(ChannelHandlerContext engine) {
    // In HTTP/1.0 the body is delimited by closing the connection, so the headers must wait for the
    // body.
    if (stage == Stage.STREAMING
        && !response.headWritten()
        && request.version() != HttpVersion.HTTP_1_0) {
      response.writeHead();
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext engine) {
    switch (stage) {
      case WAITING, INTERIM -> UnavailableResponse.send(request, address.noResponseMessage());
      case STREAMING -> response.reset();
      case COMPLETE -> {}
    }
    stage = Stage.COMPLETE;
  }

  /**
   * Closes the connection. The failure is then reported to the client by {@link #channelInactive}.
   */
  @Override
  public void exceptionCaught(ChannelHandlerContext engine, Throwable cause) {
    engine.close();
  }
}

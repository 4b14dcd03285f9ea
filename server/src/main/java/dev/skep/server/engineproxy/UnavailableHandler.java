package dev.skep.server.engineproxy;

import dev.skep.api.wire.codec.ApiCodec;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.ReferenceCountUtil;
import java.nio.charset.StandardCharsets;

/** Responds with status 503 on behalf of an engine that cannot be reached. */
final class UnavailableHandler extends ChannelInboundHandlerAdapter {
  private static final String RESPONSE_HEAD =
      "HTTP/1.1 503 Service Unavailable\r\nContent-Type: application/json\r\n"
          + "Connection: close\r\nContent-Length: %d\r\n\r\n";

  private final String message;
  private boolean responded;

  /**
   * Creates the handler.
   *
   * @param message a human-readable reason why the engine is unreachable
   */
  UnavailableHandler(String message) {
    this.message = message;
  }

  /**
   * Responds when the first request data arrives. Clients do not accept a response before they have
   * sent a request.
   */
  @Override
  public void channelRead(ChannelHandlerContext client, Object request) {
    ReferenceCountUtil.release(request);
    if (!responded) {
      responded = true;
      byte[] body =
          ApiCodec.encode(new UnavailableResponse(message)).getBytes(StandardCharsets.UTF_8);
      byte[] head = RESPONSE_HEAD.formatted(body.length).getBytes(StandardCharsets.US_ASCII);
      client
          .writeAndFlush(Unpooled.wrappedBuffer(head, body))
          .addListener(ChannelFutureListener.CLOSE);
    }
  }
}

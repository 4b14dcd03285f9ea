package dev.skep.store.atomix.transport;

import dev.skep.api.util.Futures;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Handles the requests that an authenticated peer sends on an inbound connection. */
final class InboundPeerHandler extends SimpleChannelInboundHandler<ByteBuf> {
  private static final Logger LOG = LoggerFactory.getLogger(InboundPeerHandler.class);

  /**
   * Maximum number of in-flight requests per connection. At this limit, reading from the socket is
   * paused until enough requests have completed.
   */
  private static final int MAX_IN_FLIGHT = 1_024;

  private final String peer;
  private final Map<Byte, RequestHandler> handlers;
  private int inFlight;

  InboundPeerHandler(String peer, Map<Byte, RequestHandler> handlers) {
    this.peer = peer;
    this.handlers = handlers;
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, ByteBuf bytes) {
    Frame request = Frame.read(bytes);
    if (request.type() != Frame.Type.REQUEST) {
      throw new IllegalArgumentException("expected a request frame, but received a response");
    }
    RequestHandler handler = handlers.get(request.kind());
    Channel channel = context.channel();
    if (handler == null) {
      Frame.failure(
              request.id(), request.kind(), "the manager is not ready to handle this request type")
          .writeTo(channel);
      return;
    }
    if (++inFlight >= MAX_IN_FLIGHT) {
      channel.config().setAutoRead(false);
    }
    try {
      handler
          .handle(peer, request.body())
          .whenComplete(
              (body, error) -> sendResponse(channel, toResponseFrame(request, body, error)));
    } catch (RuntimeException e) {
      sendResponse(channel, toResponseFrame(request, null, e));
    }
  }

  private static Frame toResponseFrame(
      Frame request, byte @Nullable [] body, @Nullable Throwable error) {
    if (error == null && body != null && Frame.fits(body)) {
      return new Frame(Frame.Type.RESPONSE, request.id(), request.kind(), body);
    }

    String message =
        error == null
            ? "the response is too large"
            : String.valueOf(Futures.unwrap(error).getMessage());
    return Frame.failure(request.id(), request.kind(), message);
  }

  private void sendResponse(Channel channel, Frame response) {
    channel
        .eventLoop()
        .execute(() -> {
          if (--inFlight == MAX_IN_FLIGHT / 2) {
            channel.config().setAutoRead(true);
          }
          if (channel.isActive()) {
            response.writeTo(channel);
          }
        });
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    LOG.info("connection from {} failed: {}", peer, cause.getMessage());
    context.close();
  }
}

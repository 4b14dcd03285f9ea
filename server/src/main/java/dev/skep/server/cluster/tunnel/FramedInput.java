package dev.skep.server.cluster.tunnel;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.ssl.SslCloseCompletionEvent;
import io.netty.util.ReferenceCountUtil;

/**
 * Decodes the input of a {@link Tunnel}'s client, so that the upstream never takes a part of it for
 * the whole. Each frame starts with its length in four bytes, and an empty frame ends the input.
 *
 * <p>If the client disconnects between its first data and that frame, the upstream connection stays
 * open until the other end closes it.
 */
final class FramedInput extends ChannelInboundHandlerAdapter {
  private final ChannelHandler relay;
  private final Channel upstream;
  private final Runnable onTruncated;

  /** The number of bytes of the current frame's length that have arrived. */
  private int headerBytes;

  private long remaining;
  private boolean incomplete;

  /**
   * @param relay the next handler, which would pass the end of the connection on
   * @param upstream a channel on the client's event loop
   */
  FramedInput(ChannelHandler relay, Channel upstream, Runnable onTruncated) {
    this.relay = relay;
    this.upstream = upstream;
    this.onTruncated = onTruncated;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    ByteBuf bytes = (ByteBuf) message;
    while (bytes.isReadable()) {
      if (headerBytes < Integer.BYTES) {
        remaining = (remaining << Byte.SIZE) | bytes.readUnsignedByte();
        headerBytes++;
      } else {
        int count = (int) Math.min(remaining, bytes.readableBytes());
        remaining -= count;
        headerBytes = remaining == 0 ? 0 : headerBytes;
        incomplete = true;
        context.fireChannelRead(bytes.readRetainedSlice(count));
      }
      if (headerBytes == Integer.BYTES && remaining == 0) {
        incomplete = false;
        headerBytes = 0;
      }
    }
    bytes.release();
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof ChannelInputShutdownEvent || event instanceof SslCloseCompletionEvent) {
      detachIfTruncated(context);
    }
    context.fireUserEventTriggered(event);
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    detachIfTruncated(context);
    context.fireChannelInactive();
  }

  private void detachIfTruncated(ChannelHandlerContext client) {
    if (!incomplete || !upstream.isActive() || ((DuplexChannel) upstream).isInputShutdown()) {
      return;
    }
    incomplete = false;
    client.pipeline().remove(relay);
    upstream.pipeline().replace(upstream.pipeline().last(), null, new OutputDiscarder());
    upstream.config().setAutoRead(true);
    client.close();
    onTruncated.run();
  }

  /** Keeps reading, because the end of the output arrives only after all of it. */
  private static final class OutputDiscarder extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      ReferenceCountUtil.release(message);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
      if (event instanceof ChannelInputShutdownEvent) {
        context.close();
      }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      context.close();
    }
  }
}

package dev.skep.server.cluster.tunnel;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.DuplexChannel;
import io.netty.channel.socket.DuplexChannelConfig;
import io.netty.handler.ssl.SslCloseCompletionEvent;
import io.netty.handler.ssl.SslHandler;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * Relays bytes in both directions between two connections, with backpressure. Half-close is
 * propagated: when one side shuts down its output, the other side sees end of stream and can still
 * respond. Both connections are closed when both directions have ended or either connection fails.
 * The connections can be on different event loops.
 */
public final class Tunnel {
  private final Channel client;
  private final Channel upstream;
  private final AtomicInteger endedDirections = new AtomicInteger();

  private Tunnel(Channel client, Channel upstream) {
    this.client = client;
    this.upstream = upstream;
  }

  /**
   * Starts relaying data between two connections. Must be called on the client's event loop.
   *
   * @param client the context of the client's last handler, which from now on is only notified when
   *     the connection closes. All handlers before it are removed, except for TLS.
   * @param upstream the upstream channel, whose handlers are all removed
   */
  public static void join(ChannelHandlerContext client, Channel upstream) {
    join(client, upstream, Unpooled.EMPTY_BUFFER);
  }

  /**
   * Like {@link #join(ChannelHandlerContext, Channel)}, for a client that sends {@linkplain
   * FramedInput frames}. Both connections must use the same event loop.
   *
   * @param onTruncated runs if the input is cut off, and must make the upstream close its
   *     connection
   */
  public static void joinFramed(
      ChannelHandlerContext client, Channel upstream, Runnable onTruncated) {
    join(client, upstream);
    ChannelHandlerContext relay = client.pipeline().context(Direction.class);
    if (relay != null) {
      client
          .pipeline()
          .addBefore(relay.name(), null, new FramedInput(relay.handler(), upstream, onTruncated));
    }
  }

  /**
   * Starts relaying data between two connections, after sending an initial message to the client.
   *
   * @param preamble the bytes to send to the client before any relayed data
   */
  static void join(ChannelHandlerContext client, Channel upstream, ByteBuf preamble) {
    if (closeIfEitherInactive(client.channel(), upstream)) {
      return;
    }
    Tunnel tunnel = new Tunnel(client.channel(), upstream);
    Direction fromClient = tunnel.new Direction(client.channel(), upstream);
    Direction fromUpstream = tunnel.new Direction(upstream, client.channel());
    upstream.pipeline().forEach(handler -> upstream.pipeline().remove(handler.getValue()));
    upstream.pipeline().addLast(fromUpstream);
    install(fromClient, client);
    client.channel().writeAndFlush(preamble);
    fromClient.start();
    fromUpstream.start();
  }

  /**
   * Starts relaying data between two inbound HTTP connections. Can be called from any thread.
   *
   * @param preamble supplies the bytes to send to each side before any relayed data
   */
  static void join(
      ChannelHandlerContext first, ChannelHandlerContext second, Supplier<ByteBuf> preamble) {
    Tunnel tunnel = new Tunnel(first.channel(), second.channel());
    Direction fromFirst = tunnel.new Direction(first.channel(), second.channel());
    Direction fromSecond = tunnel.new Direction(second.channel(), first.channel());
    first
        .executor()
        .execute(() -> {
          if (closeIfEitherInactive(first.channel(), second.channel())) {
            return;
          }
          install(fromFirst, first);
          first.channel().writeAndFlush(preamble.get());
          second
              .executor()
              .execute(() -> {
                if (closeIfEitherInactive(second.channel(), first.channel())) {
                  return;
                }
                install(fromSecond, second);
                second.channel().writeAndFlush(preamble.get());
                fromFirst.start();
                fromSecond.start();
              });
        });
  }

  /**
   * If either channel is already closed, closes both and returns true. This covers a channel that
   * closed while the other was still connecting, before a handler was installed to propagate the
   * close.
   */
  static boolean closeIfEitherInactive(Channel first, Channel second) {
    if (first.isActive() && second.isActive()) {
      return false;
    }
    first.close();
    second.close();
    return true;
  }

  /** Inserts a handler before the last one and removes all other handlers except for TLS. */
  @SuppressWarnings("ReferenceEquality") // Compares instances, not values.
  static void install(ChannelHandler relay, ChannelHandlerContext last) {
    last.pipeline().addBefore(last.name(), null, relay);
    // Removing the HTTP decoder releases any bytes that it has buffered beyond the request.
    last.pipeline()
        .toMap()
        .forEach((name, handler) -> {
          if (handler != relay && handler != last.handler() && !(handler instanceof SslHandler)) {
            last.pipeline().remove(name);
          }
        });
  }

  private final class Direction extends ChannelInboundHandlerAdapter {
    private final Channel from;
    private final Channel to;
    private boolean inputEnded;

    Direction(Channel from, Channel to) {
      this.from = from;
      this.to = to;
    }

    void start() {
      ((DuplexChannelConfig) from.config()).setAllowHalfClosure(true);
      from.config().setAutoRead(true);
      if (!from.isActive()) {
        // The channel closed before this handler was installed.
        to.close();
      }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object bytes) {
      to.write(bytes);
      if (!to.isWritable()) {
        to.flush();
        from.config().setAutoRead(false);
        if (to.isWritable()) {
          // The writability event may have fired before auto-read was disabled, and would not fire
          // again.
          from.config().setAutoRead(true);
        }
      }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
      to.flush();
    }

    /** Resumes reading from the opposite channel when this one becomes writable. */
    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
      if (from.isWritable() && !((DuplexChannel) to).isInputShutdown()) {
        to.config().setAutoRead(true);
      }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
      if (event instanceof ChannelInputShutdownEvent || event instanceof SslCloseCompletionEvent) {
        onInputEnded();
      } else {
        context.fireUserEventTriggered(event);
      }
    }

    private void onInputEnded() {
      if (!inputEnded) {
        inputEnded = true;
        to.writeAndFlush(Unpooled.EMPTY_BUFFER)
            .addListener((ChannelFuture delivered) -> onOutputFlushed(delivered.isSuccess()));
      }
    }

    private void onOutputFlushed(boolean delivered) {
      if (endedDirections.incrementAndGet() == 2 || !delivered) {
        client.close();
        upstream.close();
        return;
      }
      SslHandler tls = to.pipeline().get(SslHandler.class);
      if (tls == null) {
        ((DuplexChannel) to).shutdownOutput();
      } else {
        tls.closeOutbound();
      }
    }

    /** Closes the other side after a failure. After an orderly shutdown, it is already closed. */
    @Override
    public void channelInactive(ChannelHandlerContext context) {
      to.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(delivered -> to.close());
      context.fireChannelInactive();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      from.close();
    }
  }
}

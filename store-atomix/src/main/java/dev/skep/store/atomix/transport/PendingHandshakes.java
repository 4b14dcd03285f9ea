package dev.skep.store.atomix.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import org.jspecify.annotations.Nullable;

/**
 * Tracks a server's connections until their TLS handshakes complete. It limits the number of
 * concurrent handshakes and logs the failed ones. It is installed on the server channel, through
 * which every accepted connection passes.
 */
public final class PendingHandshakes extends ChannelInboundHandlerAdapter {
  private final RejectionLogger rejections;
  private final UnauthenticatedConnections<Channel> pending;

  /**
   * Creates a handler for one server.
   *
   * @param maxPending the maximum number of concurrent handshakes, which should exceed the number
   *     of members that may connect at the same time
   */
  public PendingHandshakes(int maxPending, RejectionLogger rejections) {
    this.rejections = rejections;
    this.pending = new UnauthenticatedConnections<>(maxPending, this::evict);
  }

  @Override
  public void channelRead(ChannelHandlerContext server, Object accepted) {
    ((Channel) accepted).pipeline().addLast(new HandshakeTracker());
    server.fireChannelRead(accepted);
  }

  private void evict(Channel oldest) {
    rejections.record(address(oldest), "too many TLS handshakes are in progress");
    oldest.close();
  }

  static String address(Channel channel) {
    return String.valueOf(channel.remoteAddress()).replaceFirst("^/", "");
  }

  /**
   * Starts tracking a channel when it becomes active, because its TLS handler is not installed
   * before then.
   */
  private final class HandshakeTracker extends ChannelInboundHandlerAdapter {
    @Override
    public void channelActive(ChannelHandlerContext context) {
      @Nullable SslHandler tls = context.pipeline().get(SslHandler.class);
      if (tls != null) {
        track(context.channel(), tls);
      }
      context.pipeline().remove(this);
      context.fireChannelActive();
    }

    private void track(Channel channel, SslHandler tls) {
      String remoteAddress = address(channel);
      pending.add(channel);
      tls.handshakeFuture()
          .addListener(handshake -> {
            pending.remove(channel);
            if (!handshake.isSuccess()) {
              rejections.record(remoteAddress, handshake.cause());
            }
          });
    }
  }
}

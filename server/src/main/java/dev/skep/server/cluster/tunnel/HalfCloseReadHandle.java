package dev.skep.server.cluster.tunnel;

import io.netty.channel.Channel;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.DuplexChannel;
import io.netty.channel.socket.DuplexChannelConfig;

/**
 * Makes {@link DuplexChannelConfig#setAllowHalfClosure} work on Unix sockets. Netty 4.2 ignores
 * that setting and closes the connection when the peer shuts down its output, so the output of
 * {@code echo hi | docker exec -i C cat} is lost. The channel classes are final, but every read
 * passes through the allocator's handle. This handle intercepts the end of stream and fires a
 * {@link ChannelInputShutdownEvent}, as Netty does for TCP. {@code
 * findings/netty-unix-socket-has-no-half-close.sh} reproduces the bug.
 */
public final class HalfCloseReadHandle extends RecvByteBufAllocator.DelegatingHandle {
  private final Channel channel;

  private HalfCloseReadHandle(Channel channel, RecvByteBufAllocator delegate) {
    super(delegate.newHandle());
    this.channel = channel;
  }

  /**
   * Installs the workaround on a channel that has not read any data yet. The half-closure setting
   * can still be changed later.
   */
  public static void install(Channel channel) {
    RecvByteBufAllocator delegate = channel.config().getRecvByteBufAllocator();
    channel.config().setRecvByteBufAllocator(() -> new HalfCloseReadHandle(channel, delegate));
  }

  @Override
  public void lastBytesRead(int bytes) {
    if (bytes >= 0 || !((DuplexChannelConfig) channel.config()).isAllowHalfClosure()) {
      super.lastBytesRead(bytes);
      return;
    }
    super.lastBytesRead(0);
    // Stop reading, because every further read would return end of stream again.
    channel.config().setAutoRead(false);
    channel.eventLoop().execute(this::fireInputShutdown);
  }

  private void fireInputShutdown() {
    ((DuplexChannel) channel).shutdownInput();
    channel.pipeline().fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
  }
}

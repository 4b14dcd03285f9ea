package dev.skep.server.cluster.data;

import dev.skep.api.Id;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.ChannelPromise;
import io.netty.channel.nio.AbstractNioChannel;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;

/** A node's connection to a manager's port, on which it has requested a data connection. */
final class AcceptedSocket implements AutoCloseable {
  private static final String RESPONSE =
      "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: "
          + DataRendezvous.PROTOCOL
          + "\r\n\r\n";

  private final Id node;
  private final Channel channel;

  AcceptedSocket(Id node, Channel channel) {
    this.node = node;
    this.channel = channel;
  }

  Id node() {
    return node;
  }

  /**
   * Accepts the request, abandons its TLS session, and removes the socket from its event loop. This
   * method blocks. The socket must still be closed through this object.
   */
  SocketChannel upgrade() throws IOException, InterruptedException {
    ChannelPromise detached = channel.newPromise();
    channel.eventLoop().execute(() -> detach(detached));
    if (!detached.await().isSuccess()) {
      throw new IOException("the other node disconnected", detached.cause());
    }
    return (SocketChannel) ((AbstractNioChannel) channel).unsafe().ch();
  }

  private void detach(ChannelPromise detached) {
    ChannelPipeline pipeline = channel.pipeline();
    for (ChannelHandler handler : pipeline.toMap().values()) {
      if (!(handler instanceof SslHandler)) {
        pipeline.remove(handler);
      }
    }
    // The response fits in the send buffer, unless the node has left earlier responses unread.
    if (channel
        .writeAndFlush(Unpooled.copiedBuffer(RESPONSE, StandardCharsets.US_ASCII))
        .isSuccess()) {
      pipeline.remove(SslHandler.class);
      // Netty must not read the next handshake, and deregisters only in a later task.
      channel.config().setAutoRead(false);
      channel.deregister(detached);
    } else {
      detached.setFailure(new IOException("cannot send the response"));
    }
  }

  @Override
  public void close() {
    if (!channel.closeFuture().isDone()) {
      channel.close();
    }
  }
}

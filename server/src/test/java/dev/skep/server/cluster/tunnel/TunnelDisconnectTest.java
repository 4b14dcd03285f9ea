package dev.skep.server.cluster.tunnel;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.channel.socket.nio.NioSocketChannel;
import jdk.net.ExtendedSocketOptions;
import org.junit.jupiter.api.Test;

/** Tests tunnels whose peer disconnects without notice. */
class TunnelDisconnectTest {
  private final EmbeddedChannel client = new EmbeddedChannel(new ChannelInboundHandlerAdapter());
  private final EmbeddedChannel node = new EmbeddedChannel(new ChannelInboundHandlerAdapter());
  private final ChannelHandlerContext clientContext = client.pipeline().firstContext();
  private final ChannelHandlerContext nodeContext = node.pipeline().firstContext();

  @Test
  void closesNodeSideWhenClientHasAlreadyDisconnected() {
    client.close();
    Tunnel.join(clientContext, nodeContext, () -> Unpooled.EMPTY_BUFFER);
    client.runPendingTasks();
    node.runPendingTasks();
    assertThat(node.isOpen()).isFalse();
  }

  @Test
  void closesClientSideWhenNodeHasAlreadyDisconnected() {
    node.close();
    Tunnel.join(clientContext, node);
    assertThat(client.isOpen()).isFalse();
  }

  @Test
  void enablesTcpKeepAliveWithShortIdleTime() {
    NioSocketChannel channel = new NioSocketChannel();
    TcpKeepAlive.enable(channel);
    assertThat(channel.config().getOption(ChannelOption.SO_KEEPALIVE)).isTrue();
    assertThat(channel.config().getOption(NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPIDLE)))
        .isEqualTo(15);
    channel.unsafe().closeForcibly();
  }
}

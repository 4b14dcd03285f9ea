package dev.skep.server.cluster.tunnel;

import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.nio.NioChannelOption;
import java.util.Map;
import jdk.net.ExtendedSocketOptions;

/**
 * Enables TCP keepalive so that an idle connection is closed about 30 seconds after its peer
 * becomes unreachable. By default, Linux sends the first probe only after two hours.
 */
public final class TcpKeepAlive {
  private static final int IDLE_SECONDS = 15;
  private static final int INTERVAL_SECONDS = 5;
  private static final int MAX_PROBES = 3;

  private TcpKeepAlive() {}

  /** Enables keepalive on a TCP connection. It has no effect on a closed one. */
  public static void enable(Channel channel) {
    if (!channel.isOpen()) {
      return;
    }
    channel.config().setOption(ChannelOption.SO_KEEPALIVE, true);
    Map.of(
            ExtendedSocketOptions.TCP_KEEPIDLE, IDLE_SECONDS,
            ExtendedSocketOptions.TCP_KEEPINTERVAL, INTERVAL_SECONDS,
            ExtendedSocketOptions.TCP_KEEPCOUNT, MAX_PROBES)
        .forEach((option, value) -> channel.config().setOption(NioChannelOption.of(option), value));
  }
}

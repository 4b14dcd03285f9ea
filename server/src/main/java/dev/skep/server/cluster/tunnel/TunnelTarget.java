package dev.skep.server.cluster.tunnel;

import dev.skep.api.wire.agent.SessionMessage.TunnelCommand;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import java.util.concurrent.CompletionStage;

/** Connects to the endpoints on this host that managers can reach through a tunnel. */
@FunctionalInterface
public interface TunnelTarget {
  /**
   * Opens a connection to a tunnel target without blocking.
   *
   * @param order the tunnel request, which specifies the target
   * @param loop the event loop for the connection
   * @return a stage with a channel that has no handlers and is not reading yet. It fails with an
   *     {@link UnreachableException} if the target cannot be reached.
   */
  CompletionStage<Channel> connect(TunnelCommand order, EventLoop loop);
}

package dev.skep.server.engineproxy;

import dev.skep.server.cluster.tunnel.HalfCloseReadHandle;
import dev.skep.server.cluster.tunnel.TunnelTarget;
import dev.skep.server.cluster.tunnel.UnreachableException;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Connects tunnels from other hosts to the local Docker Engine.
 *
 * @param engine the engine's address, or empty if the node has no engine
 */
public record EngineTunnelTarget(Optional<EngineAddress> engine) {
  /** Connects to the engine. See {@link TunnelTarget#connect} for the contract. */
  public CompletionStage<Channel> connect(EventLoop loop) {
    if (engine.isEmpty()) {
      return CompletableFuture.failedStage(
          new UnreachableException("the node has no Docker Engine"));
    }
    CompletableFuture<Channel> result = new CompletableFuture<>();
    ChannelFuture connectFuture =
        engine
            .get()
            .bootstrap()
            .group(loop)
            .option(ChannelOption.AUTO_READ, false)
            .handler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    HalfCloseReadHandle.install(channel);
                  }
                })
            .connect();
    connectFuture.addListener(done -> {
      if (done.isSuccess()) {
        result.complete(connectFuture.channel());
      } else {
        result.completeExceptionally(
            new UnreachableException(
                "cannot connect to "
                    + engine.get().text()
                    + ": check that the daemon is running on that node"));
      }
    });
    return result;
  }
}

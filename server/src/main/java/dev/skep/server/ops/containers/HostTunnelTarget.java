package dev.skep.server.ops.containers;

import dev.skep.api.wire.agent.SessionMessage.ConnectDaemon;
import dev.skep.api.wire.agent.SessionMessage.ConnectEngine;
import dev.skep.api.wire.agent.SessionMessage.ConnectPort;
import dev.skep.api.wire.agent.SessionMessage.ConnectTransfer;
import dev.skep.api.wire.agent.SessionMessage.ContainerPort;
import dev.skep.api.wire.agent.SessionMessage.TunnelCommand;
import dev.skep.net.netlink.KernelException;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.server.cluster.tunnel.TunnelTarget;
import dev.skep.server.cluster.tunnel.UnreachableException;
import dev.skep.server.engineproxy.EngineAddress;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoop;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Connects tunnels to the local engine, the local daemon, or a port in a local container. Container
 * ports are reached from inside the container's network namespace, so they do not need to be
 * published and can be bound to 127.0.0.1.
 */
public final class HostTunnelTarget implements TunnelTarget {

  private final Optional<EngineAddress> engine;
  private final EngineAddress daemon;
  private final EngineAddress transfers;

  /**
   * Creates the tunnel target for this host.
   *
   * @param engine the engine's address, or empty if the node has no engine
   * @param daemon the address of this daemon's API
   * @param transfers the address at which this daemon sends and receives volumes
   */
  public HostTunnelTarget(
      Optional<EngineAddress> engine, EngineAddress daemon, EngineAddress transfers) {
    this.transfers = transfers;
    this.engine = engine;
    this.daemon = daemon;
  }

  @Override
  public CompletionStage<Channel> connect(TunnelCommand order, EventLoop loop) {
    return switch (order) {
      case ConnectDaemon _ -> daemon.connect(loop);
      case TunnelCommand _ when engine.isEmpty() ->
          CompletableFuture.failedStage(new UnreachableException("the node has no Docker Engine"));
      case ConnectEngine _ -> engine.get().connect(loop);
      case ConnectTransfer _ -> transfers.connect(loop);
      case ConnectPort portOrder -> connect(portOrder.port(), loop);
    };
  }

  private CompletionStage<Channel> connect(ContainerPort port, EventLoop loop) {
    return EngineExecClient.containerPid(engine.get(), port.container())
        .thenApplyAsync(HostTunnelTarget::openSocketInNamespace, Thread::startVirtualThread)
        .thenCompose(socket -> connect(socket, port.port(), loop));
  }

  /**
   * Opens a socket in a process's network namespace. The socket stays in that namespace regardless
   * of which thread uses it.
   */
  private static SocketChannel openSocketInNamespace(int pid) {
    if (pid == 0) {
      throw new UnreachableException("the container is no longer running");
    }
    try {
      return new NetworkNamespace(Path.of("/proc", String.valueOf(pid), "ns", "net"))
          .<SocketChannel, IOException>call(() -> SocketChannel.open(StandardProtocolFamily.INET));
    } catch (KernelException | IOException e) {
      throw new UnreachableException(
          "cannot enter the container's network namespace: " + e.getMessage());
    }
  }

  @SuppressWarnings("AddressSelection") // The address is a literal, not a hostname.
  private static CompletionStage<Channel> connect(SocketChannel socket, int port, EventLoop loop) {
    Bootstrap bootstrap =
        new Bootstrap()
            .channelFactory(() -> new NioSocketChannel(socket))
            .handler(new ChannelInboundHandlerAdapter())
            .remoteAddress(new InetSocketAddress("127.0.0.1", port));
    return EngineAddress.connectTunnel(
        bootstrap, loop, "no process is listening on port " + port + " in the container");
  }
}

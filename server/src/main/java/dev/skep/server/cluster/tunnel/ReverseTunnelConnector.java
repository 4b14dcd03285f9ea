package dev.skep.server.cluster.tunnel;

import dev.skep.agent.data.DataConnector;
import dev.skep.api.Id;
import dev.skep.api.wire.agent.SessionMessage.ManagerAddress;
import dev.skep.api.wire.agent.SessionMessage.TunnelCommand;
import dev.skep.server.cluster.dispatcher.HostPort;
import dev.skep.server.cluster.pki.ClusterTls;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AttributeKey;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The node side of reverse tunnels. For each tunnel request, it connects to the requesting manager
 * and joins that connection to the local target. All methods are non-blocking.
 */
public final class ReverseTunnelConnector implements AutoCloseable {
  /**
   * Maximum number of open tunnels, which is well above the number of log streams and exec sessions
   * on a typical node. Each tunnel uses two sockets.
   */
  private static final int MAX_TUNNELS = 1_024;

  private static final int CONNECT_TIMEOUT_MILLIS = 3_000;
  private static final AttributeKey<Id> MANAGER = AttributeKey.valueOf("skep-manager");
  private static final Logger LOG = LoggerFactory.getLogger(ReverseTunnelConnector.class);

  private final EventLoopGroup loops;
  private final ClusterTls tls;
  private final TunnelTarget host;
  private final DataConnector data;
  private final ChannelGroup channels = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);

  /**
   * Creates the connector.
   *
   * @param tls this node's TLS credentials
   * @param host connects to the tunnel targets on this host
   * @param data opens the data connections of bulk tunnels
   */
  public ReverseTunnelConnector(
      EventLoopGroup loops, ClusterTls tls, TunnelTarget host, DataConnector data) {
    this.loops = loops;
    this.tls = tls;
    this.host = host;
    this.data = data;
  }

  /** Opens a tunnel that the leader has requested. */
  public void connect(TunnelCommand order) {
    connect(order, order.manager().address());
  }

  /** Like {@link #connect(TunnelCommand)}, but reaches the manager at the given host:port. */
  public void connect(TunnelCommand order, String address) {
    ManagerAddress manager = new ManagerAddress(order.manager().node(), address);
    EventLoop loop = loops.next();
    connectToTarget(order, loop)
        .whenComplete((channel, failure) -> {
          ReverseTunnelHandshake handshake =
              new ReverseTunnelHandshake(order.token(), channel, failure, data);
          // Use a separate thread because the DNS lookup may block.
          Thread.startVirtualThread(() -> dial(loop, manager, handshake));
        });
  }

  /** Closes the tunnels to all nodes that are no longer managers. */
  public void retainManagers(List<ManagerAddress> managers) {
    Set<Id> managerIds = managers.stream().map(ManagerAddress::node).collect(Collectors.toSet());
    channels.close(channel -> !managerIds.contains(channel.attr(MANAGER).get()));
  }

  private CompletionStage<Channel> connectToTarget(TunnelCommand order, EventLoop loop) {
    return channels.size() < MAX_TUNNELS
        ? host.connect(order, loop)
        : CompletableFuture.failedStage(
            new UnreachableException(
                "too many open tunnels to this node; the limit is " + MAX_TUNNELS));
  }

  private void dial(EventLoop loop, ManagerAddress manager, ReverseTunnelHandshake handshake) {
    try {
      HostPort address = HostPort.parse(manager.address(), 0);
      InetAddress host = InetAddress.getByName(address.host());
      dial(loop, manager.node(), new InetSocketAddress(host, address.port()), handshake);
    } catch (GeneralSecurityException | IOException | IllegalArgumentException e) {
      LOG.atWarn()
          .addKeyValue("manager", manager)
          .log("cannot open a tunnel to the manager: {}", e.toString());
      handshake.close();
    }
  }

  private void dial(
      EventLoop loop, Id manager, InetSocketAddress address, ReverseTunnelHandshake handshake)
      throws GeneralSecurityException {
    SSLEngine sslEngine = tls.context().createSSLEngine();
    sslEngine.setUseClientMode(true);
    ChannelFuture connectFuture =
        new Bootstrap()
            .group(loop)
            .channel(NioSocketChannel.class)
            .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
            .attr(MANAGER, manager)
            .handler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    TcpKeepAlive.enable(channel);
                    channel
                        .pipeline()
                        .addLast(new SslHandler(sslEngine), new HttpClientCodec(), handshake);
                  }
                })
            .connect(address);
    channels.add(connectFuture.channel());
    connectFuture.addListener(done -> {
      @Nullable Throwable cause = done.cause();
      if (cause != null) {
        LOG.atInfo()
            .addKeyValue("manager", address)
            .log("cannot open a tunnel to the manager: {}", cause.getMessage());
        handshake.close();
      }
    });
  }

  /** Closes all open tunnels. */
  @Override
  public void close() {
    channels.close();
  }
}

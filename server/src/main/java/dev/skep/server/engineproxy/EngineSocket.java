package dev.skep.server.engineproxy;

import dev.skep.server.cluster.tunnel.HalfCloseReadHandle;
import dev.skep.server.cluster.tunnel.PendingTunnel;
import dev.skep.server.cluster.tunnel.UnreachableException;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A local Unix socket whose connections are tunneled to the engine or the daemon of another node.
 */
final class EngineSocket implements AutoCloseable {
  private static final Set<PosixFilePermission> SOCKET_PERMISSIONS =
      PosixFilePermissions.fromString("rw-------");
  private static final Set<PosixFilePermission> DIRECTORY_PERMISSIONS =
      PosixFilePermissions.fromString("rwx------");

  private static final Logger LOG = LoggerFactory.getLogger(EngineSocket.class);

  private final Path path;
  private final String nodeName;
  private final Supplier<CompletionStage<PendingTunnel>> tunnels;
  private final Joiner joiner;
  private final CompletableFuture<EngineAddress> address = new CompletableFuture<>();
  private final ChannelGroup channels = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);

  /** Joins a client to its tunnel. */
  @FunctionalInterface
  interface Joiner {
    /**
     * Starts relaying the bytes, without blocking.
     *
     * @param reject responds to the client with a reason, and closes its connection
     */
    void join(PendingTunnel tunnel, Channel client, Consumer<String> reject);
  }

  private EngineSocket(
      Path path, String nodeName, Supplier<CompletionStage<PendingTunnel>> tunnels, Joiner joiner) {
    this.path = path;
    this.nodeName = nodeName;
    this.tunnels = tunnels;
    this.joiner = joiner;
  }

  /**
   * Starts listening, and replaces any socket file left by a previous process.
   *
   * @param nodeName the node's name
   * @param tunnels opens a tunnel to the node
   */
  static EngineSocket open(
      Path path,
      String nodeName,
      Supplier<CompletionStage<PendingTunnel>> tunnels,
      Joiner joiner,
      EventLoopGroup loops)
      throws IOException {
    Files.createDirectories(path.getParent());
    Files.setPosixFilePermissions(path.getParent(), DIRECTORY_PERMISSIONS);
    Files.deleteIfExists(path);
    EngineSocket socket = new EngineSocket(path, nodeName, tunnels, joiner);
    socket.listen(loops);
    return socket;
  }

  private void listen(EventLoopGroup loops) {
    ChannelFuture bindFuture =
        new ServerBootstrap()
            .group(loops)
            .channel(NioServerDomainSocketChannel.class)
            .childOption(ChannelOption.AUTO_READ, false)
            .childHandler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel client) {
                    accept(client);
                  }
                })
            .bind(UnixDomainSocketAddress.of(path));
    channels.add(bindFuture.channel());
    bindFuture.addListener(bound -> {
      try {
        if (!bound.isSuccess()) {
          throw new IOException(bound.cause());
        }
        Files.setPosixFilePermissions(path, SOCKET_PERMISSIONS);
        address.complete(EngineAddress.ofTunnel(nodeName, path));
      } catch (IOException e) {
        address.completeExceptionally(
            new UnreachableException("cannot listen on " + path + ": " + e.getMessage()));
      }
    });
  }

  /**
   * Returns a stage that completes when the socket is listening, or fails with an {@link
   * UnreachableException}.
   */
  CompletionStage<EngineAddress> address() {
    return address;
  }

  private void accept(Channel client) {
    HalfCloseReadHandle.install(client);
    channels.add(client);
    tunnels
        .get()
        .whenComplete((tunnel, failure) -> {
          if (failure == null) {
            joiner.join(tunnel, client, reason -> reject(client, reason));
          } else {
            reject(client, String.valueOf(failure.getMessage()));
          }
        });
  }

  private void reject(Channel client, String reason) {
    client.pipeline().addLast(new UnavailableHandler("node " + nodeName + ": " + reason));
    client.config().setAutoRead(true);
  }

  /** Closes all connections and deletes the socket file. */
  @Override
  public void close() {
    channels.close();
    try {
      Files.deleteIfExists(path);
    } catch (IOException e) {
      LOG.warn("cannot delete socket {}: {}", path, e.toString());
    }
  }
}

package dev.skep.server.engineproxy;

import dev.skep.server.cluster.tunnel.Tunnel;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoop;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.handler.timeout.IdleStateHandler;
import io.netty.util.concurrent.GlobalEventExecutor;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.impl.HttpServerConnection;
import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * Forwards requests unchanged to the local Docker Engine and streams the responses back. It
 * supports the connection upgrades that {@code attach}, {@code exec} and BuildKit use. If the
 * engine is unavailable or the node has none, the proxy responds with status 503 in the engine's
 * error format.
 *
 * <p>This class uses the internal Vert.x type {@link HttpServerConnection}. The public upgrade API
 * writes its own response, rejects clients that do not send an Upgrade header, and does not support
 * half-close.
 */
public final class EngineProxy implements AutoCloseable {
  /**
   * Limits on the number of open engine connections. Above the respective limit, new streaming
   * requests or new non-streaming requests are rejected.
   */
  record Limits(int maxStreams, int maxRequests) {
    /**
     * The default limits, which are far above normal use. Each stream needs two sockets and about
     * 16 KiB. Non-streaming requests have a higher limit so that idle streams cannot block them.
     */
    static final Limits DEFAULT = new Limits(8_192, 8_192 + 1_024);
  }

  private final Limits limits;
  private final ChannelGroup connections = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);

  /** Creates a proxy with the default limits. */
  public EngineProxy() {
    this(Limits.DEFAULT);
  }

  EngineProxy(Limits limits) {
    this.limits = limits;
  }

  /**
   * Forwards a request to an engine and relays the response. This method can be called from any
   * thread, provided that none of the body has been read. A request that is handled asynchronously
   * must be paused first.
   *
   * @param address the engine's address, or empty to respond with status 503
   * @param uri the URI to send instead of the request's own
   */
  public void forward(HttpServerRequest request, Optional<EngineAddress> address, String uri) {
    forward(request, address, uri, Tunnel::join);
  }

  /**
   * Like {@link #forward(HttpServerRequest, Optional, String)}, for a request that hijacks the
   * connection and sends its input in frames.
   *
   * @param onTruncated see {@link Tunnel#joinFramed}
   */
  public void forwardFramed(
      HttpServerRequest request,
      Optional<EngineAddress> address,
      String uri,
      Runnable onTruncated) {
    forward(
        request, address, uri, (client, engine) -> Tunnel.joinFramed(client, engine, onTruncated));
  }

  void forward(
      HttpServerRequest request,
      Optional<EngineAddress> address,
      String uri,
      BiConsumer<ChannelHandlerContext, Channel> join) {
    request.pause();
    ChannelHandlerContext client =
        ((HttpServerConnection) request.connection()).channelHandlerContext();
    EventLoop loop = client.channel().eventLoop();
    if (loop.inEventLoop()) {
      forward(request, address, uri, join, client);
    } else {
      loop.execute(() -> forward(request, address, uri, join, client));
    }
  }

  /**
   * Disables the idle timeout of a request's connection. Event and log streams can be idle for
   * hours.
   */
  public static void disableIdleTimeout(HttpServerRequest request) {
    disableIdleTimeout(((HttpServerConnection) request.connection()).channelHandlerContext());
  }

  private static void disableIdleTimeout(ChannelHandlerContext client) {
    if (client.pipeline().get(IdleStateHandler.class) != null) {
      client.pipeline().remove(IdleStateHandler.class);
    }
  }

  private void forward(
      HttpServerRequest request,
      Optional<EngineAddress> address,
      String uri,
      BiConsumer<ChannelHandlerContext, Channel> join,
      ChannelHandlerContext client) {
    if (request.response().closed()) {
      return;
    }
    if (address.isEmpty()) {
      UnavailableResponse.send(
          request,
          "this node has no Docker Engine: send the request to a node that runs containers");
      return;
    }
    ConnectionRequirements requirements = ConnectionRequirements.of(request, uri);
    if (connections.size()
        >= (requirements.longLived() ? limits.maxStreams() : limits.maxRequests())) {
      UnavailableResponse.send(
          request,
          ("too many open requests to this node's Docker Engine (%d): close some of them, or use"
                  + " another node")
              .formatted(connections.size()));
      return;
    }
    disableIdleTimeout(client);
    ChannelFuture connectFuture =
        new UpstreamInitializer(address.get(), request, uri, requirements, client, join)
            .bootstrap()
            .connect();
    Channel channel = connectFuture.channel();
    connections.add(channel);
    request.response().closeHandler(closed -> channel.close());
    connectFuture.addListener(done -> {
      if (!done.isSuccess()) {
        UnavailableResponse.send(
            request, "engine unavailable at " + address.get().text() + ": start the Docker Engine");
      }
    });
  }

  /** Closes all open engine connections, which also ends the clients' requests. */
  @Override
  public void close() {
    connections.close();
  }
}

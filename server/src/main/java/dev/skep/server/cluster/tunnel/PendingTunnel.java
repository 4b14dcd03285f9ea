package dev.skep.server.cluster.tunnel;

import dev.skep.agent.data.DataConnector;
import dev.skep.agent.data.DataTicket;
import dev.skep.api.wire.codec.ApiCodec;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.impl.HttpServerConnection;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;

/** A tunnel connection from a node to this manager that is not yet connected to a client. */
public final class PendingTunnel {
  private static final String UPGRADE_RESPONSE =
      "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: %s\r\n"
          .formatted(NodeTunnels.PROTOCOL);

  private final ChannelHandlerContext node;

  /**
   * Wraps the node's upgrade request.
   *
   * @param request the request, which must be paused and have no response yet
   */
  PendingTunnel(HttpServerRequest request) {
    this.node = connection(request);
    TcpKeepAlive.enable(node.channel());
  }

  private static ChannelHandlerContext connection(HttpServerRequest request) {
    return ((HttpServerConnection) request.connection()).channelHandlerContext();
  }

  Channel channel() {
    return node.channel();
  }

  /**
   * Joins this tunnel to another connection, which is closed when the tunnel closes. Can be called
   * from any thread.
   *
   * @param other a channel that has no handlers and has not read any data
   */
  public void join(Channel other) {
    node.executor().execute(() -> Tunnel.join(node, other, upgradeResponse()));
  }

  /**
   * Joins this tunnel to the connection of a client that requested it. Can be called from any
   * thread.
   *
   * @param client a request that has been read completely and has no response yet
   */
  public void join(HttpServerRequest client) {
    Tunnel.join(connection(client), node, PendingTunnel::upgradeResponse);
  }

  /**
   * Like {@link #join(Channel)}, but the bytes travel on a data connection.
   *
   * @param onOpenFailed receives the reason if the data connection cannot be opened, and must then
   *     close the other channel, which is still unused
   */
  public void joinBulk(
      Channel other,
      DataConnector connector,
      DataTicket ownTicket,
      DataTicket nodeTicket,
      Consumer<String> onOpenFailed) {
    String ticket = URLEncoder.encode(ApiCodec.encode(nodeTicket), StandardCharsets.UTF_8);
    node.executor()
        .execute(() -> {
          BulkTunnel.join(node, other, connector, ownTicket, onOpenFailed);
          channel()
              .writeAndFlush(upgradeResponse(NodeTunnels.TICKET_HEADER + ": " + ticket + "\r\n"));
        });
  }

  private static ByteBuf upgradeResponse() {
    return upgradeResponse("");
  }

  private static ByteBuf upgradeResponse(String headers) {
    return Unpooled.copiedBuffer(UPGRADE_RESPONSE + headers + "\r\n", StandardCharsets.US_ASCII);
  }
}

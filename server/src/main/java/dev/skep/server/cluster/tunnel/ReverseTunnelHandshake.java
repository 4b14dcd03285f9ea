package dev.skep.server.cluster.tunnel;

import dev.skep.agent.data.DataConnector;
import dev.skep.agent.data.DataTicket;
import dev.skep.api.util.Futures;
import dev.skep.api.wire.codec.ApiCodec;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Presents the tunnel token to a manager. If the manager accepts the token, this handler starts
 * relaying data between the manager and the local target.
 */
final class ReverseTunnelHandshake extends SimpleChannelInboundHandler<HttpObject> {
  private static final Logger LOG = LoggerFactory.getLogger(ReverseTunnelHandshake.class);

  private final String token;
  private final @Nullable Channel target;
  private final @Nullable Throwable targetFailure;
  private final DataConnector data;
  private @Nullable DataTicket ticket;
  private boolean accepted;
  private boolean joined;

  /**
   * Creates the handshake.
   *
   * @param target the connection to the local target, or null if the target is unreachable
   * @param targetFailure the reason why the target is unreachable, or null
   */
  ReverseTunnelHandshake(
      String token,
      @Nullable Channel target,
      @Nullable Throwable targetFailure,
      DataConnector data) {
    this.token = token;
    this.target = target;
    this.targetFailure = targetFailure;
    this.data = data;
  }

  /** Closes the connection to the local target. */
  void close() {
    if (target != null) {
      target.close();
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext manager, Object event) {
    if (event instanceof SslHandshakeCompletionEvent handshake && handshake.isSuccess()) {
      manager.writeAndFlush(request());
    }
    manager.fireUserEventTriggered(event);
  }

  private FullHttpRequest request() {
    FullHttpRequest request =
        new DefaultFullHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.GET, NodeTunnels.PATH);
    request
        .headers()
        .set(HttpHeaderNames.HOST, "skep")
        .set(HttpHeaderNames.CONNECTION, HttpHeaderValues.UPGRADE)
        .set(HttpHeaderNames.UPGRADE, NodeTunnels.PROTOCOL)
        .set(NodeTunnels.TOKEN_HEADER, token);
    if (targetFailure != null) {
      request
          .headers()
          .set(
              NodeTunnels.PROBLEM_HEADER,
              URLEncoder.encode(
                  String.valueOf(Futures.unwrap(targetFailure).getMessage()),
                  StandardCharsets.UTF_8));
    }
    return request;
  }

  @Override
  protected void channelRead0(ChannelHandlerContext manager, HttpObject message) {
    if (message instanceof HttpResponse response) {
      @Nullable String header = response.headers().get(NodeTunnels.TICKET_HEADER);
      if (header != null) {
        ticket =
            ApiCodec.decodeUntrusted(
                URLDecoder.decode(header, StandardCharsets.UTF_8), DataTicket.class);
      }
      accepted = response.status().equals(HttpResponseStatus.SWITCHING_PROTOCOLS);
    }
    if (message instanceof LastHttpContent) {
      if (accepted && target != null) {
        joined = true;
        if (ticket == null) {
          Tunnel.join(manager, target);
        } else {
          BulkTunnel.join(manager, target, data, ticket, this::onOpenFailed);
        }
      } else {
        manager.close();
      }
    }
  }

  private void onOpenFailed(String reason) {
    LOG.info("cannot open a tunnel to the manager: {}", reason);
    close();
  }

  @Override
  public void channelInactive(ChannelHandlerContext manager) {
    if (!joined) {
      close();
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext manager, Throwable cause) {
    LOG.atInfo()
        .addKeyValue("manager", manager.channel().remoteAddress())
        .log("cannot open a tunnel to the manager: {}", cause.getMessage());
    manager.close();
  }
}

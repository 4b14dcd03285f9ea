package dev.skep.server.rest;

import dev.skep.server.cluster.pki.ClusterTls;
import io.netty.channel.socket.nio.NioChannelOption;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.impl.HttpServerConnection;
import jdk.net.ExtendedSocketOptions;
import jdk.net.UnixDomainPrincipal;
import org.jspecify.annotations.Nullable;

/**
 * The client that sent a request.
 *
 * @param name the name to record in events
 * @param canManage whether the client may read and modify the cluster; true for managers and for
 *     any process that can open the local socket
 */
public record Caller(String name, boolean canManage) {
  private static final Caller LOCAL = new Caller("local", true);
  private static final Caller ANONYMOUS = new Caller("anonymous", false);

  /** Identifies the sender of a request. */
  public static Caller of(HttpServerRequest request) {
    if (!request.isSSL()) {
      return request.connection().localAddress().isDomainSocket() ? LOCAL : ANONYMOUS;
    }
    return ClusterTls.peerIdentity(request.connection().sslSession())
        .map(node -> new Caller("node " + node.node(), node.isManager()))
        .orElse(ANONYMOUS);
  }

  /**
   * Returns the caller's name. For a request on the local socket, this is the name of the user who
   * owns the client process.
   */
  public static String userName(HttpServerRequest request) {
    Caller caller = of(request);
    @Nullable UnixDomainPrincipal process =
        caller == LOCAL
            ? ((HttpServerConnection) request.connection())
                .channelHandlerContext()
                .channel()
                .config()
                .getOption(NioChannelOption.of(ExtendedSocketOptions.SO_PEERCRED))
            : null;
    return process == null ? caller.name() : "user " + process.user().getName();
  }

  /**
   * Returns whether the request has no {@code Origin} header or one that matches its {@code Host}
   * header. The server must check this because browsers allow any page to open a cross-origin
   * WebSocket.
   */
  public static boolean isSameOrigin(HttpServerRequest request) {
    String origin = request.getHeader("Origin");
    return origin == null
        || origin.replaceFirst("^https?://", "").equals(request.getHeader("Host"));
  }
}

package dev.skep.server.http;

import dev.skep.api.model.Access;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.server.cluster.pki.ClusterTls;
import dev.skep.server.ops.Authorizer;
import dev.skep.server.ops.OperationException;
import dev.skep.server.ops.Permission;
import dev.skep.server.ops.Principal;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.web.RoutingContext;
import jdk.net.ExtendedSocketOptions;
import jdk.net.UnixDomainPrincipal;
import org.jspecify.annotations.Nullable;

/** Identifies the client of an HTTP connection. */
public final class Authentication {
  private Authentication() {}

  /**
   * Returns the sender of a request. Managers and clients of the local socket are administrators.
   */
  public static Principal principalOf(HttpServerRequest request) {
    if (request.connection().localAddress().isDomainSocket()) {
      return new Principal("local", Access.ADMIN, Principal.LOCAL_ADDRESS);
    }
    String address = request.connection().remoteAddress().hostAddress();
    return request.isSSL()
        ? ClusterTls.peerIdentity(request.connection().sslSession())
            .map(node ->
                new Principal(
                    "node " + node.node(), node.isManager() ? Access.ADMIN : Access.NONE, address))
            .orElseGet(() -> Principal.anonymous(address))
        : Principal.anonymous(address);
  }

  static String unixUser(HttpServerRequest request) {
    @Nullable UnixDomainPrincipal process =
        HttpExchanges.channel(request)
            .config()
            .getOption(NioChannelOption.of(ExtendedSocketOptions.SO_PEERCRED));
    return process == null ? "local" : "user " + process.user().getName();
  }

  /**
   * Responds with status 403, before the body is read, if the client may not use this node's APIs.
   */
  public static void requireAccess(RoutingContext context) {
    try {
      Authorizer.require(principalOf(context.request()), Permission.NODE_READ);
    } catch (OperationException e) {
      ErrorResponse body = ErrorResponse.of(ErrorResponse.REJECTED, String.valueOf(e.getMessage()));
      HttpExchanges.sendJson(
          context.response(), HttpResponseStatus.FORBIDDEN.code(), ApiCodec.encode(body));
      return;
    }
    context.next();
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

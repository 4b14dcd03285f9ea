package dev.skep.server.http;

import dev.skep.api.model.Access;
import dev.skep.api.model.Token;
import dev.skep.api.value.HostIp;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.rest.AuditRecord;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.server.cluster.pki.ClusterTls;
import dev.skep.server.ops.access.Authorizer;
import dev.skep.server.ops.access.OperationException;
import dev.skep.server.ops.access.Permission;
import dev.skep.server.ops.access.Principal;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.util.AttributeKey;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.web.RoutingContext;
import java.util.Optional;
import jdk.net.ExtendedSocketOptions;
import jdk.net.UnixDomainPrincipal;
import org.jspecify.annotations.Nullable;

/** Identifies the client of an HTTP connection. */
public final class Authentication {
  private static final AttributeKey<@Nullable String> UNIX_USER =
      AttributeKey.valueOf(Authentication.class, "user");

  private Authentication() {}

  /**
   * Returns the sender of a request. A token that {@link TokenAuthenticator} has verified takes
   * precedence. Otherwise, managers and clients of the local socket are administrators.
   */
  public static Principal principalOf(HttpServerRequest request) {
    Channel channel = HttpExchanges.channel(request);
    boolean local = request.connection().localAddress().isDomainSocket();
    String address =
        local ? localAddress(request) : request.connection().remoteAddress().hostAddress();
    Optional<Token> token = TokenConnections.tokenOf(channel);
    if (token.isPresent()) {
      return Principal.of(token.get(), address);
    }
    if (local) {
      return new Principal(unixUser(channel), Access.ADMIN, address);
    }
    return request.isSSL()
        ? ClusterTls.peerIdentity(request.connection().sslSession())
            .map(node ->
                new Principal(
                    "node " + node.node(), node.isManager() ? Access.ADMIN : Access.NONE, address))
            .orElseGet(() -> Principal.anonymous(address))
        : Principal.anonymous(address);
  }

  /** The client's own report is trusted, because it could also edit the audit log. */
  private static String localAddress(HttpServerRequest request) {
    return Optional.ofNullable(request.getHeader(AuditRecord.SSH_CLIENT_HEADER))
        .flatMap(HostIp::parse)
        .map(client -> "ssh:" + client.getHostAddress())
        .orElse(Principal.LOCAL_ADDRESS);
  }

  /** Returns the name of the connected process's user, which is looked up once per connection. */
  private static String unixUser(Channel channel) {
    @Nullable String name = channel.attr(UNIX_USER).get();
    if (name == null) {
      name = lookUpUser(channel);
      channel.attr(UNIX_USER).set(name);
    }
    return name;
  }

  private static String lookUpUser(Channel channel) {
    try {
      @Nullable UnixDomainPrincipal process =
          channel.config().getOption(NioChannelOption.of(ExtendedSocketOptions.SO_PEERCRED));
      return process == null ? "unknown" : process.user().getName();
    } catch (ChannelException e) {
      // The client disconnected before its request was handled.
      return "unknown";
    }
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

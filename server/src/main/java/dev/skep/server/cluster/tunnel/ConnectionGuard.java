package dev.skep.server.cluster.tunnel;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.util.AttributeKey;
import io.vertx.core.Future;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.impl.HttpServerConnection;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether an HTTP/1.1 connection can carry another request, and closes connections without
 * depending on the client to cooperate.
 */
public final class ConnectionGuard {
  /** How long a client can take to finish its last request and read the response. */
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

  private static final AttributeKey<@Nullable HttpServerRequest> LAST_REQUEST =
      AttributeKey.valueOf(ConnectionGuard.class, "last");

  private ConnectionGuard() {}

  /**
   * Returns whether a request can be served. If not, the caller must ignore the request, and its
   * connection is closed. A request is not served in these cases:
   *
   * <ul>
   *   <li>It follows a {@linkplain #reject rejected} request. Each guess therefore costs a TLS
   *       handshake.
   *   <li>It follows an upgrade request, even one that failed. A manager relays a client's bytes
   *       over its own privileged connection after such a request, and Vert.x would treat them as
   *       further requests.
   *   <li>The client has not read the previous responses, which would accumulate in memory.
   * </ul>
   */
  @SuppressWarnings("ReferenceEquality") // Several handlers can check the same request.
  public static boolean admits(HttpServerRequest request) {
    Channel channel = channelOf(request.connection());
    @Nullable HttpServerRequest last = channel.attr(LAST_REQUEST).get();
    if (!channel.isWritable() || (last != null && last != request)) {
      abortAfterTimeout(channel);
      request.connection().close();
      return false;
    }
    if (request.headers().contains(HttpHeaders.UPGRADE)) {
      channel.attr(LAST_REQUEST).set(request);
    }
    return true;
  }

  /** Sends an error response with a JSON body, and closes the connection. */
  public static Future<Void> reject(HttpServerRequest request, int status, String json) {
    return respondAndClose(request, status, json);
  }

  /** Sends a response with a JSON body as the last one on its connection. */
  public static Future<Void> respondAndClose(HttpServerRequest request, int status, String json) {
    Channel channel = channelOf(request.connection());
    channel.attr(LAST_REQUEST).set(request);
    abortAfterTimeout(channel);
    // Discard the body first. Otherwise, a client that is still sending would miss the response.
    Future<Void> received = request.isEnded() ? Future.succeededFuture() : request.end();
    Future<Void> sent =
        request
            .response()
            .setStatusCode(status)
            .putHeader(HttpHeaders.CONTENT_TYPE, "application/json")
            .putHeader(HttpHeaders.CONNECTION, HttpHeaders.CLOSE)
            .end(json + "\n");
    Future.join(received, sent).onComplete(_ -> request.connection().close());
    return sent;
  }

  /** Returns the Netty channel of a server's connection. */
  public static Channel channelOf(HttpConnection connection) {
    return ((HttpServerConnection) connection).channelHandlerContext().channel();
  }

  /**
   * Closes a connection immediately. An orderly close first sends the pending output, so a client
   * that stops reading could keep the connection open and continue to write.
   */
  public static void abort(Channel channel) {
    @Nullable ChannelHandlerContext first = channel.pipeline().firstContext();
    if (first != null) {
      first.close();
    }
  }

  private static void abortAfterTimeout(Channel channel) {
    var timeout =
        channel
            .eventLoop()
            .schedule(() -> abort(channel), CLOSE_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    channel.closeFuture().addListener(_ -> timeout.cancel(false));
  }
}

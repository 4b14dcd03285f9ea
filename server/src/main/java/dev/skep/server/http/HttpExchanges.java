package dev.skep.server.http;

import dev.skep.server.cluster.tunnel.ConnectionGuard;
import io.netty.channel.Channel;
import io.vertx.core.http.HttpClosedException;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.handler.HttpException;
import java.io.IOException;
import java.util.Optional;

/** Utilities for requests and responses. */
public final class HttpExchanges {
  private HttpExchanges() {}

  /** Returns the Netty channel of a request's connection. */
  public static Channel channel(HttpServerRequest request) {
    return ConnectionGuard.channelOf(request.connection());
  }

  /**
   * Returns the exception with which a handler failed a request. It is empty if the router rejected
   * the request, or the client disconnected before the end of the body.
   */
  public static Optional<Throwable> handlerFailure(RoutingContext context) {
    return Optional.ofNullable(context.failure())
        .filter(failure ->
            !(failure instanceof HttpClosedException
                || failure instanceof IOException
                || failure instanceof HttpException));
  }

  /**
   * Sends a JSON response, unless a response has already started or the client has disconnected.
   */
  public static void sendJson(HttpServerResponse response, int status, String json) {
    if (!response.headWritten() && !response.closed()) {
      response.setStatusCode(status).putHeader("Content-Type", "application/json").end(json + "\n");
    }
  }
}

package dev.skep.server.http;

import dev.skep.server.cluster.tunnel.ConnectionGuard;
import io.netty.channel.Channel;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;

/** Utilities for requests and responses. */
public final class HttpExchanges {
  private HttpExchanges() {}

  /** Returns the Netty channel of a request's connection. */
  public static Channel channel(HttpServerRequest request) {
    return ConnectionGuard.channelOf(request.connection());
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

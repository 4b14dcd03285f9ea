package dev.skep.server.http;

import io.netty.channel.Channel;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.http.impl.HttpServerConnection;

/** Utilities for requests and responses. */
public final class HttpExchanges {
  private HttpExchanges() {}

  /** Returns the Netty channel of a request's connection. */
  public static Channel channel(HttpServerRequest request) {
    return ((HttpServerConnection) request.connection()).channelHandlerContext().channel();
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

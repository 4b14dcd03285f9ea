package dev.skep.server.engineproxy;

import dev.skep.api.wire.codec.ApiCodec;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;

/**
 * The error response that a client receives when the engine is unavailable. It uses the Engine
 * API's error format.
 */
record UnavailableResponse(String message) {

  /**
   * Responds with status 503 and discards the request body. The response must not have been started
   * yet.
   */
  static void send(HttpServerRequest request, String message) {
    if (!request.response().closed()) {
      request
          .response()
          .setStatusCode(HttpResponseStatus.SERVICE_UNAVAILABLE.code())
          .putHeader(HttpHeaders.CONTENT_TYPE, "application/json")
          .end(ApiCodec.encode(new UnavailableResponse(message)));
    }
    request.resume();
  }
}

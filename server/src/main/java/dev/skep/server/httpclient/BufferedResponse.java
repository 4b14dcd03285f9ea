package dev.skep.server.httpclient;

import static java.net.HttpURLConnection.HTTP_BAD_REQUEST;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.RequestOptions;

/** An HTTP response whose body has been read fully into memory. */
public record BufferedResponse(int status, MultiMap headers, Buffer body) {

  /**
   * Maximum size of a successful response. It is large enough for list responses from a Docker
   * Engine with thousands of objects.
   */
  private static final int MAX_BODY_BYTES = 32 << 20;

  private static final int MAX_ERROR_BODY_BYTES = 1 << 20;

  /** Returns whether the status code is below 400. */
  public boolean isOk() {
    return status < HTTP_BAD_REQUEST;
  }

  /**
   * Sends a request with a body and buffers the response.
   *
   * <p>This method can be called from any thread, but always sends the request from an event loop.
   * On other threads, Vert.x 5.1 may deliver the response body before a handler is registered, so
   * the body would appear empty.
   */
  public static Future<BufferedResponse> send(
      Vertx vertx, HttpClientAgent client, RequestOptions options, Buffer body) {
    Context loop = vertx.getOrCreateContext();
    Promise<BufferedResponse> promise = Promise.promise();
    loop.runOnContext(_ ->
        client
            .request(options)
            .compose(request -> request.send(body))
            .compose(BufferedResponse::read)
            .onComplete(promise));
    return promise.future();
  }

  /**
   * Reads the body of a response whose headers have just arrived. Must be called on the response's
   * event loop. The future fails if the body exceeds the size limit.
   */
  public static Future<BufferedResponse> read(HttpClientResponse response) {
    int maxBytes = response.statusCode() < HTTP_BAD_REQUEST ? MAX_BODY_BYTES : MAX_ERROR_BODY_BYTES;
    Promise<BufferedResponse> promise = Promise.promise();
    Buffer body = Buffer.buffer();
    response
        .exceptionHandler(promise::tryFail)
        .endHandler(_ ->
            promise.tryComplete(
                new BufferedResponse(response.statusCode(), response.headers(), body)))
        .handler(chunk -> {
          if (body.length() + chunk.length() <= maxBytes) {
            body.appendBuffer(chunk);
          } else if (promise.tryFail("response body exceeds " + maxBytes + " bytes")) {
            response.request().reset();
          }
        });
    return promise.future();
  }
}

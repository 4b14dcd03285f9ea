package dev.skep.server.ops.daemons;

import dev.skep.api.Id;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.server.cluster.tunnel.UnreachableException;
import dev.skep.server.engineproxy.EngineAddress;
import dev.skep.server.engineproxy.EngineAddressResolver;
import dev.skep.server.httpclient.BufferedResponse;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpMethod;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Sends requests to the native API of any node. Thread-safe and non-blocking. */
public final class NodeApiClient {
  /** Idle timeout for connections, which cleans up after requests that have timed out. */
  private static final int IDLE_TIMEOUT_SECONDS = 15;

  /** Idle timeout for the connections of POST requests, which wait for an action. */
  private static final int ACTION_TIMEOUT_SECONDS = 60;

  private final Vertx vertx;
  private final HttpClientAgent client;
  private final HttpClientAgent actionClient;
  private final EngineAddressResolver daemons;

  /**
   * A request without a body.
   *
   * @param path the path relative to the API's prefix
   * @param subject the requested data as named in error messages, such as {@code resource usage}
   * @param timeout the time for connecting and reading the response; less than 15 seconds, or less
   *     than a minute for a POST request
   */
  public record Query<T extends Record>(
      String path, Class<T> type, String subject, Duration timeout) {}

  public NodeApiClient(Vertx vertx, EngineAddressResolver daemons) {
    this.vertx = vertx;
    this.client =
        vertx.createHttpClient(
            new HttpClientOptions()
                .setIdleTimeout(IDLE_TIMEOUT_SECONDS)
                .setIdleTimeoutUnit(TimeUnit.SECONDS));
    this.actionClient =
        vertx.createHttpClient(
            new HttpClientOptions().setKeepAlive(false).setIdleTimeout(ACTION_TIMEOUT_SECONDS));
    this.daemons = daemons;
  }

  /**
   * Sends a request to a node. The stage fails with an {@link UnreachableException} if the node
   * cannot be reached, does not respond in time, or responds with an error.
   */
  public <T extends Record> CompletionStage<T> get(Id node, Query<T> query) {
    return request(HttpMethod.GET, node, query);
  }

  /** Sends a DELETE request to a node. The stage fails like that of {@link #get}. */
  public <T extends Record> CompletionStage<T> delete(Id node, Query<T> query) {
    return request(HttpMethod.DELETE, node, query);
  }

  /** Sends a POST request to a node. The stage fails like that of {@link #get}. */
  public <T extends Record> CompletionStage<T> post(Id node, Query<T> query) {
    return request(HttpMethod.POST, node, query);
  }

  private <T extends Record> CompletionStage<T> request(
      HttpMethod method, Id node, Query<T> query) {
    return daemons
        .addressOf(node)
        .thenCompose(daemon -> send(method, daemon, query))
        .thenApply(reply -> decode(reply, query.type()))
        .toCompletableFuture()
        .orTimeout(query.timeout().toMillis(), TimeUnit.MILLISECONDS)
        .exceptionallyCompose(failure ->
            CompletableFuture.failedStage(
                failure instanceof TimeoutException
                    ? new UnreachableException(
                        "the node did not report its %s within %d s"
                            .formatted(query.subject(), query.timeout().toSeconds()))
                    : failure));
  }

  private CompletionStage<BufferedResponse> send(
      HttpMethod method, EngineAddress daemon, Query<?> query) {
    return BufferedResponse.send(
            vertx,
            method.equals(HttpMethod.POST) ? actionClient : client,
            daemon.request(method, "/skep/v1" + query.path()),
            Buffer.buffer())
        .recover(failure -> {
          throw new UnreachableException(
              "cannot get %s from %s: %s"
                  .formatted(query.subject(), daemon.text(), failure.getMessage()));
        })
        .toCompletionStage();
  }

  private static <T extends Record> T decode(BufferedResponse reply, Class<T> type) {
    if (!reply.isOk()) {
      throw new UnreachableException(errorMessage(reply));
    }
    return ApiCodec.decodeUntrusted(reply.body().toString(), type);
  }

  /** Returns the node's error message, or the HTTP status if the response has none. */
  private static String errorMessage(BufferedResponse reply) {
    String status = "the node responded with HTTP status " + reply.status();
    try {
      Tree error = JsonReader.read(reply.body().toString());
      if (error.at("code").text().equals(ErrorResponse.NO_SUCH_ROUTE)) {
        return "the node runs an older version of skep; upgrade it";
      }
      String message = error.at("message").text();
      return message.isEmpty() ? status : message;
    } catch (IllegalArgumentException notJson) {
      return status;
    }
  }
}

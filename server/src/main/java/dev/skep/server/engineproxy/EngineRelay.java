package dev.skep.server.engineproxy;

import dev.skep.api.wire.docker.ApiVersion;
import dev.skep.api.wire.docker.ApiVersionRange;
import dev.skep.server.cluster.tunnel.UnreachableException;
import dev.skep.server.httpclient.BufferedResponse;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.PoolOptions;
import io.vertx.core.http.RequestOptions;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Forwards a client's request to the local engine and returns the undecoded response. Unlike with
 * {@link EngineProxy}, the caller can add cluster data to it. A typed client would drop the fields
 * that it does not know.
 */
public final class EngineRelay {
  private static final long REQUEST_TIMEOUT_MILLIS = 20_000;

  /** Maximum time for which an unresponsive engine delays requests that may not need it. */
  private static final long VERSIONS_TIMEOUT_MILLIS = 3_000;

  /** Size of the connection pool for short requests. Further requests are queued. */
  private static final int MAX_REQUEST_CONNECTIONS = 64;

  /**
   * Size of the connection pool for long-running requests. Each connection uses a few kilobytes.
   */
  private static final int MAX_STREAM_CONNECTIONS = 8_192;

  private final Vertx vertx;
  private final HttpClientAgent client;
  private final HttpClientAgent streamClient;
  private final Optional<EngineAddress> address;

  /**
   * The cached result of {@link #versions}. It is dropped when a connection closes, because
   * replacing the engine closes all of them.
   */
  private final AtomicReference<@Nullable CompletableFuture<Optional<ApiVersionRange>>> versions =
      new AtomicReference<>();

  /**
   * Creates a relay that connects on first use.
   *
   * @param address the engine's address, or empty if the node has no engine
   */
  public EngineRelay(Vertx vertx, Optional<EngineAddress> address) {

    this.vertx = vertx;
    this.client =
        vertx
            .httpClientBuilder()
            .with(new PoolOptions().setHttp1MaxSize(MAX_REQUEST_CONNECTIONS))
            .withConnectHandler(connection -> connection.closeHandler(_ -> versions.set(null)))
            .build();
    this.streamClient =
        vertx.createHttpClient(new PoolOptions().setHttp1MaxSize(MAX_STREAM_CONNECTIONS));
    this.address = address;
  }

  /**
   * Returns the API versions of the local engine, or empty if it does not report them in time. The
   * returned stage never fails, and is usually complete already.
   */
  public CompletionStage<Optional<ApiVersionRange>> versions() {
    CompletableFuture<Optional<ApiVersionRange>> query = new CompletableFuture<>();
    var cached = versions.compareAndExchange(null, query);
    if (cached != null) {
      return cached;
    }
    send(HttpMethod.GET, "/version", Buffer.buffer())
        .whenComplete((reply, _) -> {
          Optional<ApiVersionRange> range =
              Optional.ofNullable(reply).flatMap(EngineRelay::parseVersions);
          // A response that arrives after the timeout is still cached.
          versions.compareAndSet(
              query, range.isPresent() ? CompletableFuture.completedFuture(range) : null);
          query.complete(range);
        });
    return query.completeOnTimeout(
        Optional.empty(), VERSIONS_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
  }

  /**
   * Returns the path prefix for a request that skep itself makes to the local engine, such as
   * {@code /v1.51}. It is empty if the engine's versions are unknown.
   */
  public CompletionStage<String> versionPrefix() {
    return versions().thenApply(EngineRelay::prefixFor);
  }

  /** Like {@link #versionPrefix()}, for another node's engine. Fails if that is unreachable. */
  public CompletionStage<String> versionPrefix(EngineAddress engine) {
    return get(engine, "/version").thenApply(reply -> prefixFor(parseVersions(reply)));
  }

  private static Optional<ApiVersionRange> parseVersions(BufferedResponse reply) {
    return reply.isOk() ? ApiVersionRange.parse(reply.body().toString()) : Optional.empty();
  }

  private static String prefixFor(Optional<ApiVersionRange> range) {
    return range.map(it -> it.negotiate(ApiVersion.NEWEST_TESTED).prefix()).orElse("");
  }

  /** Sends a request of skep's own, without a body and with the negotiated API version. */
  public CompletionStage<BufferedResponse> call(HttpMethod method, String path) {
    return versionPrefix().thenCompose(prefix -> send(method, prefix + path, Buffer.buffer()));
  }

  /** Sends a request. The returned stage fails if the engine does not respond in time. */
  public CompletionStage<BufferedResponse> send(HttpMethod method, String uri, Buffer body) {
    return address
        .map(engine ->
            BufferedResponse.send(
                vertx,
                client,
                engine.request(method, uri).setTimeout(REQUEST_TIMEOUT_MILLIS),
                body))
        .orElseGet(this::failWithoutEngine)
        .toCompletionStage();
  }

  /** Sends a GET request to another node's engine, with the same timeout as {@link #send}. */
  public CompletionStage<BufferedResponse> get(EngineAddress engine, String uri) {
    // A pooled connection would keep the tunnel to the node open.
    RequestOptions request =
        engine
            .request(HttpMethod.GET, uri)
            .setTimeout(REQUEST_TIMEOUT_MILLIS)
            .putHeader("Connection", "close");
    return BufferedResponse.send(vertx, client, request, Buffer.buffer()).toCompletionStage();
  }

  /** Sends a request without a timeout. */
  public CompletionStage<BufferedResponse> sendWithoutTimeout(
      HttpMethod method, String uri, Buffer body) {
    return address
        .map(engine ->
            BufferedResponse.send(vertx, streamClient, engine.request(method, uri), body)
                .recover(_ ->
                    Future.failedFuture(
                        new UnreachableException(
                            "no response from the Docker Engine at "
                                + engine.text()
                                + ": check that it is running and inspect its logs"))))
        .orElseGet(this::failWithoutEngine)
        .toCompletionStage();
  }

  /**
   * Opens a streaming response. Call this method on an event loop, which then receives all events
   * of the stream.
   */
  public Future<HttpClientResponse> openStream(String uri) {
    return address
        .map(engine ->
            streamClient
                .request(engine.request(HttpMethod.GET, uri))
                .compose(HttpClientRequest::send))
        .orElseGet(this::failWithoutEngine);
  }

  private <T> Future<T> failWithoutEngine() {
    return Future.failedFuture(
        new UnreachableException(
            "this node has no Docker Engine: send the request to a node that runs containers"));
  }
}

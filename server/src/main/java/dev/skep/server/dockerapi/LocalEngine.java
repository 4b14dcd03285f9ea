package dev.skep.server.dockerapi;

import dev.skep.server.engineproxy.EngineAddress;
import dev.skep.server.httpclient.BufferedResponse;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.PoolOptions;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * A client for the local container engine, which provides the parts of the Docker API that do not
 * come from the cluster.
 */
final class LocalEngine {
  private static final long REQUEST_TIMEOUT_MILLIS = 20_000;

  private final Vertx vertx;

  /** Size of the connection pool for short requests. Further requests are queued. */
  private static final int MAX_REQUEST_CONNECTIONS = 64;

  /**
   * Size of the connection pool for long-running requests. Each connection uses a few kilobytes.
   */
  private static final int MAX_STREAM_CONNECTIONS = 8_192;

  /** Maximum number of cached network IDs. This is far more than a host has at any one time. */
  private static final int MAX_NETWORK_IDS = 4_096;

  private final Map<String, String> clusterIdsByEngineId = new LinkedHashMap<>();
  private final HttpClientAgent client;
  private final HttpClientAgent streamClient;
  private final Optional<EngineAddress> address;

  LocalEngine(Vertx vertx, Optional<EngineAddress> address) {
    this.vertx = vertx;
    this.client =
        vertx.createHttpClient(new PoolOptions().setHttp1MaxSize(MAX_REQUEST_CONNECTIONS));
    this.streamClient =
        vertx.createHttpClient(new PoolOptions().setHttp1MaxSize(MAX_STREAM_CONNECTIONS));
    this.address = address;
  }

  /**
   * Records the engine's IDs for cluster networks. See {@link NetworkIdMap}.
   *
   * @return the cluster IDs of all recently seen networks, keyed by engine ID
   */
  synchronized Map<String, String> cacheNetworkIds(Map<String, String> ids) {
    ids.forEach((cluster, engine) -> clusterIdsByEngineId.put(engine, cluster));
    var oldest = clusterIdsByEngineId.keySet().iterator();
    for (int surplus = clusterIdsByEngineId.size() - MAX_NETWORK_IDS; surplus > 0; surplus--) {
      oldest.next();
      oldest.remove();
    }
    return Map.copyOf(clusterIdsByEngineId);
  }

  /** Sends a request. The returned stage fails if the engine does not respond in time. */
  CompletionStage<BufferedResponse> send(HttpMethod method, String uri, Buffer body) {
    return address
        .map(engine ->
            BufferedResponse.send(
                vertx,
                client,
                engine.request(method, uri).setTimeout(REQUEST_TIMEOUT_MILLIS),
                body))
        .orElseGet(LocalEngine::failWithoutEngine)
        .toCompletionStage();
  }

  /** Sends a request without a timeout. */
  CompletionStage<BufferedResponse> sendWithoutTimeout(HttpMethod method, String uri, Buffer body) {
    return address
        .map(engine ->
            BufferedResponse.send(vertx, streamClient, engine.request(method, uri), body)
                .recover(_ ->
                    Future.failedFuture(
                        new DockerException(
                            503,
                            "no response from the Docker Engine at "
                                + engine.text()
                                + ": check that it is running and inspect its logs"))))
        .orElseGet(LocalEngine::failWithoutEngine)
        .toCompletionStage();
  }

  /**
   * Opens a streaming response. Call this method on an event loop, which then receives all events
   * of the stream.
   */
  Future<HttpClientResponse> openStream(String uri) {
    return address
        .map(engine ->
            streamClient
                .request(engine.request(HttpMethod.GET, uri))
                .compose(HttpClientRequest::send))
        .orElseGet(LocalEngine::failWithoutEngine);
  }

  private static <T> Future<T> failWithoutEngine() {
    return Future.failedFuture(
        new DockerException(
            503,
            "this node has no Docker Engine: send the request to a node that runs containers"));
  }
}

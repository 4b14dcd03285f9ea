package dev.skep.server.ops.usage;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.RejectedException;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.util.Futures;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.rest.TaskUsageView;
import dev.skep.api.wire.rest.UsageView;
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
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Collects resource usage from the nodes. Thread-safe and non-blocking. */
public final class ClusterUsage {
  /**
   * Timeout for a node's response. The data is served from memory, but the node has to connect
   * first and may be busy.
   */
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);

  /** Idle timeout for connections, which cleans up after requests that have timed out. */
  private static final int IDLE_TIMEOUT_SECONDS = 10;

  /** How long a result is cached, which is half of a node's sampling interval. */
  private static final Duration CACHE_TTL = Duration.ofSeconds(5);

  private final Vertx vertx;
  private final HttpClientAgent client;
  private final EngineAddressResolver daemons;
  private final InstantSource clock;
  private @Nullable CachedUsage cached;

  public ClusterUsage(Vertx vertx, EngineAddressResolver daemons, InstantSource clock) {
    this.vertx = vertx;
    this.client =
        vertx.createHttpClient(
            new HttpClientOptions()
                .setIdleTimeout(IDLE_TIMEOUT_SECONDS)
                .setIdleTimeoutUnit(TimeUnit.SECONDS));
    this.daemons = daemons;
    this.clock = clock;
  }

  /** A cached result, shared by all callers for a few seconds. */
  private record CachedUsage(Instant at, CompletionStage<UsageView> result) {}

  /**
   * Returns the resource usage of all nodes. A node that cannot be queried is reported as missing
   * and does not cause the call to fail.
   */
  public synchronized CompletionStage<UsageView> collect(ClusterState state) {
    Instant now = clock.instant();
    @Nullable CachedUsage entry = cached;
    if (entry == null || Duration.between(entry.at(), now).abs().compareTo(CACHE_TTL) >= 0) {
      entry = new CachedUsage(now, query(state));
      cached = entry;
    }
    return entry.result();
  }

  /** The resource usage reported by one node, or the reason why it is missing. */
  private record NodeResult(
      Optional<UsageView.Node> usage, Optional<UsageView.UnresponsiveNode> missing) {}

  private CompletionStage<UsageView> query(ClusterState state) {
    List<CompletableFuture<NodeResult>> pending =
        state.nodes().map(node -> query(state, node).toCompletableFuture()).toList();
    return CompletableFuture.allOf(pending.toArray(CompletableFuture[]::new))
        .thenApply(_ -> {
          List<NodeResult> results = pending.stream().map(CompletableFuture::join).toList();
          return new UsageView(
              results.stream().flatMap(result -> result.usage().stream()).toList(),
              results.stream().flatMap(result -> result.missing().stream()).toList());
        });
  }

  private CompletionStage<NodeResult> query(ClusterState state, Node node) {
    return query(node.id(), "/node/usage", UsageView.Node.class)
        .handle((usage, failure) ->
            failure == null
                ? new NodeResult(
                    Optional.of(UsageViews.sanitize(state, node, usage)), Optional.empty())
                : new NodeResult(Optional.empty(), Optional.of(missing(node, failure))));
  }

  private static UsageView.UnresponsiveNode missing(Node node, Throwable failure) {
    String reason = String.valueOf(Futures.unwrap(failure).getMessage());
    return new UsageView.UnresponsiveNode(
        node.id().toString(), node.description().hostname(), reason);
  }

  /**
   * Returns a task's resource usage over the last hour.
   *
   * @throws RejectedException if the task does not exist
   */
  public CompletionStage<TaskUsageView> taskHistory(ClusterState state, String task) {
    Task found = ObjectLookup.task(state, task);
    @Nullable Id node = found.node();
    return node == null
        ? CompletableFuture.completedStage(UsageViews.history(task, List.of()))
        : query(node, "/node/usage/" + found.id(), TaskUsageView.class);
  }

  private <T extends Record> CompletionStage<T> query(Id node, String path, Class<T> type) {
    return daemons
        .addressOf(node)
        .thenCompose(daemon -> query(daemon, "/skep/v1" + path))
        .thenApply(reply -> decode(reply, type))
        .toCompletableFuture()
        .orTimeout(REQUEST_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .exceptionallyCompose(failure ->
            CompletableFuture.failedStage(
                failure instanceof TimeoutException
                    ? new UnreachableException(
                        "the node did not report its resource usage within "
                            + REQUEST_TIMEOUT.toSeconds()
                            + " s")
                    : failure));
  }

  private CompletionStage<BufferedResponse> query(EngineAddress daemon, String uri) {
    return BufferedResponse.send(
            vertx, client, daemon.request(HttpMethod.GET, uri), Buffer.buffer())
        .recover(failure -> {
          throw new UnreachableException(
              "cannot get resource usage from " + daemon.text() + ": " + failure.getMessage());
        })
        .toCompletionStage();
  }

  private static <T extends Record> T decode(BufferedResponse reply, Class<T> type) {
    if (!reply.isOk()) {
      throw new UnreachableException(JsonReader.read(reply.body().toString()).at("message").text());
    }
    return ApiCodec.decode(reply.body().toString(), type);
  }
}

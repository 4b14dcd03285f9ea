package dev.skep.server.ops.usage;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.RejectedException;
import dev.skep.agent.history.HistoryQuery;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.util.Futures;
import dev.skep.api.wire.rest.DiskUsageView;
import dev.skep.api.wire.rest.MetricHistoryView;
import dev.skep.api.wire.rest.TaskUsageView;
import dev.skep.api.wire.rest.UsageView;
import dev.skep.server.cluster.tunnel.UnreachableException;
import dev.skep.server.ops.daemons.NodeApiClient;
import java.net.URLEncoder;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Collects resource usage from the nodes. Thread-safe and non-blocking. */
public final class ClusterUsage {
  /**
   * Timeout for a node's response. The data is served from memory, but the node has to connect
   * first and may be busy.
   */
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);

  /** Timeout for a node's disk usage. The node waits up to 8 seconds for its measurement. */
  private static final Duration DISK_TIMEOUT = Duration.ofSeconds(10);

  /** Maximum time for which a failed node delays a graph, until it is marked as down. */
  private static final Duration HISTORY_TIMEOUT = Duration.ofSeconds(2);

  /** How long a result is cached, which is half of a node's sampling interval. */
  private static final Duration CACHE_TTL = Duration.ofSeconds(5);

  private final NodeApiClient client;
  private final InstantSource clock;
  private @Nullable CachedUsage cached;

  public ClusterUsage(NodeApiClient client, InstantSource clock) {
    this.client = client;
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
    return new UsageView.UnresponsiveNode(node.id().toString(), node.meta().name(), reason);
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

  /** Adds up the past samples of nodes. A node that cannot be queried is reported as missing. */
  public CompletionStage<MetricHistoryView> history(Stream<Node> nodes, HistoryQuery query) {
    HistoryMerger merger = new HistoryMerger(query);
    return CompletableFuture.allOf(
            nodes
                .map(node ->
                    historyOf(node, query)
                        .thenAccept(part -> merger.add(node, part))
                        .exceptionally(failure -> {
                          merger.addMissing(missing(node, failure));
                          return null;
                        })
                        .toCompletableFuture())
                .toArray(CompletableFuture[]::new))
        .thenApply(_ -> merger.result());
  }

  private CompletionStage<MetricHistoryView> historyOf(Node node, HistoryQuery query) {
    if (node.isDown()) {
      return CompletableFuture.failedStage(new UnreachableException("the node is down"));
    }
    String path =
        "/node/metric-history?service=%s&route=%s&until=%s&range=%ds"
            .formatted(
                URLEncoder.encode(query.service(), UTF_8),
                URLEncoder.encode(query.route(), UTF_8),
                query.until(),
                query.range().toSeconds());
    return client.get(
        node.id(),
        new NodeApiClient.Query<>(
            path, MetricHistoryView.class, "metric history", HISTORY_TIMEOUT));
  }

  /** Returns what uses a node's disks. If the node cannot be queried, the view has the reason. */
  public CompletionStage<DiskUsageView> diskUsage(Node node) {
    if (node.isDown()) {
      return CompletableFuture.completedStage(DiskUsageView.unavailable("the node is down"));
    }
    return client
        .get(
            node.id(),
            new NodeApiClient.Query<>(
                "/node/disk", DiskUsageView.class, "disk usage", DISK_TIMEOUT))
        .exceptionally(failure ->
            DiskUsageView.unavailable(String.valueOf(Futures.unwrap(failure).getMessage())));
  }

  private <T extends Record> CompletionStage<T> query(Id node, String path, Class<T> type) {
    return client.get(
        node, new NodeApiClient.Query<>(path, type, "resource usage", REQUEST_TIMEOUT));
  }
}

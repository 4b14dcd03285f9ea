package dev.skep.server.ops.network;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.util.Futures;
import dev.skep.api.wire.rest.NetworkCheckView;
import dev.skep.api.wire.rest.NetworkProbeView;
import dev.skep.server.ops.daemons.NodeApiClient;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Requests a probe from every node and summarizes the results. Thread-safe and non-blocking. */
public final class NetworkChecker {
  /** A node needs up to six seconds to diagnose its broken paths. */
  private static final NodeApiClient.Query<NetworkProbeView> PROBE =
      new NodeApiClient.Query<>(
          "/node/network-probe", NetworkProbeView.class, "probe results", Duration.ofSeconds(12));

  private static final int MAX_CONCURRENT_NODES = 128;

  /** The time limit for the whole check. It is below the CLI's request timeout. */
  private static final Duration TIMEOUT = Duration.ofSeconds(45);

  private final NodeApiClient client;
  private @Nullable CompletableFuture<NetworkCheckView> lastCheck;

  public NetworkChecker(NodeApiClient client) {
    this.client = client;
  }

  /** Tests the paths between all nodes. Concurrent calls share one check. */
  public synchronized CompletionStage<NetworkCheckView> check(ClusterState state) {
    if (lastCheck == null || lastCheck.isDone()) {
      lastCheck = new Check(state.nodesById()).start();
    }
    return lastCheck.minimalCompletionStage();
  }

  private final class Check {
    private final List<Node> nodes;
    private final Queue<Node> remaining = new ConcurrentLinkedQueue<>();
    private final Map<Id, NetworkProbeView> results = new ConcurrentHashMap<>();
    private final Map<Id, String> errors = new ConcurrentHashMap<>();

    Check(List<Node> nodes) {
      this.nodes = nodes;
      nodes.stream().filter(NetworkDiagnosis::canProbe).forEach(remaining::add);
    }

    CompletableFuture<NetworkCheckView> start() {
      CompletableFuture<?>[] workers =
          Stream.generate(this::probeRemaining)
              .limit(MAX_CONCURRENT_NODES)
              .toArray(CompletableFuture<?>[]::new);
      return CompletableFuture.allOf(workers)
          .completeOnTimeout(null, TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
          .thenApplyAsync(_ -> {
            remaining.clear();
            return NetworkDiagnosis.of(nodes, Map.copyOf(results), Map.copyOf(errors));
          });
    }

    /** Queries one node after another until none is left. */
    private CompletableFuture<?> probeRemaining() {
      @Nullable Node node = remaining.poll();
      if (node == null) {
        return CompletableFuture.completedFuture(true);
      }
      return client
          .get(node.id(), PROBE)
          .thenAccept(result -> results.put(node.id(), result))
          .exceptionally(failure -> {
            errors.put(node.id(), String.valueOf(Futures.unwrap(failure).getMessage()));
            return null;
          })
          .thenComposeAsync(_ -> probeRemaining())
          .toCompletableFuture();
    }
  }
}

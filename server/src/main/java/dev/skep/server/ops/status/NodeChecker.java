package dev.skep.server.ops.status;

import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.util.Futures;
import dev.skep.api.wire.rest.DashboardView;
import dev.skep.api.wire.rest.NodeStatusView;
import dev.skep.server.ops.daemons.NodeApiClient;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Collects the disks and certificates of the ready nodes. Thread-safe and non-blocking. */
public final class NodeChecker {
  /** The timeout is short, because the status must stay responsive while nodes are failing. */
  private static final NodeApiClient.Query<NodeStatusView> QUERY =
      new NodeApiClient.Query<>(
          "/node/status", NodeStatusView.class, "disks and certificates", Duration.ofSeconds(2));

  /** How long a result is shared between clients. Disks and certificates change slowly. */
  private static final Duration CACHE_TTL = Duration.ofSeconds(10);

  private static final Logger LOG = LoggerFactory.getLogger(NodeChecker.class);

  private final NodeApiClient client;
  private final InstantSource clock;
  private Instant checkedAt = Instant.EPOCH;
  private CompletionStage<NodeChecks> result = CompletableFuture.completedStage(NodeChecks.NONE);

  public NodeChecker(NodeApiClient client, InstantSource clock) {
    this.client = client;
    this.clock = clock;
  }

  /** Returns a recent result. Nodes that do not respond are omitted from it. */
  public synchronized CompletionStage<NodeChecks> check(ClusterState state) {
    Instant now = clock.instant();
    if (Duration.between(checkedAt, now).abs().compareTo(CACHE_TTL) >= 0) {
      checkedAt = now;
      result = query(state, now);
    }
    return result;
  }

  /** Returns the current status of the dashboard on each manager, or nothing if it is off. */
  public CompletionStage<List<DashboardView>> checkDashboard(ClusterState state) {
    return state.settings().dashboard() == null
        ? CompletableFuture.completedStage(List.of())
        : new DashboardChecker(client, state).check(clock.instant());
  }

  private static Optional<NodeStatusView> skip(Node node, Throwable failure) {
    LOG.debug("cannot check node {}: {}", node.meta().name(), Futures.unwrap(failure).getMessage());
    return Optional.empty();
  }

  private CompletionStage<NodeChecks> query(ClusterState state, Instant now) {
    Map<Node, CompletableFuture<Optional<NodeStatusView>>> pending = new LinkedHashMap<>();
    for (Node node : state.nodesById()) {
      if (node.status().state() == Node.State.READY) {
        pending.put(
            node,
            client
                .get(node.id(), QUERY)
                .thenApply(Optional::of)
                .exceptionally(failure -> skip(node, failure))
                .toCompletableFuture());
      }
    }
    return CompletableFuture.allOf(pending.values().toArray(CompletableFuture[]::new))
        .thenApply(_ -> {
          Map<Node, NodeStatusView> reports = new LinkedHashMap<>();
          pending.forEach((node, reply) -> reply.join().ifPresent(r -> reports.put(node, r)));
          return NodeChecks.of(reports, now);
        });
  }
}

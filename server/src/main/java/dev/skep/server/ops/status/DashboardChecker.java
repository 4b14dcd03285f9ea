package dev.skep.server.ops.status;

import dev.skep.api.model.HealthReason;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.util.Futures;
import dev.skep.api.wire.rest.DashboardView;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.api.wire.rest.NodeStatusView;
import dev.skep.server.ops.daemons.NodeApiClient;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/** Collects the status of the dashboard from the managers, once they have applied its settings. */
final class DashboardChecker {
  private static final NodeApiClient.Query<NodeStatusView> QUERY =
      new NodeApiClient.Query<>(
          "/node/status", NodeStatusView.class, "dashboard status", Duration.ofSeconds(5));

  /** The time for a manager to apply the settings. It usually needs less than a second. */
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  private final NodeApiClient client;
  private final ClusterState state;
  private final long deadline = System.nanoTime() + TIMEOUT.toNanos();

  DashboardChecker(NodeApiClient client, ClusterState state) {
    this.client = client;
    this.state = state;
  }

  /** Returns the status of each manager, sorted by hostname. */
  CompletionStage<List<DashboardView>> check(Instant now) {
    List<CompletableFuture<DashboardView>> pending =
        state
            .nodes()
            .filter(node -> node.manager() != null)
            .sorted(Comparator.comparing(node -> node.meta().name()))
            .map(node ->
                poll(node)
                    .exceptionally(failure -> unknown(node, failure, now))
                    .toCompletableFuture())
            .toList();
    return CompletableFuture.allOf(pending.toArray(CompletableFuture[]::new))
        .thenApply(_ -> pending.stream().map(CompletableFuture::join).toList());
  }

  private CompletionStage<DashboardView> poll(Node node) {
    return client
        .get(node.id(), QUERY)
        .thenCompose(report -> {
          DashboardView view = report.dashboard();
          if (view != null && view.version() >= state.cluster().orElseThrow().meta().version()) {
            return CompletableFuture.completedStage(view);
          } else if (System.nanoTime() - deadline >= 0) {
            throw new IllegalStateException("it has not applied the settings yet");
          }
          return new CompletableFuture<Node>()
              .completeOnTimeout(node, POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)
              .thenComposeAsync(this::poll);
        });
  }

  private static DashboardView unknown(Node node, Throwable failure, Instant now) {
    String message =
        "cannot check the dashboard on manager %s: %s"
            .formatted(node.meta().name(), Futures.unwrap(failure).getMessage());
    return new DashboardView(
        node.meta().name(),
        0,
        List.of(),
        HealthView.progressing(HealthReason.UNKNOWN, message, now));
  }
}

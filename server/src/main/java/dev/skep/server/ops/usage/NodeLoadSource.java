package dev.skep.server.ops.usage;

import dev.skep.api.Id;
import dev.skep.api.wire.rest.RecentRequestsView;
import dev.skep.api.wire.rest.RequestCountsView;
import dev.skep.api.wire.rest.UpdateCountsView;
import dev.skep.api.wire.rest.UsageView;
import dev.skep.server.leader.autoscale.LoadSource;
import dev.skep.server.ops.daemons.NodeApiClient;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Reads the leader's measurements from the native API of each node. Thread-safe. */
public final class NodeLoadSource implements LoadSource {
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);

  private final Supplier<NodeApiClient> factory;
  private @Nullable NodeApiClient client;

  /** Creates a source that creates its client on first use. */
  public NodeLoadSource(Supplier<NodeApiClient> factory) {
    this.factory = factory;
  }

  @Override
  public CompletionStage<UsageView.Node> usage(Id node) {
    return get(node, "/node/usage", UsageView.Node.class);
  }

  @Override
  public CompletionStage<RequestCountsView> requests(Id node) {
    return get(node, "/node/requests", RequestCountsView.class);
  }

  @Override
  public CompletionStage<UpdateCountsView> updates(Id node) {
    return get(node, "/node/updates", UpdateCountsView.class);
  }

  @Override
  public CompletionStage<RecentRequestsView> recentRequests(Id node) {
    return get(node, "/node/traffic", RecentRequestsView.class);
  }

  private <T extends Record> CompletionStage<T> get(Id node, String path, Class<T> type) {
    return client().get(node, new NodeApiClient.Query<>(path, type, "load", REQUEST_TIMEOUT));
  }

  private synchronized NodeApiClient client() {
    if (client == null) {
      client = factory.get();
    }
    return client;
  }
}

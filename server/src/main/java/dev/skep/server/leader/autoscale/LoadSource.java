package dev.skep.server.leader.autoscale;

import dev.skep.api.Id;
import dev.skep.api.wire.rest.RecentRequestsView;
import dev.skep.api.wire.rest.RequestCountsView;
import dev.skep.api.wire.rest.UpdateCountsView;
import dev.skep.api.wire.rest.UsageView;
import java.util.concurrent.CompletionStage;

/** Reads measurements from the nodes. Each stage completes or fails within a few seconds. */
public interface LoadSource {
  /** Returns the resource usage of a node's tasks. */
  CompletionStage<UsageView.Node> usage(Id node);

  /** Returns the request counters of a node's proxy. */
  CompletionStage<RequestCountsView> requests(Id node);

  /** Returns the responses that a node's proxy has counted for the updates in progress. */
  CompletionStage<UpdateCountsView> updates(Id node);

  /** Returns the requests that a node's proxy has finished in the last minutes. */
  CompletionStage<RecentRequestsView> recentRequests(Id node);
}

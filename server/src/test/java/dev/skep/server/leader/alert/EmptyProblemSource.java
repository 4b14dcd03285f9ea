package dev.skep.server.leader.alert;

import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.rest.StatusView.Problem;
import dev.skep.controllers.health.ClusterHealth;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** A source for managers that have no API, and therefore no status. */
public final class EmptyProblemSource implements ProblemSource {
  @Override
  public CompletionStage<Findings> checkNodes(ClusterState state) {
    return CompletableFuture.completedStage(Findings.NONE);
  }

  @Override
  public List<Problem> problems(ClusterHealth health, Findings findings) {
    return List.of();
  }
}

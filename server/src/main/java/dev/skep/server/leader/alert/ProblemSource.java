package dev.skep.server.leader.alert;

import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.rest.StatusView.Problem;
import dev.skep.controllers.health.ClusterHealth;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/** Provides the problems that {@code skep status} shows, without a limit on their number. */
public interface ProblemSource {
  /**
   * The result of querying the nodes.
   *
   * @param problems the problems that the cluster state does not show
   * @param uncheckedNodes the IDs of the nodes that did not respond
   */
  record Findings(List<Problem> problems, Set<String> uncheckedNodes) {
    /** The result if the nodes are not queried. */
    public static final Findings NONE = new Findings(List.of(), Set.of());
  }

  /** Queries the nodes. The stage completes within seconds, even if some do not respond. */
  CompletionStage<Findings> checkNodes(ClusterState state);

  /** Returns everything that is not healthy, including the findings, worst first. */
  List<Problem> problems(ClusterHealth health, Findings findings);
}

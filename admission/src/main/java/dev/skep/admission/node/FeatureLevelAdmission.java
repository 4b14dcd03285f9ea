package dev.skep.admission.node;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.Mutation;
import java.util.List;
import java.util.Optional;

/** Admission rules for the cluster's {@linkplain FeatureLevel feature level}. */
public final class FeatureLevelAdmission {
  /** Maximum number of nodes that an error names, so that it stays readable. */
  private static final int MAX_NAMED_NODES = 10;

  private FeatureLevelAdmission() {}

  /**
   * Raises the level to the highest one that any node supports, or changes nothing if the cluster
   * has reached it. The request is rejected if a node does not support that level. It is also
   * rejected if a node is not ready, because that node may have been downgraded.
   */
  public static AdmittedRequest raise(ClusterState state, Request request) {
    TransactionBuilder tx = new TransactionBuilder(request, "cluster finalize");
    int level = state.nodes().mapToInt(node -> FeatureLevel.of(node.description())).max().orElse(0);
    if (level <= state.featureLevel()) {
      return tx.build();
    }
    List<String> problems =
        state.nodes().flatMap(node -> problem(node, level).stream()).sorted().toList();
    if (!problems.isEmpty()) {
      int named = Math.min(problems.size(), MAX_NAMED_NODES);
      throw Rejection.failedPrecondition(
          "cannot raise the feature level to %s: %s%s"
              .formatted(
                  level,
                  String.join(", ", problems.subList(0, named)),
                  named < problems.size() ? ", and " + (problems.size() - named) + " more" : ""),
          "Upgrade outdated nodes with 'skep cluster upgrade'. Start nodes that are not ready, or remove them with 'skep node rm'.");
    }
    tx.mutate(new Mutation.RaiseFeatureLevel(level));
    String message = "feature level raised from " + state.featureLevel() + " to " + level;
    return tx.event(state.cluster().orElseThrow(), EventReason.FEATURE_LEVEL_RAISED, message)
        .build();
  }

  private static Optional<String> problem(Node node, int level) {
    String subject = "node " + node.meta().name();
    if (node.status().state() != Node.State.READY) {
      return Optional.of(subject + (node.isDown() ? " is down" : " is not ready"));
    }
    if (node.hasPendingPackage()) {
      // The installed version can be an earlier one.
      return Optional.of(
          subject
              + " has not finished its restart with another package (see 'journalctl -u skepd-upgrade' there)");
    }
    return FeatureLevel.of(node.description()) < level
        ? Optional.of(subject + " still runs skep " + node.description().skepVersion())
        : Optional.empty();
  }

  /** Rejects a node that is too old for the cluster. */
  static void checkNode(ClusterState state, Node.Description node) {
    Optional<String> outdated = FeatureLevel.checkNode(node, state.featureLevel());
    if (outdated.isPresent()) {
      throw Rejection.failedPrecondition(outdated.get());
    }
  }
}

package dev.skep.admission.node;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.Mutation;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Admission rules for the cluster's {@linkplain FeatureLevel feature level}. */
public final class FeatureLevelAdmission {
  /** The actor of an automatic finalization. */
  public static final String ACTOR = "finalizer";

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
    Finalization finalization = new Finalization(state);
    if (!finalization.isPending()) {
      return tx.build();
    }
    int level = finalization.targetLevel();
    List<String> problems = finalization.obstacles();
    if (!problems.isEmpty()) {
      throw Rejection.failedPrecondition(
          "cannot raise the feature level to %s: %s".formatted(level, summarize(problems)),
          "Upgrade outdated nodes with 'skep cluster upgrade'. Start nodes that are not ready, or remove them with 'skep node rm'.");
    }
    // This also conflicts with a concurrent hold.
    tx.update(state.cluster().orElseThrow(), finalization.reset(false));
    tx.mutate(new Mutation.RaiseFeatureLevel(level));
    String message = "feature level raised from " + state.featureLevel() + " to " + level;
    return tx.event(state.cluster().orElseThrow(), EventReason.FEATURE_LEVEL_RAISED, message)
        .build();
  }

  /**
   * Records the progress of the automatic {@link Finalization}, and raises the level when its wait
   * is over.
   *
   * @param observed how long the leader has seen the cluster ready since the last record
   */
  public static AdmittedRequest advance(ClusterState state, Request request, Duration observed) {
    TransactionBuilder tx = new TransactionBuilder(request, "cluster finalize");
    Finalization finalization = new Finalization(state);
    Cluster cluster = state.cluster().orElseThrow();
    if (!finalization.isCounting()) {
      if (finalization.isOutdated()) {
        tx.update(cluster, finalization.reset(finalization.isHeld()));
      }
      return tx.build();
    }
    Optional<Duration> elapsed = finalization.elapsed().map(observed::plus);
    if (elapsed.filter(it -> it.compareTo(Finalization.DELAY) >= 0).isPresent()) {
      return raise(state, request);
    }
    tx.update(cluster, finalization.withElapsed(elapsed.orElse(Duration.ZERO)));
    if (elapsed.isEmpty()) {
      String message = finalization.describe(request.receivedAt()).orElseThrow();
      tx.event(cluster, EventReason.FINALIZATION_SCHEDULED, message);
    }
    return tx.build();
  }

  /**
   * Holds the automatic finalization until the level is raised, or ends that hold. The wait then
   * begins again. A hold can precede the upgrade.
   */
  public static AdmittedRequest hold(ClusterState state, Request request, boolean held) {
    TransactionBuilder tx = new TransactionBuilder(request, "cluster finalize");
    Finalization finalization = new Finalization(state);
    Cluster cluster = state.cluster().orElseThrow();
    if (finalization.isHeld() != held) {
      tx.update(cluster, finalization.reset(held));
      tx.event(
          cluster,
          EventReason.CLUSTER_UPDATED,
          "automatic finalization " + (held ? "held" : "resumed"));
    }
    return tx.build();
  }

  static List<String> problems(ClusterState state, int level) {
    return state.nodes().flatMap(node -> problem(node, level).stream()).sorted().toList();
  }

  static String summarize(List<String> problems) {
    int named = Math.min(problems.size(), MAX_NAMED_NODES);
    return String.join(", ", problems.subList(0, named))
        + (named < problems.size() ? ", and " + (problems.size() - named) + " more" : "");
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

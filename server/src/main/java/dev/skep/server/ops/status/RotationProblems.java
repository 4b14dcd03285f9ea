package dev.skep.server.ops.status;

import dev.skep.api.model.Cluster;
import dev.skep.api.model.HealthReason;
import dev.skep.api.model.Node;
import dev.skep.api.pki.ClusterRoots;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.api.wire.rest.StatusView.Problem;
import dev.skep.controllers.health.ProgressDeadline;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;

/** Reports the nodes that a root rotation waits for, and those that it was finished without. */
final class RotationProblems {
  private RotationProblems() {}

  static List<Problem> of(ClusterState state, Instant now) {
    return state.cluster().stream().flatMap(cluster -> of(state, cluster, now)).toList();
  }

  private static Stream<Problem> of(ClusterState state, Cluster cluster, Instant now) {
    ClusterRoots roots = new ClusterRoots(cluster.trust());
    Cluster.Rotation rotation = cluster.trust().rotation();
    Instant since = rotation == null ? cluster.meta().updatedAt() : rotation.startedAt();
    HealthView excluded =
        HealthView.degraded(
            HealthReason.CERTIFICATE_REJECTED,
            "the root CA was rotated without this node; remove the node and join it again",
            since);
    return Stream.concat(
        roots.nodes(state, ClusterRoots.Status.LAGGING).stream()
            .map(node ->
                problem(
                    node,
                    ProgressDeadline.apply(lagging(node, since), cluster.meta().updatedAt(), now))),
        roots.nodes(state, ClusterRoots.Status.EXCLUDED).stream()
            .map(node -> problem(node, excluded)));
  }

  private static HealthView lagging(Node node, Instant since) {
    return node.isDown()
        ? HealthView.degraded(
            HealthReason.ROOT_ROTATION_BLOCKED,
            "the root CA rotation is waiting for this node, which is down; start the node. If it"
                + " is lost, remove it, or exclude it permanently with 'skep swarm ca --finish'",
            since)
        : HealthView.progressing(
            HealthReason.ROOT_ROTATION_PENDING,
            "the root CA rotation is waiting for this node to renew its certificate",
            since);
  }

  private static Problem problem(Node node, HealthView health) {
    return new Problem("certificate", node.id().toString(), node.meta().name(), health);
  }
}

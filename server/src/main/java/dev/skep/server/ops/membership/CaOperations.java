package dev.skep.server.ops.membership;

import dev.skep.admission.decision.Rejection;
import dev.skep.admission.node.RotationAdmission;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.rest.CaView;
import dev.skep.server.cluster.pki.NewRoot;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.ops.access.Authorizer;
import dev.skep.server.ops.access.Permission;
import dev.skep.server.ops.view.CaViews;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Rotates the cluster's root CA and recovers from expired certificates. */
public final class CaOperations {
  /** How long a recovery lasts. It leaves enough time to run the command on each manager. */
  private static final Duration RECOVERY_DURATION = Duration.ofMinutes(10);

  private final Authorizer authorizer;

  public CaOperations(Authorizer authorizer) {
    this.authorizer = authorizer;
  }

  /** Starts a rotation. The stage completes when it has started, not when it has finished. */
  public CompletionStage<CaView> rotate(CaView.RotateRequest rotate) {
    ClusterAccess cluster = authorizer.cluster(Permission.CLUSTER_CREDENTIALS);
    return authorizer
        .change()
        .submit((state, request) -> {
          // The new root is signed by the signing root of the state that the transaction requires.
          NewRoot root = newRoot(cluster, state, rotate);
          return RotationAdmission.start(
              state,
              request,
              root.rotation(),
              root.crossCertificate(),
              Optional.of(Duration.ofSeconds(rotate.certificateExpirySeconds()))
                  .filter(expiry -> !expiry.isZero()));
        })
        .thenApply(result -> CaViews.of(result.committed().state()));
  }

  private static NewRoot newRoot(
      ClusterAccess cluster, ClusterState state, CaView.RotateRequest rotate) {
    try {
      return cluster.newRoot(
          state.cluster().orElseThrow().trust(), rotate.certificate(), rotate.key());
    } catch (IllegalArgumentException e) {
      throw Rejection.invalid("cannot rotate the root CA: " + e.getMessage());
    }
  }

  /** Finishes the rotation without the nodes that are down. */
  public CompletionStage<CaView> finish() {
    authorizer.cluster(Permission.CLUSTER_CREDENTIALS);
    return authorizer
        .change()
        .submit(RotationAdmission::finish)
        .thenApply(result -> CaViews.of(result.committed().state()));
  }

  /** Makes this node accept expired certificates for a limited time, so that they are renewed. */
  public CaView.Recovery recover() {
    authorizer.node(Permission.NODE_WRITE).acceptExpiredCertificates(RECOVERY_DURATION);
    return new CaView.Recovery(RECOVERY_DURATION.toMinutes());
  }
}

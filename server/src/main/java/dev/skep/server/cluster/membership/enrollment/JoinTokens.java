package dev.skep.server.cluster.membership.enrollment;

import dev.skep.admission.node.ManagerAdmission;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.SealedValue;
import dev.skep.server.cluster.membership.Await;
import dev.skep.server.cluster.membership.LifecycleException;
import dev.skep.server.cluster.pki.EnvelopeCipher;
import dev.skep.server.cluster.pki.Pem;
import dev.skep.server.cluster.pki.SwarmJoinToken;
import dev.skep.server.cluster.store.AdmissionFunction;
import dev.skep.server.cluster.store.ClusterAccess;
import java.util.random.RandomGenerator;

/** Reads and rotates the cluster's join tokens. Reads block. */
public record JoinTokens(ClusterAccess access, EnvelopeCipher cipher) {
  /**
   * Returns an admission function that replaces the join token for a role. It does not block.
   *
   * @param random a cryptographically strong random number generator
   */
  public static AdmissionFunction rotation(
      ClusterAccess access, Node.Role role, RandomGenerator random) {
    SealedValue secret = access.encrypt(SwarmJoinToken.newSecret(random));
    return (state, request) -> ManagerAdmission.rotateJoinToken(state, request, role, secret);
  }

  /** Returns the join token for a role. */
  public String token(Node.Role role) {
    Cluster.Trust trust = cluster(Await.on(access.store().latest())).trust();
    SealedValue secret = role == Node.Role.MANAGER ? trust.managerSecret() : trust.workerSecret();
    return SwarmJoinToken.of(Pem.certificate(trust.caCertificate()), cipher.decryptString(secret))
        .text();
  }

  /** Returns the cluster, or throws a retryable error if it is still being initialized. */
  static Cluster cluster(ClusterState state) {
    return state
        .cluster()
        .orElseThrow(() ->
            new LifecycleException(
                LifecycleException.Reason.TIMEOUT,
                "the cluster is still being initialized; try again"));
  }
}

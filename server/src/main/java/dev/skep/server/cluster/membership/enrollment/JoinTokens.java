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
import dev.skep.server.cluster.store.ClusterAccess;
import java.util.random.RandomGenerator;

/** Reads and rotates the cluster's join tokens. All methods block. */
public record JoinTokens(ClusterAccess access, EnvelopeCipher cipher) {
  /**
   * Returns the join token for a role.
   *
   * @param rotate whether to generate a new token first
   * @param random a cryptographically strong random number generator
   */
  public String token(Node.Role role, boolean rotate, RandomGenerator random) {
    if (rotate) {
      SealedValue secret = cipher.encrypt(SwarmJoinToken.newSecret(random));
      Await.on(
          access.submit(
              "join-token",
              (state, request) -> ManagerAdmission.rotateJoinToken(state, request, role, secret)));
    }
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

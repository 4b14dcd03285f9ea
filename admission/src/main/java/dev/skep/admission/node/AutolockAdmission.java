package dev.skep.admission.node;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Ingress;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.SealedValue;

/** Admission rules for autolock, which is on while the cluster has an unlock key. */
public final class AutolockAdmission {
  private AutolockAdmission() {}

  /**
   * Turns autolock on, or replaces the unlock key if it is already on.
   *
   * @param key the encrypted unlock key
   * @throws dev.skep.admission.decision.RejectedException if the nodes store the proxy's keys
   */
  public static AdmittedRequest setKey(ClusterState state, Request request, SealedValue key) {
    if (state.ingress().persistConfig()) {
      throw Rejection.failedPrecondition(Ingress.AUTOLOCK_CONFLICT);
    }
    Cluster cluster = state.cluster().orElseThrow();
    TransactionBuilder tx = new TransactionBuilder(request, "autolock");
    tx.update(cluster, cluster.withUnlockKey(key));
    return (cluster.unlockKey() == null
            ? tx.event(cluster, EventReason.AUTOLOCK_ENABLED, "autolock turned on")
            : tx.event(cluster, EventReason.UNLOCK_KEY_ROTATED, "unlock key rotated"))
        .build();
  }

  /** Turns autolock off. Has no effect if it is already off. */
  public static AdmittedRequest disable(ClusterState state, Request request) {
    Cluster cluster = state.cluster().orElseThrow();
    TransactionBuilder tx = new TransactionBuilder(request, "autolock");
    if (cluster.unlockKey() != null) {
      tx.update(cluster, cluster.withUnlockKey(null));
      tx.event(cluster, EventReason.AUTOLOCK_DISABLED, "autolock turned off");
    }
    return tx.build();
  }
}

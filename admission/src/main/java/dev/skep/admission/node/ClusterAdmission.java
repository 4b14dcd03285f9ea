package dev.skep.admission.node;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.admission.network.EncryptionRules;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.EventReason;
import dev.skep.api.state.ClusterState;
import java.time.Duration;
import java.util.function.UnaryOperator;

/**
 * Admission rules for updating the cluster settings directly instead of through a manifest. The
 * messages follow Docker Swarm.
 */
public final class ClusterAdmission {
  private static final Duration MIN_CERTIFICATE_EXPIRY = Duration.ofHours(1);

  private ClusterAdmission() {}

  /** Updates the cluster's settings and labels. */
  public static AdmittedRequest update(
      ClusterState state, Request request, UnaryOperator<Cluster> edit) {
    Cluster cluster = state.cluster().orElseThrow();
    Cluster desired = edit.apply(cluster);
    check(desired.spec());
    EncryptionRules.checkSettings(state, desired.spec());
    TransactionBuilder tx = new TransactionBuilder(request, "swarm update");
    if (desired.equals(cluster)) {
      tx.reportUnchanged(cluster);
      return tx.build();
    }
    tx.update(cluster, desired);
    DashboardRules.check(state, tx);
    return tx.event(desired, EventReason.CLUSTER_UPDATED, "settings updated").build();
  }

  static void check(Cluster.Spec spec) {
    if (spec.certificateExpiry().compareTo(MIN_CERTIFICATE_EXPIRY) < 0) {
      throw Rejection.invalid("minimum certificate expiry time is: 1h0m0s");
    }
    if (!spec.heartbeatPeriod().isPositive()) {
      throw Rejection.invalid("heartbeat time period cannot be a negative duration");
    }
  }
}

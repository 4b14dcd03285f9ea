package dev.skep.admission.service;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.admission.network.IpCapacityCheck;
import dev.skep.api.model.Autoscale;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.ClusterState;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Admits the autoscaler's decisions, and keeps manual scaling within the autoscaling bounds. */
public final class AutoscaleAdmission {
  private AutoscaleAdmission() {}

  /**
   * Changes the number of replicas. It changes nothing if the service has changed or was removed
   * since the decision, so a user's concurrent change always takes precedence.
   *
   * @param observed the service on which the decision is based
   * @param load the measurements to report in the event
   * @throws dev.skep.admission.decision.RejectedException if a network has too few addresses
   */
  public static AdmittedRequest scale(
      ClusterState state, Request request, Service observed, long replicas, String load) {
    TransactionBuilder tx = new TransactionBuilder(request, Autoscale.OPERATION);
    @Nullable Service service =
        state
            .service(observed.id())
            .filter(live -> !live.isRemoving() && live.revision().equals(observed.revision()))
            .orElse(null);
    if (service == null) {
      return tx.build();
    }
    ServiceSpec spec = state.spec(service.id()).orElseThrow();
    ServiceSpec scaled = spec.withMode(new ServiceSpec.Mode.Replicated(replicas));
    checkBounds(scaled);
    ServiceWriter.revise(state, tx, service, scaled, List.of());
    IpCapacityCheck.check(state, tx);
    String message =
        "scaled from %s to %s replicas: %s"
            .formatted(spec.replicas().orElseThrow(), replicas, load);
    return tx.event(service, EventReason.SERVICE_AUTOSCALED, message).build();
  }

  /** Records a warning event with the reason why a service cannot be scaled. */
  public static AdmittedRequest blocked(
      ClusterState state, Request request, Service observed, String reason) {
    TransactionBuilder tx = new TransactionBuilder(request, Autoscale.OPERATION);
    state
        .service(observed.id())
        .ifPresent(live -> tx.event(live, EventReason.AUTOSCALE_BLOCKED, reason));
    return tx.build();
  }

  /** Rejects a number of replicas outside the bounds, except 0, which suspends autoscaling. */
  static void checkBounds(ServiceSpec spec) {
    @Nullable Autoscale autoscale = spec.autoscale();
    long replicas = spec.replicas().orElse(0);
    if (autoscale != null && replicas > 0 && autoscale.clamp(replicas) != replicas) {
      throw Rejection.invalid(
          ("cannot scale service %s to %s replicas, because it is autoscaled between %s and %s;"
                  + " change x-skep.autoscale in its file and apply it, or scale it to 0")
              .formatted(spec.name(), replicas, autoscale.min(), autoscale.max()));
    }
  }
}

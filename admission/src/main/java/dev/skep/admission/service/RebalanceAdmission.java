package dev.skep.admission.service;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.ObjectChange;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.RebalanceStatus;
import dev.skep.api.model.Service;
import dev.skep.api.state.Mutation;
import java.util.List;

/** Admits requests to rebalance services. */
public final class RebalanceAdmission {
  private RebalanceAdmission() {}

  /**
   * Starts a rebalance of each service. A service that is already being rebalanced is unchanged.
   *
   * @param services services that exist in the state on which the request is evaluated
   */
  public static AdmittedRequest start(Request request, List<Service> services) {
    TransactionBuilder tx = new TransactionBuilder(request, "rebalance");
    for (Service service : services) {
      if (service.rebalance() != null && service.rebalance().isInProgress()) {
        tx.reportUnchanged(service);
      } else {
        tx.requireUnchanged(service);
        tx.mutate(new Mutation.ReportRebalance(service.id(), RebalanceStatus.REQUESTED));
        tx.reportChange(service, ObjectChange.Action.UPDATED);
        tx.event(service, EventReason.REBALANCE_STARTED, "rebalance requested");
      }
    }
    return tx.build();
  }
}

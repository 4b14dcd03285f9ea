package dev.skep.admission.notification;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Notification;
import dev.skep.api.state.ClusterState;
import java.util.List;

/** Records the delivery status of notifications. */
public final class NotificationAdmission {
  private NotificationAdmission() {}

  /**
   * Records the delivery progress and the current error of each notification, and emits an event
   * when deliveries start to fail. Notifications that were deleted or changed in the meantime are
   * skipped.
   */
  public static AdmittedRequest recordDeliveries(
      ClusterState state, Request request, List<Notification> notifications) {
    TransactionBuilder tx = new TransactionBuilder(request, "notifications");
    for (Notification reported : notifications) {
      state
          .resource(reported.kind(), reported.id())
          .map(Notification.class::cast)
          .filter(stored -> stored.spec().equals(reported.spec()))
          .ifPresent(stored -> recordDeliveries(tx, stored, reported));
    }
    return tx.build();
  }

  private static void recordDeliveries(
      TransactionBuilder tx, Notification stored, Notification reported) {
    updateStatus(
        tx,
        stored,
        stored.withLastSentEvent(reported.lastSentEvent()).withProblem(reported.problem()));
  }

  static void updateStatus(TransactionBuilder tx, Notification stored, Notification updated) {
    if (!updated.equals(stored)) {
      tx.update(stored, updated);
      if (stored.problem().isEmpty() && !updated.problem().isEmpty()) {
        tx.event(stored, EventReason.NOTIFICATION_FAILED, updated.problem());
      }
    }
  }

  /**
   * Records why heartbeats fail, or clears the error if the problem is empty. Does nothing if the
   * notification was deleted or its spec has changed.
   */
  public static AdmittedRequest recordHeartbeat(
      ClusterState state, Request request, Notification attempted, String problem) {
    TransactionBuilder tx = new TransactionBuilder(request, "notifications");
    if (state.resource(attempted.kind(), attempted.id()).orElse(null) instanceof Notification stored
        && stored.spec().equals(attempted.spec())
        && !stored.heartbeatProblem().equals(problem)) {
      tx.update(stored, stored.withHeartbeatProblem(problem));
      if (stored.heartbeatProblem().isEmpty()) {
        tx.event(stored, EventReason.NOTIFICATION_FAILED, "heartbeat: " + problem);
      }
    }
    return tx.build();
  }
}

package dev.skep.admission.notification;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.model.AlertMessage;
import dev.skep.api.model.AlertState;
import dev.skep.api.model.Event;
import dev.skep.api.model.Notification;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.value.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Records the alerts of notifications, their delivery, and health events. */
public final class AlertAdmission {
  /** The actor and the operation of changes to notifications. */
  public static final String ACTOR = "notifications";

  private AlertAdmission() {}

  /**
   * Stores planned notifications. One that has changed since the plan is skipped, and must be
   * planned again.
   */
  public static AdmittedRequest recordAlerts(
      ClusterState state, Request request, List<Notification> planned) {
    TransactionBuilder tx = new TransactionBuilder(request, ACTOR);
    for (Notification next : planned) {
      state
          .resource(Kind.NOTIFICATION, next.id())
          .filter(stored -> stored.meta().equals(next.meta()))
          .ifPresent(stored -> tx.update(stored, next));
    }
    return tx.build();
  }

  /**
   * Records the result of a delivery attempt. Repeating it changes nothing.
   *
   * @param attempted the notification at the time of the attempt, with the resulting problem
   * @param delivered the message to remove from the outbox, or empty if the attempt failed
   */
  public static AdmittedRequest recordAttempt(
      ClusterState state,
      Request request,
      Notification attempted,
      Optional<AlertMessage> delivered) {
    TransactionBuilder tx = new TransactionBuilder(request, ACTOR);
    if (state.resource(Kind.NOTIFICATION, attempted.id()).orElse(null)
        instanceof Notification stored) {
      AlertState alerts = AlertState.of(stored);
      List<AlertMessage> remaining = new ArrayList<>(alerts.outbox());
      delivered.ifPresent(sent ->
          remaining.removeIf(it -> it.id().equals(sent.id()) && it.status() == sent.status()));
      String problem =
          stored.spec().equals(attempted.spec()) ? attempted.problem() : stored.problem();
      NotificationAdmission.updateStatus(
          tx, stored, alerts.withOutbox(remaining).applyTo(stored).withProblem(problem));
    }
    return tx.build();
  }

  /** Records events. */
  public static AdmittedRequest recordEvents(Request request, List<Event> events) {
    TransactionBuilder tx = new TransactionBuilder(request, ACTOR);
    events.forEach(event -> tx.mutate(new Mutation.EmitEvent(event)));
    return tx.build();
  }
}

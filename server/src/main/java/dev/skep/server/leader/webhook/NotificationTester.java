package dev.skep.server.leader.webhook;

import dev.skep.admission.notification.NotificationAdmission;
import dev.skep.api.model.AlertMessage;
import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Notification;
import dev.skep.api.util.Futures;
import dev.skep.api.wire.rest.NotificationTestView.Result;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.httpclient.HttpProxySettings;
import io.vertx.core.Vertx;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;

/** Sends test messages with the same client and templates as real ones. */
public record NotificationTester(Vertx vertx, HttpProxySettings httpProxy, InstantSource clock) {
  /**
   * Makes one attempt for the destination and one for the heartbeat, and waits for them. The result
   * for a destination of alerts is stored, because the next alert may be months away.
   */
  public List<Result> test(Notification notification, ClusterAccess cluster)
      throws InterruptedException {
    Notification.Spec spec = notification.spec();
    AlertMessage message = AlertMessage.test(notification.meta().name(), clock.instant());
    List<Result> results = new ArrayList<>();
    try (NotificationClient client = new NotificationClient(vertx, httpProxy, clock)) {
      if (spec.alerts()) {
        String problem = client.send(spec, message, cluster).problem();
        results.add(new Result(spec.email() == null ? "webhook" : "email", problem));
        List<Notification> tested = List.of(notification.withProblem(problem));
        Futures.await(
            cluster.submit(
                "notifications",
                (state, request) ->
                    NotificationAdmission.recordDeliveries(state, request, tested)));
      } else if (spec.hasDestination()) {
        Event event =
            Event.of(
                    "notifications",
                    notification,
                    EventReason.NOTIFICATION_TESTED,
                    message.summary())
                .withAt(message.at());
        results.add(new Result("webhook", client.send(spec, event, cluster).problem()));
      }
      if (spec.heartbeat() != null) {
        results.add(new Result("heartbeat", client.send(spec.heartbeat(), cluster).problem()));
      }
    }
    return results;
  }
}

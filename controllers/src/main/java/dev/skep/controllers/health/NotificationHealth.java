package dev.skep.controllers.health;

import dev.skep.api.model.Notification;
import dev.skep.api.model.WarningReason;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.StatusView.Warning;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Determines whether notifications can deliver their messages. */
public final class NotificationHealth {
  private NotificationHealth() {}

  /**
   * Returns why a notification's messages do not arrive, or an empty string. A missing secret is
   * reported before the first message needs it.
   */
  public static String deliveryProblem(ClusterState state, Notification notification) {
    boolean lacksSecret =
        notification.spec().withHeartbeat(null).secrets().stream()
            .anyMatch(name -> state.idByName(Kind.SECRET, name).isEmpty());
    return lacksSecret && notification.problem().isEmpty()
        ? "a secret that it uses does not exist"
        : notification.problem();
  }

  /** Returns a warning for each failure, and one if no working notification sends alerts. */
  public static Stream<Warning> warnings(ClusterState state) {
    List<Notification> all =
        state
            .resources(Kind.NOTIFICATION)
            .map(Notification.class::cast)
            .sorted(Comparator.comparing(it -> it.meta().name()))
            .toList();
    return Stream.concat(
        noDestination(state, all.stream().filter(it -> it.spec().alerts()).toList())
            .map(message -> Warning.of(WarningReason.NO_ALERT_DESTINATION, message))
            .stream(),
        all.stream()
            .flatMap(it ->
                Stream.concat(
                    failure(it, "messages", deliveryProblem(state, it)),
                    failure(it, "heartbeats", it.heartbeatProblem()))));
  }

  private static Optional<String> noDestination(ClusterState state, List<Notification> alerting) {
    if (alerting.isEmpty()) {
      return Optional.of(
          "no notification sends alerts; "
              + (state.featureLevel() < 2 ? "run 'skep cluster finalize', and " : "")
              + "apply a Notification with 'email', or with 'url' and 'alerts: true'");
    }
    return alerting.stream().anyMatch(it -> deliveryProblem(state, it).isEmpty())
        ? Optional.empty()
        : Optional.of(
            "alerts may not arrive, because every notification that sends them has an error");
  }

  private static Stream<Warning> failure(
      Notification notification, String subject, String problem) {
    return problem.isEmpty()
        ? Stream.empty()
        : Stream.of(
            Warning.of(
                WarningReason.NOTIFICATION_FAILED,
                "notification %1$s cannot deliver %2$s: %3$s; after you fix it, run 'skep notification test %1$s'"
                    .formatted(notification.meta().name(), subject, problem)));
  }
}

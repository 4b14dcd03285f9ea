package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.chaos.Event.Message;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * An alert as the {@link Receiver} has seen it.
 *
 * @param end the arrival of its recovery message, or {@link Instant#MAX} if it is open
 */
record Alert(Message firing, Instant end) {
  /** Ignores a repeated message, which a leader's failure during a delivery can cause. */
  static List<Alert> in(History history) {
    Map<String, Alert> alerts = new LinkedHashMap<>();
    for (Message message : history.all(Message.class)) {
      if (message.type() == Message.Type.FIRING) {
        alerts.putIfAbsent(message.id(), new Alert(message, Instant.MAX));
      } else if (message.type() == Message.Type.RESOLVED) {
        alerts.computeIfPresent(
            message.id(),
            (_, it) -> it.isResolved() ? it : new Alert(it.firing(), message.start()));
      }
    }
    return List.copyOf(alerts.values());
  }

  Instant start() {
    return firing.start();
  }

  boolean isResolved() {
    return end.isBefore(Instant.MAX);
  }
}

package dev.skep.controllers.alert;

import dev.skep.api.model.AlertMessage;
import dev.skep.api.model.AlertState;
import dev.skep.api.model.AlertState.Cause;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;

/** The undelivered messages of one notification during planning. Not thread-safe. */
final class AlertOutbox {
  /**
   * Maximum number of messages, which is about as many as a person reads after an outage of the
   * receiver.
   */
  static final int MAX_MESSAGES = 20;

  private final List<AlertMessage> messages;
  private int dropped;

  AlertOutbox(AlertState stored) {
    this.messages = new ArrayList<>(stored.outbox());
    this.dropped = stored.dropped();
  }

  /**
   * Returns whether another message fits, if necessary after dropping the oldest alert that is
   * already resolved. Otherwise, the planner creates the message in a later evaluation.
   */
  boolean makeRoom() {
    // The first message may have arrived, so its recovery must follow.
    for (int i = 1; i < messages.size() && messages.size() >= MAX_MESSAGES; i++) {
      String id = messages.get(i).id();
      if (messages.stream().skip(i + 1).anyMatch(it -> it.id().equals(id))) {
        messages.removeIf(it -> it.id().equals(id));
        dropped++;
      }
    }
    return messages.size() < MAX_MESSAGES;
  }

  void add(AlertMessage message) {
    messages.add(message);
  }

  /** Adds a notice with the number of dropped alerts, once the backlog has been delivered. */
  void reportDropped(IntFunction<AlertMessage> notice) {
    if (dropped > 0 && messages.isEmpty()) {
      messages.add(notice.apply(dropped));
      dropped = 0;
    }
  }

  AlertState toState(List<Cause> causes) {
    return new AlertState(causes, messages, dropped);
  }
}

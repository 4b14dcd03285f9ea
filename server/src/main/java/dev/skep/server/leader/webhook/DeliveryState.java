package dev.skep.server.leader.webhook;

import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Notification;
import dev.skep.api.util.Backoff;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The leader's delivery state for one notification.
 *
 * @param notification the notification with its current delivery status, which is written to the
 *     store later
 * @param failures the number of consecutive failures
 * @param nextAttemptAt the earliest time at which the next message may be sent
 * @param pendingEvent the event awaiting a retry; kept here because it may be evicted from the
 *     event history
 */
record DeliveryState(
    Notification notification, int failures, Instant nextAttemptAt, Optional<Event> pendingEvent) {
  /**
   * Number of consecutive delivery failures after which the problem is reported. This corresponds
   * to about 30 seconds of retries.
   */
  static final int FAILURE_THRESHOLD = 6;

  /**
   * Number of events after which the delivery cursor is written to the store. It is far below the
   * history size, so that a new leader can resume from the cursor.
   */
  static final int CHECKPOINT_EVENTS = 100;

  private static final Backoff BACKOFF = new Backoff(Duration.ofSeconds(1), Duration.ofMinutes(5));

  static DeliveryState of(Notification stored) {
    return new DeliveryState(stored, 0, Instant.EPOCH, Optional.empty());
  }

  /**
   * Merges the stored notification into this state, to pick up edits by a user and delivery
   * progress made by another leader. A changed spec resets the backoff.
   */
  DeliveryState mergeWith(Notification stored) {
    Notification merged =
        stored.withLastSentEvent(Math.max(stored.lastSentEvent(), notification.lastSentEvent()));
    return stored.spec().equals(notification.spec())
        ? new DeliveryState(
            merged.withProblem(notification.problem()), failures, nextAttemptAt, pendingEvent)
        : new DeliveryState(merged, 0, Instant.EPOCH, pendingEvent.filter(stored.spec()::accepts));
  }

  /**
   * Returns the next event to deliver, if any. Events that were evicted from the history before
   * delivery are reported as a single event.
   *
   * @param history the retained events, oldest first
   */
  Optional<Event> next(List<Event> history) {
    long sent = notification.lastSentEvent();
    Optional<Event> retry = pendingEvent.filter(event -> event.number() > sent);
    if (retry.isPresent()) {
      return retry;
    }
    if (!history.isEmpty() && history.getFirst().number() > sent + 1) {
      return Optional.of(eventsLost(history.getFirst()));
    }
    return history.stream()
        .filter(event -> event.number() > sent && notification.spec().accepts(event))
        .findFirst();
  }

  private Event eventsLost(Event oldest) {
    long last = oldest.number() - 1;
    return Event.of(
            "notifications",
            notification,
            EventReason.EVENTS_LOST,
            "up to %s events were dropped from the history before they could be sent"
                .formatted(last - notification.lastSentEvent()))
        .committed(last, oldest.revision(), oldest.at());
  }

  /**
   * Applies the result of a delivery attempt. An event that the receiver repeatedly rejects is
   * skipped so that later events can be delivered. The result is ignored if another leader has
   * already advanced past the event.
   */
  DeliveryState afterAttempt(Event event, DeliveryResult result, Instant now) {
    if (event.number() <= notification.lastSentEvent()) {
      return this;
    }
    Notification advanced = notification.withLastSentEvent(event.number());
    return switch (result) {
      case DeliveryResult.Delivered(String problem) -> of(advanced.withProblem(problem));
      case DeliveryResult.Failed(String problem) -> afterFailure(event, problem, now);
      case DeliveryResult.Rejected(String problem) ->
          failures + 1 < FAILURE_THRESHOLD
              ? afterFailure(event, problem, now)
              : of(advanced.withProblem(problem + "; skipped event " + event.number()));
    };
  }

  /**
   * Advances the delivery cursor to the end of the event history. Used when no more events match
   * the notification.
   */
  DeliveryState skipToEnd(List<Event> history) {
    return history.isEmpty()
        ? this
        : new DeliveryState(
            notification.withLastSentEvent(history.getLast().number()),
            failures,
            nextAttemptAt,
            Optional.empty());
  }

  /** Records a failure and schedules a retry with exponential backoff: 1 s, 2 s, 4 s and so on. */
  private DeliveryState afterFailure(Event event, String problem, Instant now) {
    int failureCount = failures + 1;

    return new DeliveryState(
        failureCount < FAILURE_THRESHOLD ? notification : notification.withProblem(problem),
        failureCount,
        now.plus(BACKOFF.delayAfter(failureCount)),
        Optional.of(event).filter(notification.spec()::accepts));
  }

  /**
   * Returns whether this state should be written to the store.
   *
   * @param intervalElapsed whether the write interval has elapsed since the last write
   */
  boolean needsWrite(Notification stored, boolean intervalElapsed) {
    long ahead = notification.lastSentEvent() - stored.lastSentEvent();
    return !notification.problem().equals(stored.problem())
        || ahead >= CHECKPOINT_EVENTS
        || intervalElapsed && ahead > 0;
  }
}

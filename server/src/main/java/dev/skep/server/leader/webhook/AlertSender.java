package dev.skep.server.leader.webhook;

import dev.skep.admission.notification.AlertAdmission;
import dev.skep.api.model.AlertMessage;
import dev.skep.api.model.AlertState;
import dev.skep.api.model.Notification;
import dev.skep.api.util.Backoff;
import dev.skep.server.leader.runtime.NextStep;
import dev.skep.server.leader.runtime.TermContext;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Delivers the outbox of one notification during one term. Unlike an event, a rejected alert is
 * never skipped, because a receiver with an expired token rejects everything. Other alerts overtake
 * it instead.
 */
final class AlertSender {
  /** The maximum is short, so that a receiver gets the open alerts soon after it returns. */
  private static final Backoff BACKOFF = new Backoff(Duration.ofSeconds(1), Duration.ofMinutes(1));

  private final NotificationClient client;
  private final TermContext context;
  private final InstantSource clock;

  /**
   * The IDs of the alerts that the receiver has rejected, starting with the least recent attempt.
   */
  private final List<String> rejected = new ArrayList<>();

  private Notification.@Nullable Spec spec;
  private int failures;
  private Instant nextAttemptAt = Instant.MIN;

  AlertSender(NotificationClient client, TermContext context, InstantSource clock) {
    this.client = client;
    this.context = context;
    this.clock = clock;
  }

  NextStep step(Notification stored) throws InterruptedException {
    if (!stored.spec().equals(spec)) {
      spec = stored.spec();
      failures = 0;
      nextAttemptAt = Instant.MIN;
    }
    List<AlertMessage> outbox = AlertState.of(stored).outbox();
    rejected.retainAll(outbox.stream().map(AlertMessage::id).toList());
    if (outbox.isEmpty()) {
      return NextStep.ON_CHANGE;
    } else if (clock.instant().isBefore(nextAttemptAt)) {
      return NextStep.after(Duration.between(clock.instant(), nextAttemptAt));
    }
    // A deposed leader must not send a message that its successor also sends.
    context.confirmedState();
    attempt(
        stored, Collections.min(outbox, Comparator.comparingInt(it -> rejected.indexOf(it.id()))));
    return NextStep.NOW;
  }

  private void attempt(Notification stored, AlertMessage message) throws InterruptedException {
    DeliveryResult result = client.send(stored.spec(), message, context.cluster());
    Optional<AlertMessage> delivered =
        Optional.of(message).filter(_ -> result instanceof DeliveryResult.Delivered);
    rejected.remove(message.id());
    if (result instanceof DeliveryResult.Rejected) {
      rejected.add(message.id());
    }
    failures = delivered.isPresent() ? 0 : failures + 1;
    nextAttemptAt =
        failures == 0 ? Instant.MIN : clock.instant().plus(BACKOFF.delayAfter(failures));
    Notification attempted = stored.withProblem(result.problem());
    if (delivered.isPresent()
        || (failures >= DeliveryState.FAILURE_THRESHOLD && !attempted.equals(stored))) {
      context.commitWithRetry(
          AlertAdmission.ACTOR,
          (latest, request) -> AlertAdmission.recordAttempt(latest, request, attempted, delivered));
    }
  }
}

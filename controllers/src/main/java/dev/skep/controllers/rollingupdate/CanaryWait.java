package dev.skep.controllers.rollingupdate;

import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.RolloutReview;
import dev.skep.api.model.RolloutSpec;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.slots.Canaries;
import dev.skep.controllers.slots.ServiceSlots;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The wait reason of a canary. It is derived from the canary's tasks, so a task that has to be
 * replaced starts the duration again.
 *
 * @param until when the wait ends without another change, if it does
 */
record CanaryWait(Reason reason, Optional<Instant> until) {
  /** Evaluates the canary of a service whose spec has one. */
  static CanaryWait of(ServiceSlots view, Instant now) {
    CanaryWait over = new CanaryWait(ReasonCode.ERROR_RATE_PENDING.of(), Optional.empty());
    RolloutReview review = view.service().reviewOrEmpty();
    if (review.promoted() || review.result(ReasonCode.ERROR_RATE_IMPROVED).isPresent()) {
      return over;
    }
    RolloutSpec.Canary canary = view.spec().canary().orElseThrow();
    List<Instant> starts =
        Canaries.currentSlots(view).stream()
            .flatMap(slot -> slot.newestDesired().stream())
            .filter(
                placed -> !placed.needsReplacement() && placed.task().state() == TaskState.RUNNING)
            .filter(placed -> !placed.task().status().awaitsReadiness())
            .flatMap(placed -> Stream.ofNullable(placed.task().status().runningSince()))
            .toList();
    if (starts.size() < canary.replicas()) {
      return new CanaryWait(
          ReasonCode.CANARY_STARTING.of(starts.size(), canary.replicas()), Optional.empty());
    }
    String service = view.spec().name();
    @Nullable Duration duration = canary.duration();
    if (duration == null) {
      return new CanaryWait(
          ReasonCode.CANARY_AWAITS_PROMOTION.of(service, canary.trafficPercent()),
          Optional.empty());
    }
    Instant end = Collections.max(starts).plus(duration);
    return now.isBefore(end)
        ? new CanaryWait(
            ReasonCode.CANARY_SERVING.of(
                service, canary.trafficPercent(), end.truncatedTo(ChronoUnit.SECONDS)),
            Optional.of(end))
        : over;
  }

  /** Returns whether only the check of the error rate remains. */
  boolean isOver() {
    return reason.is(ReasonCode.ERROR_RATE_PENDING);
  }

  /** Returns whether all tasks run, and the canary waits for its time or for a user. */
  boolean isServing() {
    return !isOver() && !reason.is(ReasonCode.CANARY_STARTING);
  }
}

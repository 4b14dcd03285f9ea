package dev.skep.controllers.alert;

import dev.skep.api.model.AlertState.Timer;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The rules that turn a changing health state into one report and one recovery. */
final class AlertTimers {
  /** How long something is degraded in total before a report, and healthy before a recovery. */
  static final Duration DELAY = Duration.ofMinutes(1);

  /** Maximum delay of a recovery. A problem that returns later than this counts as a new one. */
  static final Duration MAX_HOLD = Duration.ofMinutes(5);

  static final Timer NEW = new Timer(Duration.ZERO, null, null, Duration.ZERO);

  /** The result of one evaluation. */
  enum Observation {
    DEGRADED,
    /** The object is progressing, or its problem cannot be checked. */
    UNDECIDED,
    HEALTHY
  }

  private AlertTimers() {}

  /**
   * Returns a timer after an evaluation. An undecided one resets nothing, so elections postpone
   * neither a report nor a recovery.
   *
   * @param open whether the problem was reported, and its recovery was not
   */
  static Timer observe(Timer timer, Observation observation, boolean open, Instant now) {
    if (observation != Observation.DEGRADED) {
      boolean improved = observation == Observation.HEALTHY || timer.healthySince() != null;
      return new Timer(
          degradedTime(timer, now),
          null,
          improved ? start(timer.healthySince(), now) : null,
          timer.hold());
    }
    // After a relapse, a recovery must last twice as long as the reported one that did not hold.
    Duration needed =
        Collections.min(List.of(elapsed(timer.healthySince(), now).multipliedBy(2), MAX_HOLD));
    return new Timer(
        isHealthyFor(timer, DELAY, now) ? Duration.ZERO : timer.degradedFor(),
        open ? null : start(timer.degradedSince(), now),
        null,
        open || timer.hold().isZero()
            ? timer.hold()
            : Collections.max(List.of(timer.hold(), needed)));
  }

  /** Returns a new timer for a problem that has lasted for some time, of which a minute counts. */
  static Timer degradedFor(Duration time) {
    return new Timer(Collections.min(List.of(time, DELAY)), null, null, Duration.ZERO);
  }

  /** Returns a timer after its problem has been reported. */
  static Timer reported(Timer timer) {
    return new Timer(Duration.ZERO, null, null, timer.hold().isZero() ? DELAY : timer.hold());
  }

  static boolean isDue(Timer timer, Duration delay, Instant now) {
    return timer.degradedSince() != null && degradedTime(timer, now).compareTo(delay) >= 0;
  }

  static boolean hasRecovered(Timer timer, Instant now) {
    return isHealthyFor(timer, timer.hold(), now);
  }

  /** Returns whether a timer without an open report is no longer needed. */
  static boolean hasExpired(Timer timer, Instant now) {
    // A relapse that was too short for a report must not delay the next recovery.
    boolean reported = !timer.hold().isZero() && timer.degradedFor().isZero();
    return isHealthyFor(timer, reported ? MAX_HOLD : DELAY, now);
  }

  static boolean isHealthyFor(Timer timer, Duration period, Instant now) {
    return timer.healthySince() != null
        && elapsed(timer.healthySince(), now).compareTo(period) >= 0;
  }

  private static Duration degradedTime(Timer timer, Instant now) {
    return timer.degradedFor().plus(elapsed(timer.degradedSince(), now));
  }

  private static Duration elapsed(@Nullable Instant since, Instant now) {
    return Duration.between(start(since, now), now);
  }

  /** A period that starts in the future, because the time was set back, starts again. */
  private static Instant start(@Nullable Instant since, Instant now) {
    return since == null || since.isAfter(now) ? now : since;
  }
}

package dev.skep.controllers.nodeavailability;

import dev.skep.api.util.Backoff;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The hold-down period for a flapping node. During this period, the node keeps its running tasks
 * but receives no new ones, because they would probably have to be replaced again soon.
 *
 * @param outages the number of times the node went down within {@link #WINDOW}
 * @param holdDown how long the node must stay connected before it receives new tasks
 */
record FlapDamping(int outages, Duration holdDown) {
  /** Time window in which outages of a node are counted. */
  static final Duration WINDOW = Duration.ofMinutes(10);

  /**
   * Number of outages tolerated before a node is considered to be flapping. This allows for a
   * reboot and a brief network interruption, for example.
   */
  static final int TOLERATED_OUTAGES = 2;

  /**
   * Hold-down period for each outage beyond the tolerated number. The maximum ensures that a
   * recovered node does not stay idle for long.
   */
  private static final Backoff HOLD_DOWN =
      new Backoff(Duration.ofSeconds(10), Duration.ofMinutes(1));

  /**
   * Computes the hold-down period of a node that has just reconnected, or returns empty if it can
   * receive tasks immediately.
   */
  static Optional<FlapDamping> of(List<Instant> outageTimes, Instant now) {
    Instant since = now.minus(WINDOW);
    int outages = (int) outageTimes.stream().filter(time -> time.isAfter(since)).count();
    if (outages <= TOLERATED_OUTAGES) {
      return Optional.empty();
    }
    return Optional.of(new FlapDamping(outages, HOLD_DOWN.delayAfter(outages - TOLERATED_OUTAGES)));
  }

  /** Returns the message for the node's status. */
  String message() {
    return ("node is flapping; no new tasks until it has been connected for %s s (down %s times in %s"
            + " min)")
        .formatted(holdDown.toSeconds(), outages, WINDOW.toMinutes());
  }
}

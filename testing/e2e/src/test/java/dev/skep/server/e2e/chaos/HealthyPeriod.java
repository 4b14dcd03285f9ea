package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.chaos.Event.Status;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** A period in which every status sample was healthy, and the samples were close together. */
record HealthyPeriod(Instant start, Instant end) {
  /** The time within which the status must reflect whether requests succeed. */
  static final Duration DETECTION_TIME = Duration.ofSeconds(30);

  /**
   * The longest gap between two samples. A task that restarts is reported for at least its monitor
   * period of 5 seconds, so a shorter gap cannot hide it.
   */
  static final Duration MAX_GAP = Duration.ofSeconds(5);

  static List<HealthyPeriod> in(History history) {
    List<HealthyPeriod> periods = new ArrayList<>();
    boolean open = false;
    for (Status status : history.all(Status.class)) {
      if (!status.healthy()) {
        open = false;
      } else if (open && !status.end().isAfter(periods.getLast().end().plus(MAX_GAP))) {
        periods.add(new HealthyPeriod(periods.removeLast().start(), status.start()));
      } else {
        // The manager took the sample at an unknown time during the request.
        periods.add(new HealthyPeriod(/* start= */ status.end(), /* end= */ status.start()));
        open = true;
      }
    }
    return periods;
  }
}

package dev.skep.agent.logs;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/** Finds the failures of a service that explain the others. */
public final class FirstFailures {
  /** A longer time without a failure ends a series. It far exceeds the restart backoff. */
  private static final Duration MAX_GAP = Duration.ofHours(1);

  private FirstFailures() {}

  /**
   * Splits failures into series, and keeps the first failure with each error in each series.
   *
   * @return the series and their failures, both oldest first
   */
  public static <T> List<List<T>> bySeries(
      List<T> failures, Function<T, Instant> time, Function<T, String> error) {
    List<List<T>> series = new ArrayList<>();
    Set<String> seen = new HashSet<>();
    Instant seriesEnd = Instant.MIN;
    for (T failure : failures.stream().sorted(Comparator.comparing(time)).toList()) {
      if (time.apply(failure).isAfter(seriesEnd)) {
        series.add(new ArrayList<>());
        seen.clear();
      }
      if (seen.add(error.apply(failure))) {
        series.getLast().add(failure);
      }
      seriesEnd = time.apply(failure).plus(MAX_GAP);
    }
    return series;
  }
}

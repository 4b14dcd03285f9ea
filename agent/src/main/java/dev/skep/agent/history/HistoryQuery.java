package dev.skep.agent.history;

import java.time.Duration;
import java.time.Instant;

/**
 * Selects samples, and the steps over which they are averaged.
 *
 * @param service the name of a service, or empty for the whole node
 * @param route the name of the route whose traffic replaces that of the service, or empty
 * @param until the end of the period
 * @param range the length of the period, from one minute to {@link #RETENTION}
 */
public record HistoryQuery(String service, String route, Instant until, Duration range) {
  /** How long samples are kept. */
  public static final Duration RETENTION = Duration.ofDays(7);

  /**
   * Steps are whole minutes, and 1/360 of the range or more, which is about one pixel of a graph.
   */
  private static final int TARGET_STEPS = 360;

  /** Returns the length of a step, in seconds. */
  public int stepSeconds() {
    return 60 * (int) Math.ceilDiv(range.toMinutes(), TARGET_STEPS);
  }

  /**
   * Returns the start of the first step. Steps are aligned, so that a repeated query has the same
   * ones.
   */
  public Instant from() {
    long start = until.minus(range).getEpochSecond();
    return Instant.ofEpochSecond(start - Math.floorMod(start, stepSeconds()));
  }

  /** Returns the number of steps. The last one contains {@link #until}. */
  public int steps() {
    return (int) (Duration.between(from(), until).toSeconds() / stepSeconds()) + 1;
  }
}

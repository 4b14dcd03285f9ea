package dev.skep.api.model;

import dev.skep.api.Withers;
import java.time.Duration;

/**
 * The request for a standby copy of a service's pinned volumes ({@code x-skep.standby}).
 *
 * @param every the interval between the starts of two rounds
 * @param maxPause the longest time for which a round may freeze the writers
 * @param failover whether skep promotes the copy without a command
 * @param maxAge the longest period of writes that an automatic failover may give up
 */
@Withers
public record StandbySpec(Duration every, Duration maxPause, Failover failover, Duration maxAge)
    implements StandbySpecBuilder.With {
  /** Default value of {@code every}. */
  public static final Duration DEFAULT_INTERVAL = Duration.ofMinutes(1);

  /** Default value of {@code max_pause}. */
  public static final Duration DEFAULT_MAX_PAUSE = Duration.ofSeconds(2);

  /** The shortest interval. Each round flushes a file system and writes to the Raft log. */
  public static final Duration MIN_INTERVAL = Duration.ofSeconds(5);

  /** The longest interval. An older copy is a backup rather than a standby. */
  public static final Duration MAX_INTERVAL = Duration.ofDays(1);

  /** The lowest {@code max_pause}. Freezing and thawing alone can take about this long. */
  public static final Duration MIN_MAX_PAUSE = Duration.ofMillis(10);

  /** The highest {@code max_pause}. Health checks and clients give up during a longer pause. */
  public static final Duration MAX_MAX_PAUSE = Duration.ofMinutes(1);

  /** The highest {@code max_age}. */
  public static final Duration MAX_MAX_AGE = Duration.ofDays(30);

  /** The default of {@code max_age} is this many intervals, and at least {@link #MIN_MAX_AGE}. */
  private static final int DEFAULT_MAX_AGE_INTERVALS = 5;

  private static final Duration MIN_MAX_AGE = Duration.ofMinutes(1);

  /** The party that decides to promote the copy. */
  public enum Failover {
    /** A user, with {@code skep volume failover}. */
    MANUAL,
    /** skep, once the task on the lost node has been fenced. */
    AUTOMATIC
  }

  /** Returns the default settings for an interval. */
  public static StandbySpec every(Duration interval) {
    Duration age = interval.multipliedBy(DEFAULT_MAX_AGE_INTERVALS);
    return new StandbySpec(
        interval,
        DEFAULT_MAX_PAUSE,
        Failover.MANUAL,
        age.compareTo(MIN_MAX_AGE) < 0 ? MIN_MAX_AGE : age);
  }
}

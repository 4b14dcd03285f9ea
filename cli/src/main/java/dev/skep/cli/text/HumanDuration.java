package dev.skep.cli.text;

import java.time.Duration;
import java.time.Instant;
import java.util.Locale;

/** Formats durations in the human-readable style of the Docker CLI. */
public final class HumanDuration {
  private static final int ROUND_HALF_HOUR = 30;
  private static final int MAX_HOURS_SHOWN = 48;
  private static final int DAY = 24;
  private static final int WEEK = 7 * DAY;
  private static final int MONTH = 30 * DAY;
  private static final int YEAR = 365 * DAY;

  private HumanDuration() {}

  /**
   * Formats the time since an instant, for example {@code about a minute ago}. A time in the future
   * is treated as now.
   */
  public static String since(Instant then, Instant now) {
    Duration elapsed = Duration.between(then, now);
    return format(elapsed.isNegative() ? Duration.ZERO : elapsed).toLowerCase(Locale.ROOT) + " ago";
  }

  /** Formats a duration, for example {@code About a minute}. */
  public static String format(Duration duration) {
    long seconds = duration.toSeconds();
    long minutes = duration.toMinutes();
    long hours = duration.plusMinutes(ROUND_HALF_HOUR).toHours();
    if (seconds < 1) {
      return "Less than a second";
    } else if (seconds == 1) {
      return "1 second";
    } else if (minutes < 1) {
      return seconds + " seconds";
    } else if (minutes == 1) {
      return "About a minute";
    } else if (duration.toHours() < 1) {
      return minutes + " minutes";
    } else if (hours == 1) {
      return "About an hour";
    } else if (hours < MAX_HOURS_SHOWN) {
      return hours + " hours";
    } else if (hours < 2 * WEEK) {
      return hours / DAY + " days";
    } else if (hours < 2 * MONTH) {
      return hours / WEEK + " weeks";
    } else if (hours < 2 * YEAR) {
      return hours / MONTH + " months";
    }
    return duration.toHours() / YEAR + " years";
  }
}

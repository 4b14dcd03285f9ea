package dev.skep.cli.text;

import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Locale;
import java.util.regex.Pattern;

/** Formats durations in the human-readable style of the Docker CLI. */
public final class HumanDuration {
  private static final int ROUND_HALF_HOUR = 30;
  private static final int MAX_HOURS_SHOWN = 48;
  private static final int DAY = 24;
  private static final int WEEK = 7 * DAY;
  private static final int MONTH = 30 * DAY;
  private static final int YEAR = 365 * DAY;

  /** Matches a time that is not the value of an option, such as {@code --since}. */
  private static final Pattern TIMESTAMP =
      Pattern.compile("(?<=\\s(?:from|since|of|at) )\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\dZ");

  private HumanDuration() {}

  /**
   * Adds its age to each past time in a message. The daemon cannot, because it stores its messages
   * and an age keeps changing.
   */
  public static String withAges(String message, Instant now) {
    return TIMESTAMP.matcher(message).replaceAll(match -> withAge(match.group(), now));
  }

  private static String withAge(String timestamp, Instant now) {
    try {
      Instant time = Instant.parse(timestamp);
      return time.isAfter(now) ? timestamp : timestamp + " (" + since(time, now) + ")";
    } catch (DateTimeParseException _) {
      // A message can quote a container's output.
      return timestamp;
    }
  }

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

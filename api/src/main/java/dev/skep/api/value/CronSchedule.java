package dev.skep.api.value;

import com.cronutils.model.CronType;
import com.cronutils.model.definition.CronDefinitionBuilder;
import com.cronutils.model.time.ExecutionTime;
import com.cronutils.parser.CronParser;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.time.zone.ZoneOffsetTransition;
import java.time.zone.ZoneRules;
import java.util.Arrays;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A cron expression with five numeric fields, in a time zone.
 *
 * <p>An expression with fixed hours fires once for each matching local time. A time that a daylight
 * saving change repeats fires at its first occurrence, and a time that it skips fires at the moment
 * of the change. An expression whose hour field starts with {@code *} fires whenever the local
 * clock matches, so it keeps its interval.
 */
public final class CronSchedule {
  private static final int MAX_LENGTH = 256;
  private static final int FIELDS = 5;

  /** Maximum number of offset changes before a due time. February 29 can be eight years away. */
  private static final int MAX_OFFSET_CHANGES = 100;

  private static final Pattern ITEM = Pattern.compile("(\\*|\\d{1,2}(-\\d{1,2})?)(/\\d{1,2})?");
  private static final CronParser PARSER =
      new CronParser(CronDefinitionBuilder.instanceDefinitionFor(CronType.UNIX));

  private final ExecutionTime times;
  private final ZoneRules zone;
  private final boolean fixedHours;

  private CronSchedule(ExecutionTime times, ZoneRules zone, boolean fixedHours) {
    this.times = times;
    this.zone = zone;
    this.fixedHours = fixedHours;
  }

  /**
   * Parses a schedule.
   *
   * @throws IllegalArgumentException if the expression is invalid or never fires, or if the time
   *     zone is unknown. The message can be shown to users.
   */
  public static CronSchedule parse(String expression, String timezone) {
    ZoneRules zone = zone(timezone).getRules();
    if (expression.length() > MAX_LENGTH) {
      throw new IllegalArgumentException(
          "a schedule can have at most " + MAX_LENGTH + " characters");
    }
    String[] fields = expression.strip().split("\\s+", -1);
    String invalid = "invalid schedule '" + Strings.oneLine(expression) + "': ";
    if (fields.length != FIELDS || !Arrays.stream(fields).allMatch(CronSchedule::isNumeric)) {
      throw new IllegalArgumentException(
          invalid
              + "use five numeric fields (minute, hour, day of month, month, day of week), such as"
              + " '15 4 * * *'");
    }
    ExecutionTime times;
    try {
      times = ExecutionTime.forCron(PARSER.parse(String.join(" ", fields)));
    } catch (IllegalArgumentException e) {
      String cause = String.valueOf(e.getMessage());
      throw new IllegalArgumentException(
          invalid + cause.replace("Failed to parse cron expression. ", ""), e);
    }
    if (times.nextExecution(Instant.EPOCH.atZone(ZoneOffset.UTC)).isEmpty()) {
      throw new IllegalArgumentException(
          invalid + "it never fires; check the day of the month and the month");
    }
    return new CronSchedule(times, zone, !fields[1].startsWith("*"));
  }

  private static boolean isNumeric(String field) {
    return Arrays.stream(field.split(",", -1)).allMatch(item -> ITEM.matcher(item).matches());
  }

  /**
   * Returns the time zone with the given name.
   *
   * @throws IllegalArgumentException if it is unknown. The message can be shown to users.
   */
  public static ZoneId zone(String name) {
    try {
      return ZoneId.of(name);
    } catch (DateTimeException e) {
      throw new IllegalArgumentException(
          "unknown time zone '%s'; use an IANA name, such as Europe/Berlin or UTC"
              .formatted(Strings.oneLine(name)),
          e);
    }
  }

  /** Returns the first due time after the given time, or {@link Instant#MAX} if there is none. */
  public Instant next(Instant after) {
    Instant from = after.truncatedTo(ChronoUnit.SECONDS);
    return fixedHours ? nextFixed(from) : nextPeriodic(from);
  }

  /**
   * Returns the last due time that is later than {@code after} and not later than {@code until}.
   */
  public Optional<Instant> latest(Instant after, Instant until) {
    Instant latest = next(after);
    if (latest.isAfter(until)) {
      return Optional.empty();
    }
    // Bisect, because a long outage can cover any number of due times.
    Instant upper = until;
    while (!next(latest).isAfter(until)) {
      Instant middle = latest.plus(Duration.between(latest, upper).dividedBy(2));
      Instant candidate = next(middle);
      if (candidate.isAfter(until)) {
        upper = middle;
      } else {
        latest = candidate;
      }
    }
    return Optional.of(latest);
  }

  private Instant nextFixed(Instant after) {
    @Nullable LocalDateTime local =
        nextLocal(LocalDateTime.ofInstant(after, zone.getOffset(after)));
    for (; local != null; local = nextLocal(local)) {
      @Nullable ZoneOffsetTransition change = zone.getTransition(local);
      // In an overlap, getOffset returns the offset of the first occurrence.
      Instant due =
          change != null && change.isGap()
              ? change.getInstant()
              : local.toInstant(zone.getOffset(local));
      if (due.isAfter(after)) {
        return due;
      }
    }
    return Instant.MAX;
  }

  /** Searches each period with a constant offset in turn. */
  private Instant nextPeriodic(Instant after) {
    Instant from = after;
    Instant periodStart = after;
    for (int i = 0; i < MAX_OFFSET_CHANGES; i++) {
      ZoneOffset offset = zone.getOffset(periodStart);
      @Nullable LocalDateTime local = nextLocal(LocalDateTime.ofInstant(from, offset));
      if (local == null) {
        break;
      }
      @Nullable ZoneOffsetTransition change = zone.nextTransition(periodStart);
      if (change == null || local.toInstant(offset).isBefore(change.getInstant())) {
        return local.toInstant(offset);
      }
      periodStart = change.getInstant();
      from = periodStart.minusSeconds(1);
    }
    return Instant.MAX;
  }

  /** Evaluates the expression in UTC, because the library skips or repeats times in other zones. */
  private @Nullable LocalDateTime nextLocal(LocalDateTime after) {
    return times
        .nextExecution(after.truncatedTo(ChronoUnit.MINUTES).atZone(ZoneOffset.UTC))
        .map(ZonedDateTime::toLocalDateTime)
        .orElse(null);
  }
}

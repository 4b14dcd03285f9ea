package dev.skep.cli.command.logs;

import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.DurationConverter;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import picocli.CommandLine.TypeConversionException;

/**
 * Parses times in the formats that {@code docker logs} accepts: a relative duration, a Unix
 * timestamp or a date.
 */
public final class LogTimeParser {
  private static final List<Function<String, Instant>> DATE_PARSERS =
      List.of(
          text -> OffsetDateTime.parse(text).toInstant(),
          text -> LocalDateTime.parse(text).atZone(ZoneId.systemDefault()).toInstant(),
          text -> LocalDate.parse(text).atStartOfDay(ZoneId.systemDefault()).toInstant());

  private LogTimeParser() {}

  /**
   * Parses the value of a time option.
   *
   * @param option the option name, for the error message
   * @return the time, or empty if the value is empty
   */
  public static Optional<Instant> parse(String option, String text, Instant now) {
    if (text.isEmpty()) {
      return Optional.empty();
    }
    // As in the Docker CLI, "0" is a Unix timestamp and not a duration.
    if (text.matches("0|\\d{9,11}")) {
      return Optional.of(Instant.ofEpochSecond(Long.parseLong(text)));
    }
    try {
      return Optional.of(now.minus(DurationConverter.convertWithDays(text)));
    } catch (TypeConversionException e) {
      // The value is not a duration, so try the date formats.
    }
    for (Function<String, Instant> parser : DATE_PARSERS) {
      try {
        return Optional.of(parser.apply(text));
      } catch (DateTimeException e) {
        // Try the next format.
      }
    }
    throw CliException.usage(
        "invalid "
            + option
            + " value '"
            + text
            + "': use a duration or a date, such as 10m, 2026-01-31 or 2026-01-31T12:00:00Z");
  }
}

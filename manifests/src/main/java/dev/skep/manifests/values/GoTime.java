package dev.skep.manifests.values;

import java.time.DateTimeException;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.temporal.ChronoField;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Handles unquoted YAML timestamps, which the Docker CLI does not treat as strings. When the CLI
 * converts one to a string, it expands it: {@code 2024-05-01} becomes {@code 2024-05-01 00:00:00
 * +0000 UTC}.
 */
public final class GoTime {
  private static final Pattern SYNTAX =
      Pattern.compile(
          "([0-9]{4})-([0-9]{1,2})-([0-9]{1,2})"
              + "(?:([Tt ])([0-9]{1,2}):([0-9]{1,2}):([0-9]{1,2})(?:[.,]([0-9]{1,9})[0-9]*)?"
              + "(Z|[-+][0-9]{2}:[0-9]{2})?)?");
  private static final int MIN_LENGTH = "2024-1-1".length();
  private static final int NANO_DIGITS = 9;

  private static final DateTimeFormatter GO_FORMAT =
      seconds("uuuu-MM-dd HH:mm:ss")
          .appendPattern(" xx ")
          .appendOffset("+HHMM", "UTC")
          .toFormatter(Locale.ROOT);
  private static final DateTimeFormatter YAML_FORMAT =
      seconds("uuuu-MM-dd'T'HH:mm:ss").appendPattern("XXX").toFormatter(Locale.ROOT);

  private GoTime() {}

  private static DateTimeFormatterBuilder seconds(String pattern) {
    return new DateTimeFormatterBuilder()
        .appendPattern(pattern)
        .appendFraction(ChronoField.NANO_OF_SECOND, 0, NANO_DIGITS, true);
  }

  /** Returns whether an unquoted scalar is a date or a timestamp. */
  public static boolean isTime(String text) {
    return parse(text).isPresent();
  }

  /**
   * Formats a timestamp as the Docker CLI does when it converts one to a string. Any other input is
   * returned unchanged.
   */
  public static String toGoString(String text) {
    return parse(text).map(GO_FORMAT::format).orElse(text);
  }

  /**
   * Formats a timestamp as the Docker CLI writes it in YAML. Any other input is returned unchanged.
   */
  public static String toYaml(String text) {
    return parse(text).map(YAML_FORMAT::format).orElse(text);
  }

  private static Optional<OffsetDateTime> parse(String text) {
    if (text.length() < MIN_LENGTH || text.charAt(4) != '-') {
      return Optional.empty();
    }
    Matcher parts = SYNTAX.matcher(text);
    if (!parts.matches() || !hasValidZone(parts)) {
      return Optional.empty();
    }
    try {
      LocalDateTime local =
          LocalDateTime.of(
              number(parts.group(1)),
              number(parts.group(2)),
              number(parts.group(3)),
              number(parts.group(5)),
              number(parts.group(6)),
              number(parts.group(7)),
              nanos(parts.group(8)));
      String zone = parts.group(9);
      return Optional.of(local.atOffset(zone == null ? ZoneOffset.UTC : ZoneOffset.of(zone)));
    } catch (DateTimeException e) {
      return Optional.empty();
    }
  }

  /**
   * Returns whether a timestamp's time zone is valid. A zone is required if a 'T' precedes the
   * time, and is not allowed otherwise.
   */
  private static boolean hasValidZone(Matcher parts) {
    boolean zone = parts.group(9) != null;
    boolean hasTimeDesignator = parts.group(4) != null && !parts.group(4).equals(" ");
    return zone == hasTimeDesignator;
  }

  private static int number(@Nullable String digits) {
    return digits == null ? 0 : Integer.parseInt(digits);
  }

  private static int nanos(@Nullable String fraction) {
    return fraction == null
        ? 0
        : Integer.parseInt((fraction + "0".repeat(NANO_DIGITS)).substring(0, NANO_DIGITS));
  }
}

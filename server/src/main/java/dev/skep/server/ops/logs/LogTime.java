package dev.skep.server.ops.logs;

import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.OptionalLong;

/**
 * Parses and formats the timestamps that the engine puts before each log line: RFC 3339 with nine
 * fractional digits. Because every line has one, the common UTC format is handled directly for
 * speed.
 */
public final class LogTime {
  private static final long NANOS_PER_SECOND = 1_000_000_000;
  private static final String UTC_TEMPLATE = "dddd-dd-ddTdd:dd:dd.dddddddddZ";

  /** The length of a UTC timestamp. */
  static final int LENGTH = UTC_TEMPLATE.length();

  private static final int MIN_LENGTH = "2026-01-01T00:00:00Z".length();

  private LogTime() {}

  /** Converts nanoseconds since the epoch to an instant. */
  public static Instant toInstant(long nanos) {
    return Instant.EPOCH.plusNanos(nanos);
  }

  /** Formats a timestamp in the engine's format. */
  public static String format(long nanos) {
    LocalDateTime time =
        LocalDateTime.ofEpochSecond(
            Math.floorDiv(nanos, NANOS_PER_SECOND),
            (int) Math.floorMod(nanos, NANOS_PER_SECOND),
            ZoneOffset.UTC);
    byte[] text = UTC_TEMPLATE.getBytes(StandardCharsets.ISO_8859_1);
    putNumber(text, 0, 4, time.getYear());
    putNumber(text, 5, 2, time.getMonthValue());
    putNumber(text, 8, 2, time.getDayOfMonth());
    putNumber(text, 11, 2, time.getHour());
    putNumber(text, 14, 2, time.getMinute());
    putNumber(text, 17, 2, time.getSecond());
    putNumber(text, 20, 9, time.getNano());
    return new String(text, StandardCharsets.ISO_8859_1);
  }

  private static void putNumber(byte[] text, int from, int digits, int number) {
    for (int i = from + digits - 1, rest = number; i >= from; i--, rest /= 10) {
      text[i] = (byte) ('0' + rest % 10);
    }
  }

  /**
   * Parses a timestamp.
   *
   * @return nanoseconds since the epoch, or empty if the bytes are not a valid timestamp
   */
  static OptionalLong parse(byte[] data, int from, int to) {
    if (to - from == LENGTH && matchesUtcTemplate(data, from)) {
      return parseUtc(data, from);
    }
    if (to - from < MIN_LENGTH) {
      // An exception for each of many short lines would keep the event loop busy.
      return OptionalLong.empty();
    }
    try {
      Instant time =
          OffsetDateTime.parse(new String(data, from, to - from, StandardCharsets.US_ASCII))
              .toInstant();
      return OptionalLong.of(time.getEpochSecond() * NANOS_PER_SECOND + time.getNano());
    } catch (DateTimeException e) {
      return OptionalLong.empty();
    }
  }

  private static boolean matchesUtcTemplate(byte[] data, int from) {
    for (int i = 0; i < LENGTH; i++) {
      byte actual = data[from + i];
      char expected = UTC_TEMPLATE.charAt(i);
      if (expected == 'd' ? actual < '0' || actual > '9' : actual != expected) {
        return false;
      }
    }
    return true;
  }

  private static OptionalLong parseUtc(byte[] data, int from) {
    try {
      long day =
          LocalDate.of(
                  (int) number(data, from, 4),
                  (int) number(data, from + 5, 2),
                  (int) number(data, from + 8, 2))
              .toEpochDay();
      long seconds =
          ((day * 24 + number(data, from + 11, 2)) * 60 + number(data, from + 14, 2)) * 60
              + number(data, from + 17, 2);
      return OptionalLong.of(seconds * NANOS_PER_SECOND + number(data, from + 20, 9));
    } catch (DateTimeException e) {
      return OptionalLong.empty();
    }
  }

  private static long number(byte[] data, int from, int digits) {
    long number = 0;
    for (int i = from; i < from + digits; i++) {
      number = number * 10 + data[i] - '0';
    }
    return number;
  }
}

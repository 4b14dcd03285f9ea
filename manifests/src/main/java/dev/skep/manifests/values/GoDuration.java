package dev.skep.manifests.values;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.time.Duration;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses and formats durations in Go syntax, such as {@code 1h30m}, {@code 1.5s} or {@code 100ms}.
 */
public final class GoDuration {
  private static final Pattern PART =
      Pattern.compile("([0-9]+(?:\\.[0-9]*)?|\\.[0-9]+)(ns|us|µs|μs|ms|s|m|h)");
  private static final Map<String, Long> NANOS =
      Map.of(
          "ns", 1L,
          "us", 1_000L,
          "µs", 1_000L,
          "μs", 1_000L,
          "ms", 1_000_000L,
          "s", 1_000_000_000L,
          "m", 60_000_000_000L,
          "h", 3_600_000_000_000L);

  /**
   * Maximum input length, which limits the cost of the arithmetic. Any duration that fits in 64
   * bits of nanoseconds can be written in fewer characters.
   */
  private static final int MAX_LENGTH = 200;

  private static final BigInteger MAX = BigInteger.valueOf(Long.MAX_VALUE);

  private GoDuration() {}

  /**
   * Parses a duration, which may be negative.
   *
   * @throws InvalidValueException if the string is not a valid duration or exceeds about 292 years
   */
  public static Duration parse(String text) throws InvalidValueException {
    String unsigned = text.startsWith("-") || text.startsWith("+") ? text.substring(1) : text;
    if (unsigned.equals("0")) {
      return Duration.ZERO;
    }
    if (unsigned.isEmpty() || unsigned.length() > MAX_LENGTH) {
      throw invalid(text);
    }
    Matcher part = PART.matcher(unsigned);
    BigInteger nanos = BigInteger.ZERO;
    int end = 0;
    while (end < unsigned.length()) {
      if (!part.find() || part.start() != end) {
        throw invalid(text);
      }
      long unit = NANOS.getOrDefault(part.group(2), 0L);
      nanos =
          nanos.add(
              new BigDecimal(part.group(1))
                  .multiply(BigDecimal.valueOf(unit))
                  .setScale(0, RoundingMode.DOWN)
                  .toBigInteger());
      end = part.end();
    }
    if (nanos.compareTo(MAX) > 0) {
      throw invalid(text);
    }
    return Duration.ofNanos(text.startsWith("-") ? -nanos.longValue() : nanos.longValue());
  }

  /** Formats a duration as the Docker CLI does, for example {@code 1m30s} or {@code 1.5ms}. */
  public static String format(Duration duration) {
    if (duration.isNegative()) {
      return "-" + format(duration.negated());
    }
    int nanos = duration.toNanosPart();
    if (duration.toSeconds() > 0 || nanos == 0) {
      return (duration.toHours() == 0 ? "" : duration.toHours() + "h")
          + (duration.toMinutes() == 0 ? "" : duration.toMinutesPart() + "m")
          + decimal(duration.toSecondsPart() * 1_000_000_000L + nanos, 9)
          + "s";
    }
    if (nanos >= 1_000_000) {
      return decimal(nanos, 6) + "ms";
    }
    return nanos >= 1_000 ? decimal(nanos, 3) + "µs" : nanos + "ns";
  }

  private static String decimal(long digits, int decimalPlaces) {
    return BigDecimal.valueOf(digits, decimalPlaces).stripTrailingZeros().toPlainString();
  }

  private static InvalidValueException invalid(String text) {
    return new InvalidValueException(
        "invalid duration '" + text + "': use a value such as 30s, 1m30s, 1.5h or 100ms");
  }
}

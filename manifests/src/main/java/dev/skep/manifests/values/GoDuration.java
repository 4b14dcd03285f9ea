package dev.skep.manifests.values;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.time.Duration;
import java.util.List;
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

  private static final BigDecimal SECOND = BigDecimal.valueOf(1_000_000_000);
  private static final BigDecimal SIXTY = BigDecimal.valueOf(60);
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
    BigDecimal nanos = new BigDecimal(BigInteger.valueOf(duration.toNanos()).abs());
    String sign = duration.isNegative() ? "-" : "";
    if (nanos.signum() == 0) {
      return "0s";
    }
    if (nanos.compareTo(SECOND) < 0) {
      for (String unit : List.of("ms", "µs")) {
        BigDecimal size = BigDecimal.valueOf(NANOS.getOrDefault(unit, 1L));
        if (nanos.compareTo(size) >= 0) {
          return sign + plain(nanos.divide(size)) + unit;
        }
      }
      return sign + plain(nanos) + "ns";
    }
    BigDecimal seconds = nanos.divide(SECOND);
    BigDecimal minutes = seconds.divideToIntegralValue(SIXTY);
    BigDecimal hours = minutes.divideToIntegralValue(SIXTY);
    return sign
        + (hours.signum() == 0 ? "" : plain(hours) + "h")
        + (minutes.signum() == 0 ? "" : plain(minutes.remainder(SIXTY)) + "m")
        + plain(seconds.remainder(SIXTY))
        + "s";
  }

  private static String plain(BigDecimal value) {
    return value.signum() == 0 ? "0" : value.stripTrailingZeros().toPlainString();
  }

  private static InvalidValueException invalid(String text) {
    return new InvalidValueException(
        "invalid duration '" + text + "': use a value such as 30s, 1m30s, 1.5h or 100ms");
  }
}

package dev.skep.manifests.values;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses CPU counts, such as {@code 0.5}, {@code 2} or {@code 1/4}. */
public final class Cpus {
  private static final Pattern SYNTAX =
      Pattern.compile(
          "([-+]?(?:[0-9]+\\.?[0-9]*|\\.[0-9]+)(?:[eE][-+]?[0-9]{1,3})?)(?:/([0-9]+))?");
  private static final Pattern HEXADECIMAL = Pattern.compile("[-+]?0[xX][0-9a-fA-F]{1,15}");
  private static final BigDecimal NANO = BigDecimal.valueOf(1_000_000_000);
  private static final BigDecimal MAX = BigDecimal.valueOf(Long.MAX_VALUE);
  private static final int MAX_LENGTH = 60;

  private Cpus() {}

  /**
   * Parses a CPU count.
   *
   * @return the count in nano-CPUs (billionths of a CPU)
   * @throws InvalidValueException if the string is not a valid count or is more precise than one
   *     nano-CPU
   */
  public static long parseNanos(String input) throws InvalidValueException {
    String text = toDecimal(input);
    Matcher matcher = SYNTAX.matcher(text);
    if (text.length() > MAX_LENGTH || !matcher.matches()) {
      throw invalid(text);
    }
    try {
      BigDecimal nanos = new BigDecimal(matcher.group(1)).multiply(NANO);
      if (matcher.group(2) != null) {
        nanos = nanos.divide(new BigDecimal(matcher.group(2)), 0, RoundingMode.UNNECESSARY);
      }
      if (nanos.abs().compareTo(MAX) > 0) {
        throw invalid(text);
      }
      return nanos.setScale(0, RoundingMode.UNNECESSARY).longValue();
    } catch (ArithmeticException e) {
      throw new InvalidValueException(
          "CPU count '" + text + "' is too precise: use at most 9 decimal places");
    }
  }

  /** Converts Go number literals, such as {@code 1_0} or {@code 0x10}, to plain decimal. */
  private static String toDecimal(String text) {
    String digits = text.replaceAll("(?<=[0-9])_(?=[0-9])", "");
    return HEXADECIMAL.matcher(digits).matches()
        ? new BigInteger(digits.replaceFirst("0[xX]", ""), 16).toString()
        : digits;
  }

  private static InvalidValueException invalid(String text) {
    return new InvalidValueException(
        "invalid CPU count '" + text + "': use a number such as \"0.5\"");
  }
}

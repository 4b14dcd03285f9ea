package dev.skep.manifests.values;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses memory sizes with binary units, such as {@code 512m}, {@code 1.5G}, {@code 2gib} or {@code
 * 1024}.
 */
public final class ByteSize {
  private static final Pattern SYNTAX =
      Pattern.compile(
          "(\\+?(?:[0-9][0-9_]*\\.?[0-9]*|\\.[0-9]+)(?:[eE][-+]?[0-9]+)?) ?([a-zA-Z]*)");
  private static final Pattern UNIT = Pattern.compile("[kmgtp](?:i?b)?|b?");
  private static final String UNITS = "kmgtp";
  private static final int MAX_LENGTH = 100;

  private ByteSize() {}

  /**
   * Parses a size and returns it in bytes. Fractions of a byte are truncated.
   *
   * @throws InvalidValueException if the string is not a valid size or the size is too large
   */
  public static long parse(String text) throws InvalidValueException {
    Matcher matcher = SYNTAX.matcher(text);
    if (text.length() > MAX_LENGTH || !matcher.matches()) {
      throw invalid(text);
    }
    String unit = matcher.group(2).toLowerCase(Locale.ROOT);
    if (!UNIT.matcher(unit).matches()) {
      throw invalid(text);
    }
    int power = unit.isEmpty() ? 0 : UNITS.indexOf(unit.charAt(0)) + 1;
    double bytes = Double.parseDouble(matcher.group(1).replace("_", "")) * Math.pow(1024, power);
    if (bytes >= Long.MAX_VALUE) {
      throw invalid(text);
    }
    return (long) bytes;
  }

  private static InvalidValueException invalid(String text) {
    return new InvalidValueException(
        "invalid size '" + text + "': use a value such as 512m, 1.5g or 1073741824");
  }
}

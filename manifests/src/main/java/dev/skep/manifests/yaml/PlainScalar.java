package dev.skep.manifests.yaml;

import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Scalar.Type;
import dev.skep.manifests.values.GoTime;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/** Resolves the type and value of an unquoted YAML scalar. */
final class PlainScalar {
  private static final Set<String> NULL_VALUES = Set.of("", "~", "null", "Null", "NULL");
  private static final Set<String> TRUE_VALUES = Set.of("true", "True", "TRUE");
  private static final Set<String> FALSE_VALUES = Set.of("false", "False", "FALSE");
  private static final Pattern INTEGER =
      Pattern.compile("[-+]?(?:0[bB][01]+|0[xX][0-9a-fA-F]+|0[oO]?[0-7]+|0|[1-9][0-9]*)");
  private static final Pattern FLOAT =
      Pattern.compile("[-+]?(?:\\.[0-9]+|[0-9]+(?:\\.[0-9]*)?)(?:[eE][-+]?[0-9]+)?");
  private static final Pattern SPECIAL_FLOAT =
      Pattern.compile("[-+]?\\.(?:inf|Inf|INF)|\\.(?:nan|NaN|NAN)");

  /**
   * Maximum length of a number, which limits the cost of converting it. No meaningful number is
   * longer.
   */
  private static final int MAX_NUMBER_LENGTH = 400;

  /**
   * The exponent thresholds at which Go switches to scientific notation when formatting a float.
   */
  private static final int LAST_SMALL_EXPONENT = -4;

  private static final int FIRST_LARGE_EXPONENT = 6;

  private static final BigInteger MAX_UNSIGNED = BigInteger.TWO.pow(Long.SIZE);
  private static final BigInteger MIN_SIGNED = BigInteger.TWO.pow(Long.SIZE - 1).negate();

  private PlainScalar() {}

  static Scalar resolve(Position position, String text) {
    if (!mayBeNonString(text)) {
      return Scalar.text(position, text);
    }
    if (NULL_VALUES.contains(text)) {
      return Scalar.ofNull(position);
    }
    if (TRUE_VALUES.contains(text) || FALSE_VALUES.contains(text)) {
      return new Scalar(position, Type.BOOLEAN, String.valueOf(TRUE_VALUES.contains(text)), text);
    }
    if (SPECIAL_FLOAT.matcher(text).matches()) {
      return new Scalar(position, Type.FLOAT, text);
    }
    if (GoTime.isTime(text)) {
      return new Scalar(position, Type.TIME, text);
    }
    String digits = text.replace("_", "");
    if (digits.length() <= MAX_NUMBER_LENGTH && startsLikeNumber(text)) {
      if (INTEGER.matcher(digits).matches()) {
        return integer(position, digits, text);
      }
      if (FLOAT.matcher(digits).matches()) {
        return floating(position, digits, text);
      }
    }
    return Scalar.text(position, text);
  }

  /** Returns whether a number is neither infinite nor NaN. */
  static boolean isFinite(Scalar number) {
    return !SPECIAL_FLOAT.matcher(number.text()).matches();
  }

  /**
   * Returns whether a scalar could be something other than a string, judging by its first
   * character. This quick check skips the regular expressions for most scalars.
   */
  private static boolean mayBeNonString(String text) {
    return text.isEmpty()
        || switch (text.charAt(0)) {
          case '~', 'n', 'N', 't', 'T', 'f', 'F' -> true;
          default -> startsLikeNumber(text);
        };
  }

  private static boolean startsLikeNumber(String text) {
    char first = text.charAt(0);
    return first == '-' || first == '+' || first == '.' || (first >= '0' && first <= '9');
  }

  private static Scalar integer(Position position, String digits, String source) {
    boolean negative = digits.startsWith("-");
    String magnitude = negative || digits.startsWith("+") ? digits.substring(1) : digits;
    BigInteger value = unsigned(magnitude);
    if (negative) {
      value = value.negate();
    }
    return value.compareTo(MIN_SIGNED) < 0 || value.compareTo(MAX_UNSIGNED) >= 0
        ? floating(position, value.toString(), source)
        : new Scalar(position, Type.INTEGER, value.toString(), source);
  }

  private static BigInteger unsigned(String magnitude) {
    int radix =
        switch (magnitude.length() > 1 ? magnitude.charAt(1) : '0') {
          case 'x', 'X' -> 16;
          case 'b', 'B' -> 2;
          case 'o', 'O' -> 8;
          default -> 0;
        };
    return radix == 0
        ? new BigInteger(magnitude, magnitude.startsWith("0") ? 8 : 10)
        : new BigInteger(magnitude.substring(2), radix);
  }

  private static Scalar floating(Position position, String digits, String source) {
    double value = Double.parseDouble(digits);
    // The Docker CLI also treats a number that overflows a double as a string.
    return Double.isInfinite(value)
        ? Scalar.text(position, source)
        : new Scalar(position, Type.FLOAT, format(value), source);
  }

  /**
   * Formats a finite float as Go does, because the Docker CLI converts numbers to strings that way.
   */
  static String format(double value) {
    BigDecimal exact = BigDecimal.valueOf(value).stripTrailingZeros();
    String digits = exact.unscaledValue().abs().toString();
    int exponent = digits.length() - exact.scale() - 1;
    String sign = exact.signum() < 0 ? "-" : "";
    if (exact.signum() == 0) {
      return "0";
    }
    if (exponent < LAST_SMALL_EXPONENT || exponent >= FIRST_LARGE_EXPONENT) {
      String fraction = digits.length() > 1 ? "." + digits.substring(1) : "";
      return sign
          + digits.charAt(0)
          + fraction
          + (exponent < 0 ? "e-" : "e+")
          + String.format(Locale.ROOT, "%02d", Math.abs(exponent));
    }
    return exact.toPlainString();
  }
}

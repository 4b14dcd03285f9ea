package dev.skep.testbed.measurement;

import java.util.Locale;

/**
 * A single benchmark result.
 *
 * @param name what was measured and the baseline that it is relative to; it must be stable across
 *     runs and contain no tabs
 * @param cost a ratio, or an amount that does not depend on the machine's speed; lower is better
 */
public record Measurement(String name, double cost) {
  /**
   * Parses a line written by {@link #toLine}.
   *
   * @throws IllegalArgumentException if the line is malformed
   */
  public static Measurement parse(String text) {
    String[] fields = text.split("\t");
    if (fields.length != 2) {
      throw new IllegalArgumentException(
          "invalid measurement, expected a name and a number separated by a tab: " + text);
    }
    return new Measurement(fields[0], Double.parseDouble(fields[1]));
  }

  /** Formats the measurement as its name, a tab and the cost to four significant digits. */
  public String toLine() {
    return String.format(Locale.ROOT, "%s\t%.4g", name, cost);
  }
}

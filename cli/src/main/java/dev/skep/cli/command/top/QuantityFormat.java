package dev.skep.cli.command.top;

import java.util.Locale;

/** Formats quantities compactly. */
final class QuantityFormat {
  private static final String UNITS = "BKMGTP";
  private static final int KIBI = 1024;
  private static final int TEN = 10;

  private QuantityFormat() {}

  /** Formats a byte count in at most five characters, for example {@code 1.2G}. */
  static String bytes(long count) {
    double value = count;
    int unit = 0;
    while (Math.round(value) >= KIBI && unit < UNITS.length() - 1) {
      value /= KIBI;
      unit++;
    }
    boolean omitDecimals = unit == 0 || value >= TEN;
    return String.format(Locale.ROOT, omitDecimals ? "%.0f" : "%.1f", value) + UNITS.charAt(unit);
  }

  /** Formats a number of CPU cores, for example {@code 0.25}. */
  static String cores(double count) {
    return String.format(Locale.ROOT, "%.2f", count);
  }
}

package dev.skep.testbed.figures;

import java.util.Locale;

/**
 * One result of a benchmark.
 *
 * @param name what was measured and against what; the same in every run, without tabs
 * @param cost a ratio, or an amount that does not depend on the machine's speed; less is better
 */
public record Figure(String name, double cost) {
  /**
   * Reads what {@link #line} wrote.
   *
   * @throws IllegalArgumentException if the line is no figure
   */
  public static Figure parse(String line) {
    String[] fields = line.split("\t");
    if (fields.length != 2) {
      throw new IllegalArgumentException("not a name, a tab and a number: " + line);
    }
    return new Figure(fields[0], Double.parseDouble(fields[1]));
  }

  /** The name, a tab, and the cost with four digits. */
  public String line() {
    return String.format(Locale.ROOT, "%s\t%.4g", name, cost);
  }
}

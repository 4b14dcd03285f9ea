package dev.skep.agent.usage;

import java.util.Arrays;

/** Parses kernel statistics files in which each line has a name followed by numbers. */
final class KernelStatFile {
  /**
   * Index of the bytes-sent column in {@code /proc/PID/net/dev}. The bytes-received column has
   * index 0.
   */
  private static final int SENT_COLUMN = 8;

  /**
   * Threshold above which a memory limit means "unlimited". Cgroup v1 reports an unset limit as the
   * largest page-aligned value.
   */
  private static final long NO_LIMIT = 1L << 62;

  private KernelStatFile() {}

  /**
   * Returns the numbers on the line that starts with the given name, or an empty array if there is
   * no such line.
   */
  static long[] numbers(String text, String name) {
    return text.lines()
        .filter(line -> line.startsWith(name))
        .findFirst()
        .map(line -> numbers(line.substring(name.length())))
        .orElse(new long[0]);
  }

  private static long[] numbers(String line) {
    return Arrays.stream(line.split("\\D+"))
        .filter(token -> !token.isEmpty())
        .mapToLong(Long::parseLong)
        .toArray();
  }

  /**
   * Returns the first number on the line that starts with the given name, or 0 if there is none.
   */
  static long number(String text, String name) {
    long[] numbers = numbers(text, name);
    return numbers.length == 0 ? 0 : numbers[0];
  }

  /** Returns the total bytes received and sent on all interfaces except loopback. */
  static long[] traffic(String netDev) {
    return netDev
        .lines()
        .map(line -> line.split(":", 2))
        .filter(parts -> parts.length == 2 && !parts[0].strip().equals("lo"))
        .map(parts -> numbers(parts[1]))
        .reduce(new long[2], (sum, row) -> new long[] {sum[0] + row[0], sum[1] + row[SENT_COLUMN]});
  }

  /** Returns whether the content of a limit file is an actual limit rather than "unlimited". */
  static boolean isLimit(String text) {
    return !text.equals("max") && Long.parseLong(text) < NO_LIMIT;
  }
}

package dev.skep.api.value;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.List;

/** Formats amounts of memory and CPU for messages. */
public final class Quantities {
  private static final List<String> UNITS = List.of("B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB");
  private static final MathContext PRECISION = new MathContext(4);

  private Quantities() {}

  /** Returns a size with up to four significant digits, for example {@code 1.5GiB}. */
  public static String bytes(long count) {
    int unit = count <= 0 ? 0 : (Long.SIZE - 1 - Long.numberOfLeadingZeros(count)) / 10;
    BigDecimal amount =
        BigDecimal.valueOf(count).divide(BigDecimal.valueOf(1L << (10 * unit)), PRECISION);
    return amount.stripTrailingZeros().toPlainString() + UNITS.get(unit);
  }

  /** Returns billionths of a CPU as a number of CPUs, for example {@code 0.25}. */
  public static String cpus(long nanoCpus) {
    return BigDecimal.valueOf(nanoCpus, 9).stripTrailingZeros().toPlainString();
  }
}

package dev.skep.agent.transfer;

import java.io.IOException;
import java.util.zip.CRC32;

/**
 * Computes the CRC-32 of a whole file from its {@link DataPages}. A CRC is the remainder of a
 * polynomial division, so a run of zeros only multiplies it by a power of x.
 */
final class SparseCrc {
  /** The divisor. In this bit order, the highest bit is the constant term. */
  private static final int POLYNOMIAL = 0xedb88320;

  private static final int X_TO_THE_8 = Integer.MIN_VALUE >>> Byte.SIZE;

  private SparseCrc() {}

  /** Returns the same value as {@link CRC32} for the pages and the zeros up to a size in bytes. */
  static long of(DataPages.Cursor pages, long size) throws IOException {
    int prefix = 0;
    CRC32 run = new CRC32();
    long runStart = 0;
    long runEnd = 0;
    while (pages.advance()) {
      if (pages.offset() > runEnd) {
        prefix = append(prefix, run, runEnd - runStart, pages.offset() - runEnd);
        run.reset();
        runStart = pages.offset();
      }
      run.update(pages.content());
      runEnd = pages.offset() + pages.length();
    }
    return Integer.toUnsignedLong(append(prefix, run, runEnd - runStart, size - runEnd));
  }

  /** Returns the CRC of a prefix that is followed by a run of data, and then by zeros. */
  private static int append(int prefix, CRC32 run, long runBytes, long zeroBytes) {
    int joined = shift(prefix, runBytes) ^ (int) run.getValue();
    return ~shift(~joined, zeroBytes);
  }

  /** Multiplies a remainder by x to the power of the number of bits in the given bytes. */
  private static int shift(int remainder, long bytes) {
    int result = remainder;
    int power = X_TO_THE_8;
    for (long rest = bytes; rest > 0; rest >>= 1) {
      if ((rest & 1) != 0) {
        result = multiply(result, power);
      }
      power = multiply(power, power);
    }
    return result;
  }

  private static int multiply(int first, int second) {
    int product = 0;
    int term = second;
    for (int rest = first; rest != 0; rest <<= 1) {
      if (rest < 0) {
        product ^= term;
      }
      term = (term >>> 1) ^ ((term & 1) == 0 ? 0 : POLYNOMIAL);
    }
    return product;
  }
}

package dev.skep.testbed.measurement;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.Arrays;

/**
 * A fixed workload that measures the machine's current speed. It combines arithmetic with random
 * memory accesses that fit in the core's own cache, because the load of other virtual machines on a
 * shared cache changed the result by a factor of seven. It avoids library code, because the JIT
 * state of such code would depend on what ran earlier. If you change the workload, record all
 * baseline measurements again.
 */
final class CalibrationWorkload {
  private static final int CELLS = 1 << 12;
  private static final int STEPS = 1 << 21;
  private static final int RUNS = 21;

  private CalibrationWorkload() {}

  /**
   * Returns the median CPU time of the calibration workload, in nanoseconds. The measurement takes
   * a few hundred milliseconds.
   */
  static long medianNanos() {
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    int[] cells = new int[CELLS];
    long[] samples = new long[RUNS];
    for (int run = 0; run < RUNS; run++) {
      long begin = threads.getCurrentThreadCpuTime();
      walk(cells);
      samples[run] = threads.getCurrentThreadCpuTime() - begin;
    }
    Arrays.sort(samples);
    return samples[RUNS / 2];
  }

  /** Performs a chain of dependent random memory accesses, using Marsaglia's xorshift generator. */
  private static void walk(int[] cells) {
    int state = 1;
    for (int step = 0; step < STEPS; step++) {
      state ^= state << 13;
      state ^= state >>> 17;
      state ^= state << 5;
      state += ++cells[state & (CELLS - 1)];
    }
  }
}

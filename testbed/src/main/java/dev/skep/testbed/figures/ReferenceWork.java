package dev.skep.testbed.figures;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.Arrays;

/**
 * Work that never changes, and so tells how fast this machine is now: arithmetic, and steps through
 * more memory than a core's own caches hold. It calls no library, whose compiled code would depend
 * on what ran before. Whoever changes it must record all figures anew.
 */
final class ReferenceWork {
  private static final int CELLS = 1 << 20;
  private static final int STEPS = 1 << 19;
  private static final int RUNS = 21;

  private ReferenceWork() {}

  /** The median processor time of one run; all of them take some tenths of a second. */
  static long nanos() {
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    int[] cells = new int[CELLS];
    long[] nanos = new long[RUNS];
    for (int run = 0; run < RUNS; run++) {
      long begin = threads.getCurrentThreadCpuTime();
      walk(cells);
      nanos[run] = threads.getCurrentThreadCpuTime() - begin;
    }
    Arrays.sort(nanos);
    return nanos[RUNS / 2];
  }

  /** Marsaglia's xorshift, with each step depending on the cell that the last one led to. */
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

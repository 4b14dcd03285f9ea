package dev.skep.bench;

import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Arrays;

/** Times an operation repeatedly and reports the median. */
final class MedianTimer {
  private MedianTimer() {}

  /**
   * Runs the operation for the warm-up rounds and then for the timed rounds.
   *
   * @return the median duration of one run
   */
  static Duration median(int warmUps, int runs, Runnable work) {
    for (int i = 0; i < warmUps; i++) {
      work.run();
    }
    long[] nanos = new long[runs];
    for (int i = 0; i < runs; i++) {
      long begin = System.nanoTime();
      work.run();
      nanos[i] = System.nanoTime() - begin;
    }
    return Duration.ofNanos(median(nanos));
  }

  /**
   * Returns the CPU time of the current thread in nanoseconds. It is unaffected by other load on
   * the machine and excludes garbage collection pauses.
   */
  static long threadCpuNanos() {
    return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
  }

  /** Returns the median of the given durations. */
  static long median(long[] nanos) {
    long[] sorted = nanos.clone();
    Arrays.sort(sorted);
    return sorted[sorted.length / 2];
  }

  /** Formats a duration as milliseconds with two decimal places. */
  static String formatMillis(Duration time) {
    return "%.2f ms".formatted(time.toNanos() / 1e6);
  }
}

package dev.skep.server.daemon;

import java.time.Duration;
import java.util.function.Supplier;

/**
 * Triggers a full garbage collection when the daemon becomes idle after a busy period. The JVM
 * returns memory to the operating system only after a full collection, and normally runs one only
 * when the heap is full. An idle daemon would otherwise keep its peak heap size for weeks. The
 * resulting GC pause is no longer than the pauses during the busy period. Not thread-safe.
 */
final class HeapTrimmer {
  /** Interval between calls to {@link #trimIfIdle}. */
  static final Duration CHECK_INTERVAL = Duration.ofSeconds(10);

  /**
   * CPU time per interval at or above which the daemon counts as busy. An idle leader uses about a
   * third of this.
   */
  private static final Duration BUSY_THRESHOLD = Duration.ofMillis(400);

  /**
   * Limits the garbage collection overhead. The daemon must use this many times the CPU time of the
   * previous collection before another one is triggered.
   */
  private static final int WORK_PER_COLLECTION = 10;

  private final Supplier<Duration> cpuTime;
  private final Runnable collect;
  private Duration lastCpuTime = Duration.ZERO;
  private Duration busyTime = Duration.ZERO;
  private Duration lastCost = Duration.ZERO;

  /**
   * @param cpuTime supplies the total CPU time used by the process
   * @param collect runs a full garbage collection
   */
  HeapTrimmer(Supplier<Duration> cpuTime, Runnable collect) {
    this.cpuTime = cpuTime;
    this.collect = collect;
  }

  static HeapTrimmer forCurrentProcess() {
    return new HeapTrimmer(
        () -> ProcessHandle.current().info().totalCpuDuration().orElse(Duration.ZERO), System::gc);
  }

  /**
   * Runs a collection if the daemon was idle during the last interval and has done enough work
   * since the previous collection.
   */
  void trimIfIdle() {
    Duration now = cpuTime.get();
    Duration used = now.minus(lastCpuTime);
    lastCpuTime = now;
    if (used.compareTo(BUSY_THRESHOLD) >= 0) {
      busyTime = busyTime.plus(used);
    } else if (busyTime.compareTo(lastCost.multipliedBy(WORK_PER_COLLECTION)) > 0) {
      collect.run();
      lastCpuTime = cpuTime.get();
      lastCost = lastCpuTime.minus(now);
      busyTime = Duration.ZERO;
    }
  }
}

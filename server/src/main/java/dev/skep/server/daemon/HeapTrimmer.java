package dev.skep.server.daemon;

import java.time.Duration;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Triggers a full garbage collection when the daemon becomes idle after a busy period, or when its
 * heap has grown while it stays busy. The serial collector frees old objects and returns memory to
 * the operating system only in a full collection. It would otherwise let the heap grow to its
 * maximum size, a quarter of the host's memory, before it runs one. Not thread-safe.
 */
final class HeapTrimmer {
  /** Interval between calls to {@link #trimIfDue}. */
  static final Duration CHECK_INTERVAL = Duration.ofSeconds(10);

  /**
   * CPU time per interval at or above which the daemon counts as busy. An idle leader of real hosts
   * uses about half of this.
   */
  private static final Duration BUSY_THRESHOLD = Duration.ofMillis(800);

  /**
   * Limits the garbage collection overhead. The daemon must use this many times the CPU time of the
   * previous collection before another one is triggered.
   */
  private static final int WORK_PER_COLLECTION = 10;

  /** The factor by which the heap of a busy daemon may grow between two collections. */
  private static final double MAX_GROWTH = 1.2;

  private final Supplier<Duration> cpuTime;
  private final LongSupplier heapBytes;
  private final Runnable collect;
  private Duration lastCpuTime = Duration.ZERO;
  private Duration busyTime = Duration.ZERO;
  private Duration lastCost = Duration.ZERO;

  /** The smallest size of the heap since the previous collection. */
  private long trimmedBytes;

  /**
   * @param cpuTime supplies the total CPU time used by the process
   * @param heapBytes supplies the current size of the heap, including its free space
   * @param collect runs a full garbage collection
   */
  HeapTrimmer(Supplier<Duration> cpuTime, LongSupplier heapBytes, Runnable collect) {
    this.cpuTime = cpuTime;
    this.heapBytes = heapBytes;
    this.trimmedBytes = heapBytes.getAsLong();
    this.collect = collect;
  }

  static HeapTrimmer forCurrentProcess() {
    return new HeapTrimmer(
        () -> ProcessHandle.current().info().totalCpuDuration().orElse(Duration.ZERO),
        Runtime.getRuntime()::totalMemory,
        System::gc);
  }

  /**
   * Runs a collection if the daemon was idle during the last interval or its heap has grown, and it
   * has done enough work since the previous collection.
   */
  void trimIfDue() {
    Duration now = cpuTime.get();
    Duration used = now.minus(lastCpuTime);
    lastCpuTime = now;
    boolean idle = used.compareTo(BUSY_THRESHOLD) < 0;
    long bytes = heapBytes.getAsLong();
    trimmedBytes = Math.min(trimmedBytes, bytes);
    boolean grown = bytes > trimmedBytes * MAX_GROWTH;
    if (!idle || grown) {
      busyTime = busyTime.plus(used);
    }
    if ((idle || grown) && busyTime.compareTo(lastCost.multipliedBy(WORK_PER_COLLECTION)) > 0) {
      collect.run();
      lastCpuTime = cpuTime.get();
      lastCost = lastCpuTime.minus(now);
      busyTime = Duration.ZERO;
      trimmedBytes = heapBytes.getAsLong();
    }
  }
}

package dev.skep.server.daemon;

import java.time.Duration;
import java.util.function.Supplier;

/**
 * Collects garbage when the daemon has come to rest after work. The JVM gives memory back only
 * after a full collection, and makes one only when the heap is full: an idle daemon would keep for
 * weeks what its busiest minute took. The pause is as long as those by which the heap has grown.
 * For one thread.
 */
final class HeapTrimmer {
  /** How often {@link #look} is to be called. */
  static final Duration PERIOD = Duration.ofSeconds(10);

  /** Processor time in a period from which on it counts as work; an idle leader takes a third. */
  private static final Duration WORK = Duration.ofMillis(400);

  /** So many times as much work as the last collection took comes before the next. */
  private static final int WORK_PER_COLLECTION = 10;

  private final Supplier<Duration> processorTime;
  private final Runnable collect;
  private Duration seen = Duration.ZERO;
  private Duration worked = Duration.ZERO;
  private Duration lastCost = Duration.ZERO;

  /**
   * @param processorTime of the process since it began
   * @param collect makes a full collection
   */
  HeapTrimmer(Supplier<Duration> processorTime, Runnable collect) {
    this.processorTime = processorTime;
    this.collect = collect;
  }

  static HeapTrimmer ofThisProcess() {
    return new HeapTrimmer(
        () -> ProcessHandle.current().info().totalCpuDuration().orElse(Duration.ZERO), System::gc);
  }

  /** Collects if the last period was quiet, and there was enough work before it. */
  void look() {
    Duration now = processorTime.get();
    Duration used = now.minus(seen);
    seen = now;
    if (used.compareTo(WORK) >= 0) {
      worked = worked.plus(used);
    } else if (worked.compareTo(lastCost.multipliedBy(WORK_PER_COLLECTION)) > 0) {
      collect.run();
      seen = processorTime.get();
      lastCost = seen.minus(now);
      worked = Duration.ZERO;
    }
  }
}

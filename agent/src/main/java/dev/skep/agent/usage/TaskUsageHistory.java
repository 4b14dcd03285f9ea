package dev.skep.agent.usage;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/** The recent resource usage samples of one task. */
final class TaskUsageHistory {
  /**
   * Maximum number of samples to keep. This limits memory use even if the clock is set back and
   * age-based eviction stops working.
   */
  private static final int MAX_SAMPLES =
      (int) UsageMeter.RETENTION.dividedBy(UsageMeter.SAMPLE_INTERVAL);

  private final Deque<UsageSample> samples = new ArrayDeque<>();
  private ContainerCounters lastCounters;
  private Instant lastReadAt;

  /** Creates an empty history that uses the given counters and time as its baseline. */
  TaskUsageHistory(ContainerCounters lastCounters, Instant lastReadAt) {
    this.lastCounters = lastCounters;
    this.lastReadAt = lastReadAt;
  }

  /**
   * Computes and returns the sample for the interval since the previous reading. The sample is
   * stored only if time has elapsed.
   */
  UsageSample add(ContainerCounters counters, Instant now) {
    UsageSample sample =
        UsageSample.between(lastCounters, counters, Duration.between(lastReadAt, now), now);
    if (!now.equals(lastReadAt)) {
      samples.addLast(sample);
    }
    lastCounters = counters;
    lastReadAt = now;
    return sample;
  }

  /**
   * Evicts samples older than the given time, and returns whether the history is now empty and
   * stale.
   */
  boolean evictBefore(Instant cutoff) {
    while (!samples.isEmpty()
        && (samples.size() > MAX_SAMPLES || samples.getFirst().at().isBefore(cutoff))) {
      samples.removeFirst();
    }
    return samples.isEmpty() && lastReadAt.isBefore(cutoff);
  }

  /** Returns the samples, oldest first. */
  List<UsageSample> samples() {
    return List.copyOf(samples);
  }
}

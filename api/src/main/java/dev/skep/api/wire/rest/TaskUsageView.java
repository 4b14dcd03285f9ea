package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.time.Instant;
import java.util.List;

/**
 * A task's resource usage over the last hour.
 *
 * @param task the task ID
 * @param intervalSeconds the interval between samples, in seconds
 * @param samples the samples, oldest first; empty if the task's node has none
 */
public record TaskUsageView(String task, int intervalSeconds, List<Sample> samples) {
  public TaskUsageView {
    samples = Immutable.list(samples);
  }

  /**
   * A task's resource usage since the previous sample.
   *
   * @param at the measurement time, according to the node's clock
   * @param cpu the CPU usage, in cores
   * @param memoryBytes the memory usage at the measurement time, excluding reclaimable memory
   * @param receivedPerSecond the network receive rate, in bytes per second
   * @param sentPerSecond the network transmit rate, in bytes per second
   */
  public record Sample(
      Instant at, double cpu, long memoryBytes, long receivedPerSecond, long sentPerSecond) {}
}

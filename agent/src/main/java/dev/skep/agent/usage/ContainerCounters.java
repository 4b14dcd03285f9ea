package dev.skep.agent.usage;

import org.jspecify.annotations.Nullable;

/**
 * A container's cumulative kernel counters and current memory usage.
 *
 * @param cpuNanos the total CPU time of its processes, in nanoseconds
 * @param memoryBytes the memory in use excluding active and inactive file cache; 0 if memory
 *     accounting is disabled
 * @param memoryLimitBytes the memory limit, or null if there is none
 * @param receivedBytes the bytes received on all networks; 0 for a container on the host network
 * @param sentBytes the bytes sent on all networks; 0 for a container on the host network
 */
public record ContainerCounters(
    long cpuNanos,
    long memoryBytes,
    @Nullable Long memoryLimitBytes,
    long receivedBytes,
    long sentBytes) {
  /** The counters of a container that has just started. */
  static final ContainerCounters ZERO = new ContainerCounters(0, 0, null, 0, 0);
}

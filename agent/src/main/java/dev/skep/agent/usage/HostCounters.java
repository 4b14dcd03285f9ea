package dev.skep.agent.usage;

/**
 * Host-wide CPU and memory counters from the kernel.
 *
 * @param cores the number of CPU cores
 * @param cpuNanos the total CPU time of all processes, in nanoseconds
 * @param memoryBytes the memory in use, meaning not available to new processes
 * @param memoryTotalBytes the total memory of the host
 */
public record HostCounters(int cores, long cpuNanos, long memoryBytes, long memoryTotalBytes) {}

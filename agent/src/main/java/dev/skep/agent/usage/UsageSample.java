package dev.skep.agent.usage;

import java.time.Duration;
import java.time.Instant;

/**
 * A task's resource usage over one measurement interval.
 *
 * @param at the end of the interval on the node's clock
 * @param cpu the CPU usage in cores, so 0.5 is half a core
 * @param memoryBytes the memory in use at the end of the interval
 * @param receivedPerSecond the network receive rate in bytes per second
 * @param sentPerSecond the network send rate in bytes per second
 */
public record UsageSample(
    Instant at, double cpu, long memoryBytes, long receivedPerSecond, long sentPerSecond) {
  private static final double NANOS_PER_SECOND = Duration.ofSeconds(1).toNanos();

  /** Computes a resource usage sample from two consecutive counter readings. */
  static UsageSample between(
      ContainerCounters before, ContainerCounters after, Duration elapsed, Instant at) {
    return new UsageSample(
        at,
        rate(after.cpuNanos() - before.cpuNanos(), elapsed),
        after.memoryBytes(),
        perSecond(after.receivedBytes() - before.receivedBytes(), elapsed),
        perSecond(after.sentBytes() - before.sentBytes(), elapsed));
  }

  private static long perSecond(long bytes, Duration elapsed) {
    return Math.round(rate(bytes, elapsed) * NANOS_PER_SECOND);
  }

  /**
   * Returns the rate of change per nanosecond, or 0 if the clock was set back or the counter was
   * reset.
   */
  static double rate(long amount, Duration elapsed) {
    return elapsed.isPositive() && amount > 0 ? amount / (double) elapsed.toNanos() : 0;
  }
}

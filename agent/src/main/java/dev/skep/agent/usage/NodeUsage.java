package dev.skep.agent.usage;

import dev.skep.api.Id;
import java.time.Instant;
import java.util.Map;

/**
 * The most recently measured resource usage of a node and its running tasks.
 *
 * @param at the time of the measurement on the node's clock
 * @param cpu the CPU usage of the whole host in cores, or 0 for the first measurement
 * @param host the host's counters
 * @param tasks the usage of each task, keyed by task ID
 */
public record NodeUsage(Instant at, double cpu, HostCounters host, Map<Id, TaskUsage> tasks) {
  public NodeUsage {
    tasks = Map.copyOf(tasks);
  }

  /**
   * The resource usage of one task.
   *
   * @param sample the latest sample
   * @param counters the cumulative counters since the task's container started
   */
  public record TaskUsage(UsageSample sample, ContainerCounters counters) {}
}

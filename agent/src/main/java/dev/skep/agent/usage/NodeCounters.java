package dev.skep.agent.usage;

import dev.skep.api.Id;
import java.util.Map;

/**
 * The current kernel counters of a node and its running tasks.
 *
 * @param tasks the counters of each task, keyed by task ID
 */
public record NodeCounters(HostCounters host, Map<Id, ContainerCounters> tasks) {
  public NodeCounters {
    tasks = Map.copyOf(tasks);
  }
}

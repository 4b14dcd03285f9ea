package dev.skep.controllers.autoscale;

import dev.skep.api.Id;
import java.util.Map;

/**
 * The measurements of one autoscaling round. A missing key means that the value is unknown.
 *
 * @param tasks the resource usage by task ID
 * @param requestsPerSecond the request rate over all routes and proxies, by service name
 */
public record ObservedLoad(Map<Id, TaskLoad> tasks, Map<String, RequestRate> requestsPerSecond) {
  public ObservedLoad {
    tasks = Map.copyOf(tasks);
    requestsPerSecond = Map.copyOf(requestsPerSecond);
  }

  /**
   * The resource usage of a task.
   *
   * @param cpu the CPU usage, in cores
   */
  public record TaskLoad(double cpu, long memoryBytes) {}

  /**
   * The request rate of a service.
   *
   * @param complete whether every proxy contributed; otherwise the value is a lower bound
   */
  public record RequestRate(double value, boolean complete) {}
}

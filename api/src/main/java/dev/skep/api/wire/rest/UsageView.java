package dev.skep.api.wire.rest;

import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The current resource usage of nodes and tasks.
 *
 * @param nodes the usage of the nodes that responded
 * @param missing the nodes that did not respond
 */
public record UsageView(List<Node> nodes, List<UnresponsiveNode> missing) {
  public UsageView {
    nodes = Immutable.list(nodes);
    missing = Immutable.list(missing);
  }

  /**
   * A node's resource usage during its latest measurement interval.
   *
   * @param node the node ID
   * @param name the node's hostname
   * @param at the measurement time, according to the node's clock
   * @param cores the number of CPU cores
   * @param cpu the CPU usage of the entire host, in cores
   * @param memoryBytes the memory usage of the entire host
   * @param memoryTotalBytes the host's total memory
   * @param disks the file systems that the node could measure, at most {@link
   *     DiskUsageView#MAX_ITEMS}
   * @param tasks the usage of the tasks that run on the node
   */
  @Withers
  public record Node(
      String node,
      String name,
      Instant at,
      int cores,
      double cpu,
      long memoryBytes,
      long memoryTotalBytes,
      List<DiskUsageView.Disk> disks,
      List<Task> tasks)
      implements UsageViewNodeBuilder.With {
    public Node {
      disks = Immutable.list(disks).stream().limit(DiskUsageView.MAX_ITEMS).toList();
      tasks = Immutable.list(tasks);
    }
  }

  /**
   * A task's resource usage during its node's latest measurement interval.
   *
   * @param task the task ID
   * @param cpu the CPU usage, in cores. For example, 0.5 is half of one core.
   * @param memoryBytes the memory usage, excluding reclaimable memory
   * @param memoryLimitBytes the memory limit, or null if there is none
   * @param receivedPerSecond the network receive rate, in bytes per second, or 0 for a task on the
   *     host network
   * @param sentPerSecond the network transmit rate, in bytes per second, or 0 for a task on the
   *     host network
   */
  public record Task(
      String task,
      double cpu,
      long memoryBytes,
      @Nullable Long memoryLimitBytes,
      long receivedPerSecond,
      long sentPerSecond) {}

  /**
   * A node that did not respond.
   *
   * @param node the node ID
   * @param name the node's hostname
   * @param reason a human-readable explanation
   */
  public record UnresponsiveNode(String node, String name, String reason) {}
}

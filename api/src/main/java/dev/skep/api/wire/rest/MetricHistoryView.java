package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The past resource usage and traffic of a service, route or node.
 *
 * @param from the start of the first step
 * @param to the current time of the node that responded
 * @param stepSeconds the length of each step, in seconds
 * @param points the steps that have samples, oldest first
 * @param missing the nodes that did not respond, whose samples the points lack
 * @param warnings other reasons why the points may be incomplete
 */
public record MetricHistoryView(
    Instant from,
    Instant to,
    int stepSeconds,
    List<Point> points,
    List<UsageView.UnresponsiveNode> missing,
    List<String> warnings) {
  public MetricHistoryView {
    points = Immutable.list(points);
    missing = Immutable.list(missing);
    warnings = Immutable.list(warnings);
  }

  /**
   * The averages of one step. A value is null if it was not measured.
   *
   * @param at the start of the step
   * @param sampledSeconds how much of the step has samples, in seconds
   * @param cpu the CPU usage, in cores
   * @param memoryBytes the memory usage, excluding reclaimable memory
   * @param diskBytes the size of a service's containers, logs and writable volumes, or the used
   *     space on a node's disks
   * @param requestsPerSecond the rate of responses from routes
   * @param errorsPerSecond the rate of responses with a 5xx status
   * @param latencyMillis the average response time, in milliseconds
   */
  public record Point(
      Instant at,
      int sampledSeconds,
      @Nullable Double cpu,
      @Nullable Double memoryBytes,
      @Nullable Double diskBytes,
      @Nullable Double requestsPerSecond,
      @Nullable Double errorsPerSecond,
      @Nullable Double latencyMillis) {}
}

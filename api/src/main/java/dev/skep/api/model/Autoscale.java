package dev.skep.api.model;

import java.time.Duration;

/**
 * The autoscaling settings of a replicated service. A target of 0 is not used.
 *
 * @param min the minimum number of replicas
 * @param max the maximum number of replicas
 * @param cpuPercent the target CPU usage of a task, as a percentage of {@link #cpuBase}
 * @param memoryPercent the target memory usage of a task, as a percentage of {@link #memoryBase}
 * @param requestsPerSecond the target request rate of a task, over all routes of the service
 * @param scaleUpWindow how long the load must stay above the target before replicas are added
 * @param scaleDownWindow how long the load must stay below the target before replicas are removed
 */
public record Autoscale(
    int min,
    int max,
    int cpuPercent,
    int memoryPercent,
    int requestsPerSecond,
    Duration scaleUpWindow,
    Duration scaleDownWindow) {
  /** The requester that events and service revisions record for the autoscaler's changes. */
  public static final String ACTOR = "autoscaler";

  /** The operation that events and service revisions record for the autoscaler's changes. */
  public static final String OPERATION = "autoscale";

  /** The default scale-down window, which is that of the Kubernetes Horizontal Pod Autoscaler. */
  public static final Duration DEFAULT_SCALE_DOWN_WINDOW = Duration.ofMinutes(5);

  /** The relative deviation from a target that does not cause scaling. */
  public static final double TOLERANCE = 0.1;

  /** Maximum length of a window, which bounds the leader's memory for each service. */
  public static final Duration MAX_WINDOW = Duration.ofHours(1);

  /** Returns the number within the bounds that is closest to the given number of replicas. */
  public long clamp(long replicas) {
    return Math.max(min, Math.min(max, replicas));
  }

  /** Returns a task's CPU reservation in nano-CPUs, or else its limit, or 0 if it has neither. */
  public static long cpuBase(TaskSpec task) {
    long reserved = task.resources().reservations().nanoCpus();
    return reserved > 0 ? reserved : task.resources().limits().nanoCpus();
  }

  /** Returns a task's memory reservation in bytes, or else its limit, or 0 if it has neither. */
  public static long memoryBase(TaskSpec task) {
    long reserved = task.resources().reservations().memoryBytes();
    return reserved > 0 ? reserved : task.resources().limits().memoryBytes();
  }
}

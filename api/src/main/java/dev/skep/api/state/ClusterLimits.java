package dev.skep.api.state;

import dev.skep.api.model.Access;
import dev.skep.api.model.Node;
import dev.skep.api.model.Quota;
import dev.skep.api.value.Quantities;
import java.util.Comparator;

/**
 * The limits on the cluster state (docs/guides/quotas.md). Every manager holds the whole state, so
 * they depend on the manager with the smallest heap, even if that manager is down.
 *
 * @param heapBytes the maximum heap size of that manager
 * @param manager the name of that manager, or empty if no manager has reported its heap size
 */
public record ClusterLimits(long heapBytes, String manager) {
  /** Maximum size of a service's spec in bytes. */
  public static final long MAX_SPEC_BYTES = 1L << 20;

  /** Maximum number of published ports. Every node has a socket for each routing mesh port. */
  public static final int MAX_PORTS = 10_000;

  /**
   * Maximum number of pairs of a route and one of its tasks. Each is a server in every proxy, and
   * agents read the statistics of all servers in one response.
   */
  public static final int MAX_ROUTE_TARGETS = 10_000;

  /** The heap size to assume until a manager has reported one. */
  private static final long ASSUMED_HEAP_BYTES = 1L << 30;

  /** The heap that is needed for everything except tasks. */
  private static final long BASE_HEAP_BYTES = 128L << 20;

  /** The heap for a task, its history, and the plans and messages that refer to it. */
  private static final long HEAP_BYTES_PER_TASK = 2_560;

  /** The default quota for tasks, and the lowest limit of a cluster. */
  private static final long DEFAULT_TASKS = 5_000;

  /** Returns the limits that apply to a state. */
  public static ClusterLimits of(ClusterState state) {
    return state.nodesById().stream()
        .filter(node -> node.role() == Node.Role.MANAGER && node.description().heapBytes() > 0)
        .min(Comparator.comparingLong(node -> node.description().heapBytes()))
        .map(node -> new ClusterLimits(node.description().heapBytes(), node.meta().name()))
        .orElse(new ClusterLimits(ASSUMED_HEAP_BYTES, ""));
  }

  /** Returns the maximum number of tasks. */
  public long tasks() {
    return Math.max(DEFAULT_TASKS, (heapBytes - BASE_HEAP_BYTES) / HEAP_BYTES_PER_TASK);
  }

  /**
   * Returns the maximum size of all objects in bytes. Requests, responses, snapshots and unused
   * blobs need several times as much.
   */
  public long storedBytes() {
    return heapBytes / 8;
  }

  /**
   * Returns the maximum size in bytes of large specs, multiplied by their replicas. One message to
   * a node contains a spec for each of its tasks and their history, and both ends copy it several
   * times.
   */
  public long largeSpecBytes() {
    return Math.clamp(heapBytes / 128, 2 * MAX_SPEC_BYTES, 32 * MAX_SPEC_BYTES);
  }

  /** Returns the part of a limit that deployers can use. The rest is for administrators. */
  public static long forDeployers(long limit) {
    return limit - limit / 10;
  }

  /** Returns a deployer's quota, with the defaults for the limits that it does not set. */
  public Quota quotaOf(Access access) {
    Quota quota = access.quotaOrDefault();
    return new Quota(
        quota.tasks() == 0 ? Math.min(DEFAULT_TASKS, tasks() / 4) : quota.tasks(),
        quota.nanoCpus(),
        quota.memoryBytes(),
        quota.storedBytes() == 0 ? storedBytes() / 4 : quota.storedBytes());
  }

  /** Returns the advice on how to raise the limits. */
  public String remedy() {
    return manager.isEmpty()
        ? "raise -Xmx in the managers' SKEPD_JAVA_OPTS"
        : "raise -Xmx in SKEPD_JAVA_OPTS on manager %s, which has the smallest heap (%s)"
            .formatted(manager, Quantities.bytes(heapBytes));
  }
}

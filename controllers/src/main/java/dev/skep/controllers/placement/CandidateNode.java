package dev.skep.controllers.placement;

import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.Capacity;
import dev.skep.api.state.index.NodeReservations;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The mutable state of a node during one scheduling pass, including the tasks assigned so far. The
 * per-service counters refer to the service that is being scheduled and are reset for the next one.
 */
final class CandidateNode implements Comparable<CandidateNode> {
  /**
   * Number of recent failures at which a node is ranked lower. Fewer failures are ignored. The
   * value is the same as in Swarm.
   */
  static final int FAILURE_THRESHOLD = 5;

  private static final int TENTHS = 10;

  private final Node node;

  /** Position of the node in ID order. It breaks ties, so that plans are deterministic. */
  private final int index;

  private NodeReservations reservations;

  /** The specs of the node's {@link ExpectedTasks}. */
  private final List<ServiceSpec> expected = new ArrayList<>();

  private int activeTasks;
  private int tasksOfService;
  private int failures;
  private boolean preferred;

  /** Result of {@link #reservedTenthsWith} for the group of tasks that is being scheduled. */
  private int reservedTenths;

  CandidateNode(Node node, int index, NodeReservations reservations) {
    this.node = node;
    this.index = index;
    this.reservations = reservations;
    this.activeTasks = reservations.activeTasks();
  }

  Node node() {
    return node;
  }

  NodeReservations reservations() {
    return reservations;
  }

  int tasksOfService() {
    return tasksOfService;
  }

  /**
   * Orders nodes from best to worst by these criteria:
   *
   * <ol>
   *   <li>fewer recent failures, if they reach the threshold
   *   <li>fewer tasks of the service
   *   <li>selected for the service's update; see {@link ReplacementNodes}
   *   <li>a smaller fraction of resources reserved, in tenths
   *   <li>fewer tasks in total
   * </ol>
   *
   * <p>The third and fourth criteria are specific to skep. The fourth favors the node with the most
   * free capacity where Swarm would compare only the total number of tasks.
   */
  @Override
  public int compareTo(CandidateNode other) {
    int byFailures = Integer.compare(countedFailures(), other.countedFailures());
    if (byFailures != 0) {
      return byFailures;
    }
    if (tasksOfService != other.tasksOfService) {
      return Integer.compare(tasksOfService, other.tasksOfService);
    }
    if (preferred != other.preferred) {
      return preferred ? -1 : 1;
    }
    if (reservedTenths != other.reservedTenths) {
      return Integer.compare(reservedTenths, other.reservedTenths);
    }
    return activeTasks != other.activeTasks
        ? Integer.compare(activeTasks, other.activeTasks)
        : Integer.compare(index, other.index);
  }

  /** Returns the number of recent failures, or 0 if it is below the threshold. */
  int countedFailures() {
    return failures < FAILURE_THRESHOLD ? 0 : failures;
  }

  /** Resets the task count and the preference before the next service is scheduled. */
  void resetService() {
    tasksOfService = 0;
    preferred = false;
  }

  /** Sets whether the node is selected for the update of the service that is being scheduled. */
  void setPreferred(boolean selected) {
    preferred = selected;
  }

  /** Resets the failure count before the next revision is scheduled. */
  void resetFailures() {
    failures = 0;
  }

  /** Counts an existing desired task of the service on this node. */
  void countTask() {
    tasksOfService++;
  }

  /** Adds recent failures of the revision on this node. */
  void countFailures(int count) {
    failures += count;
  }

  /** Prepares the ranking for a new group of identical tasks. */
  void beginGroup(TaskRequirements requirements) {
    reservedTenths = reservedTenthsWith(requirements);
  }

  /** Records the assignment of one more task of the service to this node. */
  void assign(TaskRequirements requirements) {
    activeTasks++;
    tasksOfService++;
    if (requirements.consumesCapacity()) {
      reservations = reservations.plus(requirements.spec());
      reservedTenths = reservedTenthsWith(requirements);
    }
  }

  /**
   * Returns the fraction of the node's resources that would be reserved after adding one task, in
   * tenths and rounded down. The larger of the CPU and memory fractions is used. The value is
   * coarse so that small differences do not outweigh the task count.
   */
  private int reservedTenthsWith(TaskRequirements requirements) {
    long cpus = reservations.nanoCpus() + requirements.reservation().nanoCpus();
    long memory = reservations.memoryBytes() + requirements.reservation().memoryBytes();
    return cpus == 0 && memory == 0
        ? 0
        : Math.max(
            tenths(cpus, node.description().nanoCpus()),
            tenths(memory, node.description().memoryBytes()));
  }

  /** Returns {@code part / total} in tenths, or 0 if the node has not reported its capacity. */
  private static int tenths(long part, long total) {
    return total <= 0 ? 0 : (int) (part / (double) total * TENTHS);
  }

  /** Returns the first filter that this node fails, or null if it can run the task. */
  @Nullable NodeFilter firstFailedFilter(TaskRequirements requirements) {
    return node.acceptsTasks() ? firstUnmetRequirement(requirements) : NodeFilter.READY;
  }

  /** Like {@link #firstFailedFilter}, but for a task that can run on another node. */
  @Nullable NodeFilter firstFailedFilterOrPressure(TaskRequirements requirements) {
    @Nullable NodeFilter failed = firstFailedFilter(requirements);
    return failed == null && node.hasDiskPressure() ? NodeFilter.DISK_PRESSURE : failed;
  }

  /** Returns the nodes that have no disk pressure, or all nodes if each of them has. */
  static List<CandidateNode> avoidingDiskPressure(List<CandidateNode> nodes) {
    List<CandidateNode> others = nodes.stream().filter(it -> !it.node.hasDiskPressure()).toList();
    return others.isEmpty() ? nodes : others;
  }

  /** Records one of the {@link ExpectedTasks}. */
  void expect(ServiceSpec spec) {
    expected.add(spec);
  }

  /** Returns whether one more task takes no resource or host port that an expected task needs. */
  boolean leavesRoom(TaskRequirements requirements) {
    if (expected.isEmpty() || !requirements.consumesCapacity()) {
      return true;
    }
    NodeReservations all = reservations;
    for (ServiceSpec spec : expected) {
      all = all.plus(spec);
    }
    return Capacity.hasResources(node, all, requirements.spec())
        && Capacity.findHostPortConflict(all, requirements.spec()).isEmpty();
  }

  /**
   * Returns the nodes to try first so that expected tasks keep their room, or none if no node needs
   * that. A node on which the service keeps failing is excluded.
   */
  static List<CandidateNode> leavingRoom(List<CandidateNode> nodes, TaskRequirements requirements) {
    return requirements.consumesCapacity() && nodes.stream().anyMatch(it -> !it.expected.isEmpty())
        ? nodes.stream()
            .filter(it -> it.leavesRoom(requirements) && it.countedFailures() == 0)
            .toList()
        : List.of();
  }

  /** Like {@link #firstFailedFilter}, but ignores the node's state and availability. */
  @Nullable NodeFilter firstUnmetRequirement(TaskRequirements requirements) {
    if (requirements.hasReservations()
        && !Capacity.hasResources(node, reservations, requirements.spec())) {
      return NodeFilter.RESOURCES;
    }
    if (PluginFilter.findMissing(node, requirements.plugins()) != null) {
      return NodeFilter.PLUGINS;
    }
    for (Constraint constraint : requirements.constraints()) {
      if (!constraint.matches(node)) {
        return NodeFilter.CONSTRAINTS;
      }
    }
    if (!PlatformFilter.supports(node, requirements.spec().task().placement().platforms())) {
      return NodeFilter.PLATFORM;
    }
    if (requirements.findUnsupportedFeature(node) != null) {
      return NodeFilter.ENGINE_VERSION;
    }
    if (requirements.needsEncryption() && !node.description().encryptionError().isEmpty()) {
      return NodeFilter.ENCRYPTION;
    }
    return checkPortsAndReplicaLimit(requirements);
  }

  /**
   * Returns whether the node can take one more task. Only the filters that an assignment can affect
   * are checked.
   */
  boolean hasCapacityFor(TaskRequirements requirements) {
    boolean resources =
        !requirements.hasReservations()
            || Capacity.hasResources(node, reservations, requirements.spec());
    return resources && checkPortsAndReplicaLimit(requirements) == null;
  }

  private @Nullable NodeFilter checkPortsAndReplicaLimit(TaskRequirements requirements) {
    if (requirements.usesHostPorts()
        && Capacity.findHostPortConflict(reservations, requirements.spec()).isPresent()) {
      return NodeFilter.HOST_PORTS;
    }
    return requirements.maxPerNode() > 0 && tasksOfService >= requirements.maxPerNode()
        ? NodeFilter.MAX_REPLICAS
        : null;
  }
}

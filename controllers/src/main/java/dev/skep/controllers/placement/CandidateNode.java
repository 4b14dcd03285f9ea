package dev.skep.controllers.placement;

import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.Capacity;
import dev.skep.api.state.index.NodeReservations;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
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

  /** The service's tasks that count for spreading. A task that is being replaced does not. */
  private int tasksOfService;

  /** The service's tasks that count toward its per-node limit. As in Swarm, all desired ones do. */
  private int desiredTasks;

  private int priority;
  private int score;
  private boolean spreadsFirst;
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

  int index() {
    return index;
  }

  int priority() {
    return priority;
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
   *   <li>a higher {@linkplain PlacementTerms#priority priority}
   *   <li>fewer recent failures, if they reach the threshold
   *   <li>a higher sum of weights
   *   <li>fewer tasks of the service, which precedes the weights if the tasks pin volumes
   *   <li>selected for the service's update; see {@link ReplacementNodes}
   *   <li>a smaller fraction of resources reserved, in tenths
   *   <li>fewer tasks in total
   * </ol>
   *
   * <p>Swarm compares only the failures and the task counts. The reserved fraction favors the node
   * with the most free capacity.
   */
  @Override
  public int compareTo(CandidateNode other) {
    int bySuitability = compareSuitability(other);
    if (bySuitability != 0) {
      return bySuitability;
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

  /**
   * Compares by the first four criteria of {@link #compareTo}. The others only balance the load.
   */
  int compareSuitability(CandidateNode other) {
    if (priority != other.priority) {
      return Integer.compare(other.priority, priority);
    }
    if (countedFailures() != other.countedFailures()) {
      return Integer.compare(countedFailures(), other.countedFailures());
    }
    return score == other.score || (spreadsFirst && tasksOfService != other.tasksOfService)
        ? Integer.compare(tasksOfService, other.tasksOfService)
        : Integer.compare(other.score, score);
  }

  /** Returns the number of recent failures, or 0 if it is below the threshold. */
  int countedFailures() {
    return failures < FAILURE_THRESHOLD ? 0 : failures;
  }

  /** Resets the counters and the preference before the next service is scheduled. */
  void resetService() {
    tasksOfService = 0;
    desiredTasks = 0;
    failures = 0;
    preferred = false;
  }

  /** Sets whether the node is selected for the update of the service that is being scheduled. */
  void setPreferred(boolean selected) {
    preferred = selected;
  }

  /** Counts an existing desired task of the service on this node. */
  void countTask() {
    countTask(true, true);
  }

  /** Counts a task for spreading, toward the per-node limit, or both. */
  void countTask(boolean ranked, boolean desired) {
    tasksOfService += ranked ? 1 : 0;
    desiredTasks += desired ? 1 : 0;
  }

  /** Adds recent failures of the revision on this node. */
  void countFailures(int count) {
    failures += count;
  }

  /** Prepares the ranking for a new group of identical tasks. */
  void beginGroup(TaskRequirements requirements) {
    reservedTenths = reservedTenthsWith(requirements);
    score = requirements.terms().score(this);
    spreadsFirst = requirements.bindsNodes();
    priority = requirements.terms().priority(this);
    if (priority > 0 && countedFailures() > 0 && requirements.terms().canLeaveFollowers(this)) {
      priority = 0;
    }
  }

  /** Returns the nodes that pass all filters, and prepares their ranking. */
  static List<CandidateNode> feasible(List<CandidateNode> nodes, TaskRequirements requirements) {
    List<CandidateNode> feasible = new ArrayList<>(nodes.size());
    for (CandidateNode candidate : nodes) {
      if (candidate.firstFailedFilter(requirements) == null) {
        candidate.beginGroup(requirements);
        feasible.add(candidate);
      }
    }
    return feasible;
  }

  /**
   * Like {@link #feasible}, but can omit nodes that rank too low to receive one of the given number
   * of tasks. Ranking a node costs less than filtering it.
   */
  static List<CandidateNode> bestFeasible(
      List<CandidateNode> nodes, TaskRequirements requirements, int tasks) {
    if (tasks >= nodes.size()
        || requirements.terms().assignmentAffectsOtherNodes()
        || !requirements.spec().task().placement().spread().isEmpty()) {
      return feasible(nodes, requirements);
    }
    List<CandidateNode> result = new ArrayList<>();
    PriorityQueue<CandidateNode> best = new PriorityQueue<>(Comparator.reverseOrder());
    @Nullable CandidateNode worst = null;
    for (CandidateNode node : nodes) {
      node.beginGroup(requirements);
      if ((worst != null && node.compareTo(worst) > 0)
          || node.firstFailedFilter(requirements) != null) {
        continue;
      }
      // The scheduler can pass over such a node despite its rank.
      boolean lastResort =
          node.node.hasDiskPressure() || !node.expected.isEmpty() || node.countedFailures() > 0;
      (lastResort ? result : best).add(node);
      if (best.size() > tasks) {
        best.remove();
      }
      worst = best.size() == tasks ? best.peek() : null;
    }
    result.addAll(best);
    return result;
  }

  /** Records the assignment of one more task of the service to this node. */
  void assign(TaskRequirements requirements) {
    reserve(requirements);
    countTask();
    requirements.terms().countAssignment(this);
    beginGroup(requirements);
  }

  /** Adds the load of a task of any service. */
  void reserve(TaskRequirements requirements) {
    activeTasks++;
    if (requirements.consumesCapacity()) {
      reservations = reservations.plus(requirements.spec());
    }
  }

  /** Removes the load of a task that occupies the node. */
  void release(ServiceSpec spec, boolean desired) {
    activeTasks -= desired ? 1 : 0;
    reservations = reservations.minus(spec);
  }

  /** Returns an action that restores the present load. */
  Runnable checkpoint() {
    NodeReservations savedReservations = reservations;
    int savedTasks = activeTasks;
    return () -> {
      reservations = savedReservations;
      activeTasks = savedTasks;
    };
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
    for (int i = 0; i < requirements.constraints().size(); i++) {
      Constraint constraint = requirements.constraints().get(i);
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
    return checkOtherTasks(requirements);
  }

  /**
   * Returns whether the node can take one more task. Only the filters that an assignment can affect
   * are checked.
   */
  boolean hasCapacityFor(TaskRequirements requirements) {
    boolean resources =
        !requirements.hasReservations()
            || Capacity.hasResources(node, reservations, requirements.spec());
    return resources && checkOtherTasks(requirements) == null;
  }

  private @Nullable NodeFilter checkOtherTasks(TaskRequirements requirements) {
    if (requirements.usesHostPorts()
        && Capacity.findHostPortConflict(reservations, requirements.spec()).isPresent()) {
      return NodeFilter.HOST_PORTS;
    }
    if (requirements.maxPerNode() > 0 && desiredTasks >= requirements.maxPerNode()) {
      return NodeFilter.MAX_REPLICAS;
    }
    return requirements.terms().findViolated(this) == null ? null : NodeFilter.AFFINITY;
  }
}

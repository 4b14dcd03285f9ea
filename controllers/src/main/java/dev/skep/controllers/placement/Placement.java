package dev.skep.controllers.placement;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.TaskState;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The result of one scheduling pass over the unassigned tasks.
 *
 * @param assignments the assignments, in the order in which they were decided
 * @param unschedulable the tasks that no node can run, with the reasons
 * @param complete whether all unassigned tasks were processed; false if the limit was reached
 */
public record Placement(
    List<Assignment> assignments, List<Unschedulable> unschedulable, boolean complete) {
  /** Time window in which task failures count against a node. The value is the same as in Swarm. */
  static final Duration FAILURE_WINDOW = Duration.ofMinutes(5);

  /** The assignment of a task to a node. */
  public record Assignment(Task task, Node node) {}

  /**
   * Unschedulable tasks that belong to the same service revision.
   *
   * @param reason a message that lists how many nodes were excluded for each cause; see {@link
   *     UnschedulableReason}
   */
  public record Unschedulable(List<Task> tasks, String reason) {}

  /**
   * Schedules the unassigned tasks of a state, one service at a time and oldest first.
   *
   * @param now the current time, used to determine which failures are recent
   * @param limit the maximum number of tasks to assign
   */
  public static Placement of(ClusterState state, Instant now, int limit) {
    return new SchedulingPass(state, now, limit).place();
  }

  /** The mutable state of one scheduling pass. */
  private static final class SchedulingPass {
    private static final Comparator<Task> BY_AGE =
        Comparator.comparingLong((Task task) -> task.meta().version())
            .thenComparingInt(Task::slot)
            .thenComparing(Task::id);

    private final ClusterState state;
    private final Instant failuresSince;
    private final int limit;
    private final Map<Id, CandidateNode> candidates = new LinkedHashMap<>();
    private final List<Assignment> assignments = new ArrayList<>();
    private final List<Unschedulable> unschedulable = new ArrayList<>();

    SchedulingPass(ClusterState state, Instant now, int limit) {
      this.state = state;
      this.failuresSince = now.minus(FAILURE_WINDOW);
      this.limit = limit;
    }

    Placement place() {
      List<Id> services = pendingServices();
      if (services.isEmpty()) {
        return new Placement(List.of(), List.of(), true);
      }
      for (Node node : state.nodesById()) {
        CandidateNode candidate =
            new CandidateNode(node, candidates.size(), state.reservations(node.id()));
        candidates.put(node.id(), candidate);
      }
      for (Id service : services) {
        if (assignments.size() >= limit) {
          return new Placement(assignments, unschedulable, false);
        }
        placeService(service);
      }
      return new Placement(assignments, unschedulable, assignments.size() < limit);
    }

    /** Returns the services that have unassigned tasks, least recently modified first. */
    private List<Id> pendingServices() {
      return state
          .servicesWithUnassignedTasks()
          .flatMap(id -> state.service(id).stream())
          .sorted(
              Comparator.comparingLong((Service service) -> service.meta().version())
                  .thenComparing(Service::id))
          .map(Service::id)
          .toList();
    }

    private void placeService(Id service) {
      List<Task> pending = state.unassignedTasks(service).sorted(BY_AGE).toList();
      List<Task> existing = state.tasksOfService(service).toList();
      candidates.values().forEach(CandidateNode::resetService);
      for (Task task : existing) {
        @Nullable CandidateNode candidate = candidateOf(task);
        if (candidate != null && task.occupiesNode() && task.shouldRun()) {
          candidate.countTask();
        }
      }
      Map<Id, List<Task>> byRevision =
          pending.stream()
              .collect(
                  Collectors.groupingBy(Task::revision, LinkedHashMap::new, Collectors.toList()));
      for (Map.Entry<Id, List<Task>> group : byRevision.entrySet()) {
        countFailures(existing, group.getKey());
        SchedulingSpec.of(state, service, group.getKey())
            .ifPresent(spec -> placeGroup(group.getValue(), spec));
      }
    }

    private void countFailures(List<Task> existing, Id revision) {
      candidates.values().forEach(CandidateNode::resetFailures);
      for (Task task : existing) {
        @Nullable CandidateNode candidate = candidateOf(task);
        if (candidate != null && task.revision().equals(revision)) {
          candidate.countFailures(failuresOf(task));
        }
      }
    }

    /**
     * Returns how many failures to count against a node for the given task. A missed start deadline
     * reaches the threshold immediately, because the next task would probably get stuck on that
     * node too.
     */
    private int failuresOf(Task task) {
      boolean failed = task.state() == TaskState.FAILED || task.state() == TaskState.REJECTED;
      boolean stuck =
          EvictionReason.of(task, state).filter(EvictionReason::isDeadlineExceeded).isPresent();
      boolean recent = !task.state().isTerminal() || task.status().at().isAfter(failuresSince);
      return !recent ? 0 : stuck ? CandidateNode.FAILURE_THRESHOLD : failed ? 1 : 0;
    }

    private @Nullable CandidateNode candidateOf(Task task) {
      return task.node() == null ? null : candidates.get(task.node());
    }

    private void placeGroup(List<Task> pending, ServiceSpec spec) {
      TaskRequirements requirements = TaskRequirements.of(spec, state);
      placePreassigned(
          pending.stream().filter(task -> task.slotNode() != null).toList(), requirements);
      List<Task> tasks = pending.stream().filter(task -> task.slotNode() == null).toList();
      if (tasks.isEmpty()) {
        return;
      }
      SpreadTree tree =
          SpreadTree.of(
              feasibleNodes(requirements, candidates.values()), spec.task().placement().spread());
      int placed = 0;
      while (placed < tasks.size() && assignments.size() < limit) {
        @Nullable CandidateNode chosen =
            tree.selectNode(node -> assignAndCheckCapacity(node, requirements));
        if (chosen == null) {
          String reason = UnschedulableReason.of(candidates.values(), requirements);
          unschedulable.add(new Unschedulable(tasks.subList(placed, tasks.size()), reason));
          return;
        }
        assignments.add(new Assignment(tasks.get(placed), chosen.node()));
        placed++;
      }
    }

    /**
     * Schedules tasks of global services and global jobs, which can run only on their own node.
     * They must pass the same filters as other tasks.
     */
    private void placePreassigned(List<Task> tasks, TaskRequirements requirements) {
      Map<String, List<Task>> pending = new LinkedHashMap<>();
      for (Task task : tasks) {
        if (assignments.size() >= limit) {
          break;
        }
        @Nullable CandidateNode node = candidates.get(task.slotNode());
        if (node != null && node.firstFailedFilter(requirements) == null) {
          node.assign(requirements);
          assignments.add(new Assignment(task, node.node()));
        } else {
          String reason =
              node == null
                  ? UnschedulableReason.forRemovedNode()
                  : UnschedulableReason.of(List.of(node), requirements);
          pending.computeIfAbsent(reason, key -> new ArrayList<>()).add(task);
        }
      }
      pending.forEach((reason, group) -> unschedulable.add(new Unschedulable(group, reason)));
    }

    private static List<CandidateNode> feasibleNodes(
        TaskRequirements requirements, Collection<CandidateNode> all) {
      List<CandidateNode> feasibleNodes = new ArrayList<>(all.size());
      for (CandidateNode candidate : all) {
        if (candidate.firstFailedFilter(requirements) == null) {
          candidate.beginGroup(requirements);
          feasibleNodes.add(candidate);
        }
      }
      return feasibleNodes;
    }

    private static boolean assignAndCheckCapacity(
        CandidateNode node, TaskRequirements requirements) {
      node.assign(requirements);
      return node.hasCapacityFor(requirements);
    }
  }
}

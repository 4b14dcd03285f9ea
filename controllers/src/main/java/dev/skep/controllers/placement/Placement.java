package dev.skep.controllers.placement;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.placement.VolumeRequirement.AnyNode;
import dev.skep.controllers.placement.VolumeRequirement.Blocked;
import dev.skep.controllers.placement.VolumeRequirement.OnNode;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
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

  /**
   * The assignment of a task to a node.
   *
   * @param volumes the names of the volumes that are bound to the node or that the assignment binds
   */
  public record Assignment(Task task, Node node, List<String> volumes) {
    Assignment(Task task, Node node) {
      this(task, node, List.of());
    }
  }

  /**
   * Unschedulable tasks that belong to the same service revision.
   *
   * @param reason a reason that lists how many nodes were excluded for each cause; see {@link
   *     UnschedulableReason}, or that names the volume that the tasks wait for
   * @param obstacle the kind of cause
   */
  public record Unschedulable(List<Task> tasks, Reason reason, Obstacle obstacle) {
    Unschedulable(List<Task> tasks, Reason reason) {
      this(tasks, reason, Obstacle.NO_SUITABLE_NODE);
    }
  }

  /** The kinds of causes that keep a task from being assigned. */
  public enum Obstacle {
    /** No node passes the filters. */
    NO_SUITABLE_NODE,
    /** The task cannot run where its volume is, or the volume's location is unclear. */
    VOLUME_UNAVAILABLE,
    /** The task's predecessor still uses its volume, which is normal during an update. */
    VOLUME_IN_USE,
    /** Tasks that are still stopping fill the quota, which is normal during an update. */
    QUOTA_IN_USE
  }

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
    private final VolumePlacement volumes;
    private final QuotaPlacement quotas;
    private final Map<Id, CandidateNode> candidates = new LinkedHashMap<>();
    private final List<Assignment> assignments = new ArrayList<>();
    private final List<Unschedulable> unschedulable = new ArrayList<>();

    SchedulingPass(ClusterState state, Instant now, int limit) {
      this.state = state;
      this.failuresSince = now.minus(FAILURE_WINDOW);
      this.limit = limit;
      this.volumes = new VolumePlacement(state);
      this.quotas = new QuotaPlacement(state);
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
      ExpectedTasks.forEach(
          state,
          (node, spec) ->
              Optional.ofNullable(candidates.get(node)).ifPresent(it -> it.expect(spec)));
      for (Id service : services) {
        if (assignments.size() >= limit) {
          return new Placement(assignments, unschedulable, false);
        }
        placeService(service);
      }
      return new Placement(assignments, unschedulable, assignments.size() < limit);
    }

    /**
     * Returns the services that have unassigned tasks, least recently modified first. Services with
     * a displaced task precede the others, which could otherwise take its capacity.
     */
    private List<Id> pendingServices() {
      Set<Id> displaced =
          state
              .servicesWithUnassignedTasks()
              .filter(id -> state.unassignedTasks(id).anyMatch(Task::displacement))
              .collect(Collectors.toSet());
      return state
          .servicesWithUnassignedTasks()
          .flatMap(id -> state.service(id).stream())
          .sorted(
              Comparator.comparing((Service service) -> !displaced.contains(service.id()))
                  .thenComparingLong(service -> service.meta().version())
                  .thenComparing(Service::id))
          .map(Service::id)
          .toList();
    }

    private void placeService(Id service) {
      List<Task> pending = state.unassignedTasks(service).sorted(BY_AGE).toList();
      List<Task> existing = state.tasksOfService(service).toList();
      candidates.values().forEach(CandidateNode::resetService);
      state.service(service).map(Service::update).stream()
          .flatMap(update -> update.pullingNodes().stream())
          .flatMap(node -> Optional.ofNullable(candidates.get(node)).stream())
          .forEach(candidate -> candidate.setPreferred(true));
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
            .ifPresent(spec -> placeWithinQuota(group.getValue(), spec));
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
      boolean stuck = EvictionReason.exceededDeadline(task, state);
      boolean recent = !task.state().isTerminal() || task.status().at().isAfter(failuresSince);
      return !recent ? 0 : stuck ? CandidateNode.FAILURE_THRESHOLD : failed ? 1 : 0;
    }

    private @Nullable CandidateNode candidateOf(Task task) {
      return task.node() == null ? null : candidates.get(task.node());
    }

    private void placeWithinQuota(List<Task> group, ServiceSpec spec) {
      ServiceRevision revision = state.serviceRevision(group.getFirst().revision()).orElseThrow();
      int permitted = (int) Math.min(group.size(), quotas.capacityFor(revision));
      int before = assignments.size();
      placeGroup(group.subList(0, permitted), spec);
      quotas.recordAssignments(revision, assignments.size() - before);
      if (permitted < group.size()) {
        unschedulable.add(
            new Unschedulable(
                group.subList(permitted, group.size()),
                ReasonCode.QUOTA_IN_USE.of(),
                Obstacle.QUOTA_IN_USE));
      }
    }

    private void placeGroup(List<Task> group, ServiceSpec spec) {
      TaskRequirements requirements = TaskRequirements.of(spec, state);
      List<Task> pending = new ArrayList<>();
      for (Task task : group) {
        VolumeUse.findHeld(state, task)
            .ifPresentOrElse(
                held -> awaitRelease(task, held, requirements), () -> pending.add(task));
      }
      placePreassigned(
          pending.stream().filter(task -> requiredNode(task) != null).toList(), requirements);
      List<Task> tasks = pending.stream().filter(task -> requiredNode(task) == null).toList();
      if (PreviousNode.isPreferredBy(spec)) {
        tasks = placeWithData(tasks, requirements);
      }
      if (tasks.isEmpty()) {
        return;
      }
      Map<Boolean, List<CandidateNode>> byPressure =
          feasibleNodes(requirements, candidates.values()).stream()
              .collect(Collectors.partitioningBy(node -> node.node().hasDiskPressure()));
      List<CandidateNode> lastResort = byPressure.getOrDefault(true, List.of());
      tasks = spread(tasks, byPressure.getOrDefault(false, List.of()), requirements);
      if (!tasks.isEmpty()
          && !lastResort.isEmpty()
          && !expectsOtherNode(tasks.getFirst(), requirements)) {
        tasks = spread(tasks, lastResort, requirements);
      }
      if (!tasks.isEmpty() && assignments.size() < limit) {
        Reason reason = UnschedulableReason.of(candidates.values(), requirements);
        unschedulable.add(new Unschedulable(tasks, reason));
      }
    }

    /**
     * Assigns tasks to the given nodes while they have capacity, and uses the room of {@link
     * ExpectedTasks} last. Returns the remaining tasks.
     */
    private List<Task> spread(
        List<Task> tasks, List<CandidateNode> nodes, TaskRequirements requirements) {
      List<CandidateNode> first = CandidateNode.leavingRoom(nodes, requirements);
      if (first.isEmpty()) {
        return spread(tasks, nodes, requirements, _ -> true);
      }
      List<Task> rest = spread(tasks, first, requirements, node -> node.leavesRoom(requirements));
      return spread(rest, feasibleNodes(requirements, nodes), requirements, _ -> true);
    }

    /** A node takes no further task once it fails the given condition. */
    private List<Task> spread(
        List<Task> tasks,
        List<CandidateNode> nodes,
        TaskRequirements requirements,
        Predicate<CandidateNode> takesMore) {
      SpreadTree tree = SpreadTree.of(nodes, requirements.spec().task().placement().spread());
      int placed = 0;
      while (placed < tasks.size() && assignments.size() < limit) {
        @Nullable CandidateNode chosen =
            tree.selectNode(
                node -> assignAndCheckCapacity(node, requirements) && takesMore.test(node));
        if (chosen == null) {
          break;
        }
        assignments.add(new Assignment(tasks.get(placed), chosen.node()));
        placed++;
      }
      return tasks.subList(placed, tasks.size());
    }

    /**
     * Returns whether a node without disk pressure may soon be able to run a task, because it is
     * connecting to a new leader or because a stopping task of the service still holds its
     * capacity.
     */
    private boolean expectsOtherNode(Task task, TaskRequirements requirements) {
      Set<Id> releasing =
          state
              .tasksOfService(task.service())
              .filter(other -> other.occupiesNode() && !other.shouldRun())
              .map(Task::node)
              .collect(Collectors.toSet());
      for (CandidateNode candidate : candidates.values()) {
        Node node = candidate.node();
        @Nullable NodeFilter failed = candidate.firstFailedFilter(requirements);
        boolean connecting =
            node.status().state() == Node.State.UNKNOWN
                && node.availability() == Node.Availability.ACTIVE
                && UnschedulableReason.mayAcceptTaskSoon(candidate, requirements);
        boolean occupied = failed == NodeFilter.RESOURCES || failed == NodeFilter.HOST_PORTS;
        if (!node.hasDiskPressure()
            && (connecting || (occupied && releasing.contains(node.id())))) {
          return true;
        }
      }
      return false;
    }

    /**
     * Schedules the tasks that have pinned volumes or can return to their previous node. Returns
     * the remaining tasks.
     */
    private List<Task> placeWithData(List<Task> tasks, TaskRequirements requirements) {
      List<Task> remaining = new ArrayList<>();
      for (Task task : tasks) {
        if (assignments.size() >= limit) {
          break;
        }
        switch (volumes.requirementOf(VolumeUse.of(state, task), requirements.constraints())) {
          case Blocked(Reason reason) -> hold(task, reason, Obstacle.VOLUME_UNAVAILABLE);
          case OnNode required -> placeOnVolumeNode(task, required, requirements);
          case AnyNode any when !any.volumes().isEmpty() -> placeAndBind(task, any, requirements);
          case AnyNode _ ->
              previousNode(task, requirements)
                  .ifPresentOrElse(
                      node -> assign(task, node, List.of(), requirements),
                      () -> remaining.add(task));
        }
      }
      return remaining;
    }

    /** Reserves the resources and host ports of a displaced task for the rest of this pass. */
    private void awaitRelease(Task task, Volume held, TaskRequirements requirements) {
      hold(task, VolumeWaitReasons.held(held), Obstacle.VOLUME_UNAVAILABLE);
      @Nullable CandidateNode node = candidates.get(held.node());
      if (node != null && task.displacement()) {
        node.assign(requirements);
      }
    }

    private void placeOnVolumeNode(Task task, OnNode required, TaskRequirements requirements) {
      CandidateNode node = Objects.requireNonNull(candidates.get(required.node().id()));
      Optional<Reason> unsuitable =
          UnschedulableReason.forVolume(
              state, required, it -> Objects.requireNonNull(candidates.get(it.id())), requirements);
      Optional<String> inUse =
          node.node().acceptsTasks()
              ? volumes.findVolumeInUse(task, node.node(), required.volumes())
              : Optional.empty();
      if (inUse.isPresent()) {
        hold(task, VolumeWaitReasons.inUse(inUse.get(), node.node()), Obstacle.VOLUME_IN_USE);
      } else if (unsuitable.isPresent()) {
        hold(task, unsuitable.get(), Obstacle.VOLUME_UNAVAILABLE);
      } else {
        assign(task, node, required.volumes(), requirements);
      }
    }

    /** Selects the node for new volumes, preferably one that suits all services that share them. */
    private void placeAndBind(Task task, AnyNode any, TaskRequirements requirements) {
      List<CandidateNode> feasible = new ArrayList<>();
      List<Reason> occupied = new ArrayList<>();
      for (CandidateNode node : feasibleNodes(requirements, candidates.values())) {
        VolumeCopies.findIncompleteCopy(node.node(), any.volumes())
            .ifPresentOrElse(occupied::add, () -> feasible.add(node));
      }
      if (feasible.isEmpty() && !occupied.isEmpty()) {
        hold(task, occupied.getFirst(), Obstacle.VOLUME_UNAVAILABLE);
        return;
      }
      List<CandidateNode> shared =
          feasible.stream()
              .filter(
                  node -> any.sharedConstraints().stream().allMatch(c -> c.matches(node.node())))
              .toList();
      List<String> spread = requirements.spec().task().placement().spread();
      List<CandidateNode> suitable =
          CandidateNode.avoidingDiskPressure(shared.isEmpty() ? feasible : shared);
      List<CandidateNode> first = CandidateNode.leavingRoom(suitable, requirements);
      @Nullable CandidateNode chosen =
          SpreadTree.of(first.isEmpty() ? suitable : first, spread).selectNode(_ -> false);
      if (chosen == null
          || (chosen.node().hasDiskPressure() && expectsOtherNode(task, requirements))) {
        Reason reason = UnschedulableReason.of(candidates.values(), requirements);
        hold(task, reason, Obstacle.NO_SUITABLE_NODE);
        return;
      }
      // After a release, the previous task can still be stopping on the node that has returned.
      Optional<String> inUse = volumes.findVolumeInUse(task, chosen.node(), any.volumes());
      if (inUse.isPresent()) {
        hold(task, VolumeWaitReasons.inUse(inUse.get(), chosen.node()), Obstacle.VOLUME_IN_USE);
      } else {
        assign(task, chosen, any.volumes(), requirements);
      }
    }

    private Optional<CandidateNode> previousNode(Task task, TaskRequirements requirements) {
      return PreviousNode.of(task, state)
          .map(candidates::get)
          .filter(node -> node.countedFailures() == 0)
          .filter(node -> node.firstFailedFilter(requirements) == null);
    }

    private void assign(
        Task task, CandidateNode node, List<String> names, TaskRequirements requirements) {
      node.assign(requirements);
      volumes.recordAssignment(task, node.node(), names);
      assignments.add(new Assignment(task, node.node(), names));
    }

    private void hold(Task task, Reason reason, Obstacle obstacle) {
      unschedulable.add(new Unschedulable(List.of(task), reason, obstacle));
    }

    /**
     * Returns the only node on which a task can run, or null if there is none. The target of a move
     * no longer applies once the slot has lost its previous task.
     */
    private @Nullable Id requiredNode(Task task) {
      boolean moving =
          task.moveTarget() != null
              && state
                  .tasksInSlot(task.service(), task.slotKey())
                  .anyMatch(other -> other.shouldRun() && !other.id().equals(task.id()));
      return moving ? task.moveTarget() : task.slotNode();
    }

    /**
     * Schedules the tasks that have a required node: those of global services, global jobs and
     * moves. They must pass the same filters as other tasks.
     */
    private void placePreassigned(List<Task> tasks, TaskRequirements requirements) {
      Map<Reason, List<Task>> pending = new LinkedHashMap<>();
      for (Task task : tasks) {
        if (assignments.size() >= limit) {
          break;
        }
        @Nullable CandidateNode node = candidates.get(requiredNode(task));
        if (node != null && node.firstFailedFilter(requirements) == null) {
          node.assign(requirements);
          assignments.add(new Assignment(task, node.node()));
        } else {
          Reason reason =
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

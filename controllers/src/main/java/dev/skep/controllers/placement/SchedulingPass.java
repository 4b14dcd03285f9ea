package dev.skep.controllers.placement;

import dev.skep.api.Id;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.SlotKey;
import dev.skep.controllers.placement.Placement.Assignment;
import dev.skep.controllers.placement.Placement.Obstacle;
import dev.skep.controllers.placement.Placement.Unschedulable;
import dev.skep.controllers.placement.TaskLayout.Member;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The mutable state of one scheduling pass. */
final class SchedulingPass {
  private static final Comparator<Task> BY_AGE =
      Comparator.comparingLong((Task task) -> task.meta().version())
          .thenComparingInt(Task::slot)
          .thenComparing(Task::id);

  private final ClusterState state;
  private final Instant now;
  private final int limit;
  private final boolean awaitsHandovers;
  private final VolumePlacement volumes;
  private final HostPathPlacement hostPaths;
  private final DataPlacement data;
  private final QuotaPlacement quotas;
  private final PlacementModel model;
  private final List<Assignment> assignments = new ArrayList<>();
  private final List<Unschedulable> unschedulable = new ArrayList<>();
  private final List<Volume> slotVolumes = new ArrayList<>();
  private final List<Instant> deadlines = new ArrayList<>();

  /** The nodes that a joint placement has chosen, by task ID. */
  private final Map<Id, CandidateNode> planned = new HashMap<>();

  SchedulingPass(ClusterState state, Instant now, int limit, boolean awaitsHandovers) {
    this.awaitsHandovers = awaitsHandovers;
    this.state = state;
    this.now = now;
    this.model = new PlacementModel(state, now);
    this.limit = limit;
    this.volumes = new VolumePlacement(state);
    this.hostPaths = new HostPathPlacement(state);
    this.data = new DataPlacement(state, now, model, volumes, hostPaths);
    this.quotas = new QuotaPlacement(state);
  }

  Placement place() {
    List<Id> services = pendingServices();
    if (services.isEmpty()) {
      return result(true);
    }
    JointPlacement joint = new JointPlacement(model, volumes, hostPaths);
    for (Id service : joint.targetsFirst(services)) {
      if (assignments.size() >= limit || (joint.isExhausted() && !assignments.isEmpty())) {
        return result(false);
      }
      joint.plan(service).forEach(this::placeAsPlanned);
      placeService(service);
    }
    return result(assignments.size() < limit);
  }

  private Placement result(boolean complete) {
    return new Placement(
        assignments,
        unschedulable,
        slotVolumes,
        deadlines.stream().min(Instant::compareTo),
        complete);
  }

  /**
   * Returns the services that have unassigned tasks, least recently modified first. Services with a
   * displaced task precede the others, which could otherwise take its capacity.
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

  private void placeAsPlanned(JointPlacement.Choice choice) {
    SlotRequest request = choice.request();
    state
        .unassignedTasks(request.service())
        .filter(task ->
            task.slotKey().equals(request.slot()) && task.revision().equals(request.revision()))
        .max(BY_AGE)
        .ifPresent(task -> {
          planned.put(task.id(), choice.node());
          placeWithinQuota(List.of(task), request.spec());
        });
  }

  private void placeService(Id service) {
    Map<Id, List<Task>> byRevision =
        state
            .unassignedTasks(service)
            .filter(task -> !planned.containsKey(task.id()))
            .sorted(BY_AGE)
            .collect(
                Collectors.groupingBy(Task::revision, LinkedHashMap::new, Collectors.toList()));
    byRevision.forEach((revision, tasks) ->
        SchedulingSpec.of(state, service, revision)
            .ifPresent(spec -> placeWithinQuota(tasks, spec)));
  }

  private void placeWithinQuota(List<Task> group, ServiceSpec spec) {
    ServiceRevision revision = state.serviceRevision(group.getFirst().revision()).orElseThrow();
    int permitted = (int) Math.min(group.size(), quotas.capacityFor(revision));
    int before = assignments.size();
    if (permitted > 0) {
      placeRevision(group.subList(0, permitted), spec);
    }
    quotas.recordAssignments(revision, assignments.size() - before);
    if (permitted < group.size()) {
      unschedulable.add(
          new Unschedulable(
              group.subList(permitted, group.size()),
              ReasonCode.QUOTA_IN_USE.of(),
              Obstacle.QUOTA_IN_USE));
    }
  }

  /** Schedules the tasks whose terms depend on their slot one by one, and the rest as a group. */
  private void placeRevision(List<Task> all, ServiceSpec spec) {
    SlotRequest first = SlotRequest.of(state, all.getFirst(), spec);
    List<Task> tasks = new ArrayList<>(all);
    if (model.requirementsOf(first).consumesCapacity()
        && model.layout().members(first.service()).stream().anyMatch(Member::isLeaving)) {
      tasks.removeIf(task -> awaitsPredecessor(task, spec));
    }
    List<RelatedServices.Link> links = model.links(first);
    Set<SlotKey> occupied =
        links.isEmpty()
            ? Set.of()
            : model.layout().members(first.service()).stream()
                .map(it -> it.request().slot())
                .collect(Collectors.toSet());
    // Each assignment changes which followers are still alone.
    boolean leads = links.stream().anyMatch(link -> link.together() && link.incoming());
    List<Task> group = new ArrayList<>();
    for (Task task : tasks) {
      if (assignments.size() >= limit) {
        return;
      }
      if (leads
          || (task.slotNode() == null
              && (occupied.contains(task.slotKey())
                  || SlotRequest.fixedNode(state, task) != null))) {
        int before = assignments.size();
        placeGroup(List.of(task), spec);
        leads &= assignments.size() > before || occupied.contains(task.slotKey());
      } else {
        group.add(task);
      }
    }
    if (!group.isEmpty()) {
      placeGroup(group, spec);
    }
  }

  /**
   * Holds a task if its stopping predecessor fills the best node, and another node would worsen the
   * spread or leave followers behind.
   */
  private boolean awaitsPredecessor(Task task, ServiceSpec spec) {
    Optional<CandidateNode> previous =
        state
            .tasksInSlot(task.service(), task.slotKey())
            .filter(other -> other.occupiesNode() && !other.shouldRun())
            .max(BY_AGE)
            .flatMap(other -> model.findCandidate(other.node()))
            .filter(it -> it.node().acceptsTasks());
    if (previous.isEmpty()
        || requiredNode(task) != null
        || VolumeUse.isPinned(state, task)
        || state.tasksInSlot(task.service(), task.slotKey()).filter(Task::shouldRun).count() > 1
        || !now.isBefore(task.meta().createdAt().plus(Placement.PREDECESSOR_TIMEOUT))) {
      return false;
    }
    CandidateNode node = previous.get();
    SlotRequest request = SlotRequest.of(state, task, spec);
    if (node.firstFailedFilter(model.prepare(request)) == null) {
      return false;
    }
    List<CandidateNode> choices = model.choices(request);
    boolean waits =
        choices.indexOf(node) == 0
            && (node.priority() > 0
                || (choices.size() > 1 && isBetter(node, choices.get(1), spec)));
    if (waits) {
      model.awaitPredecessor(request, node);
      hold(
          task,
          ReasonCode.PREDECESSOR_STOPPING.of(node.node().meta().name()),
          Obstacle.NODE_IN_USE);
    }
    return waits;
  }

  private static boolean isBetter(CandidateNode best, CandidateNode second, ServiceSpec spec) {
    return best.compareSuitability(second) < 0
        || spec.task().placement().spread().stream()
            .anyMatch(label ->
                !Objects.equals(
                    Constraint.label(best.node(), label), Constraint.label(second.node(), label)));
  }

  /** Returns the planned node of a task if it is still suitable, and otherwise all nodes. */
  private List<CandidateNode> candidatesFor(Task task, TaskRequirements requirements) {
    @Nullable CandidateNode node = planned.get(task.id());
    return node != null && node.firstFailedFilter(requirements) == null
        ? List.of(node)
        : model.candidates();
  }

  private void placeGroup(List<Task> group, ServiceSpec spec) {
    TaskRequirements requirements = model.prepare(SlotRequest.of(state, group.getFirst(), spec));
    List<Task> pending = new ArrayList<>();
    for (Task task : group) {
      VolumeUse.findHeld(state, task)
          .ifPresentOrElse(held -> awaitRelease(task, held, requirements), () -> pending.add(task));
    }
    placePreassigned(
        pending.stream().filter(task -> requiredNode(task) != null).toList(), requirements);
    List<Task> tasks = pending.stream().filter(task -> requiredNode(task) == null).toList();
    if (PreviousNode.isPreferredBy(spec)) {
      tasks = placeWithData(tasks, requirements);
    }
    tasks = tasks.stream().filter(task -> !placeWithSlotVolumes(task, requirements)).toList();
    if (tasks.isEmpty()) {
      return;
    }
    List<CandidateNode> nodes =
        CandidateNode.bestFeasible(
            candidatesFor(tasks.getFirst(), requirements), requirements, tasks.size());
    List<CandidateNode> lastResort = new ArrayList<>();
    nodes.removeIf(node -> node.node().hasDiskPressure() && lastResort.add(node));
    tasks = spread(tasks, nodes, requirements);
    if (!tasks.isEmpty()
        && !lastResort.isEmpty()
        && !data.expectsOtherNode(tasks.getFirst(), requirements)) {
      tasks = spread(tasks, CandidateNode.feasible(lastResort, requirements), requirements);
    }
    if (!tasks.isEmpty() && assignments.size() < limit) {
      Reason reason = UnschedulableReason.of(model.candidates(), requirements);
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
    return spread(rest, CandidateNode.feasible(nodes, requirements), requirements, _ -> true);
  }

  /** A node takes no further task once it fails the given condition. */
  private List<Task> spread(
      List<Task> tasks,
      List<CandidateNode> nodes,
      TaskRequirements requirements,
      Predicate<CandidateNode> takesMore) {
    SpreadTree tree = model.spreadTree(nodes, requirements);
    int placed = 0;
    while (placed < tasks.size() && assignments.size() < limit) {
      if (placed > 0 && requirements.terms().assignmentAffectsOtherNodes()) {
        nodes = CandidateNode.feasible(nodes, requirements);
        nodes.removeIf(takesMore.negate());
        tree = model.spreadTree(nodes, requirements);
      }
      Task task = tasks.get(placed);
      @Nullable CandidateNode chosen =
          tree.selectNode(node -> {
            assign(task, node, List.of(), requirements);
            return node.hasCapacityFor(requirements) && takesMore.test(node);
          });
      if (chosen == null) {
        break;
      }
      placed++;
    }
    return tasks.subList(placed, tasks.size());
  }

  /**
   * Schedules the tasks that have pinned volumes or can return to their previous node. Returns the
   * remaining tasks.
   */
  private List<Task> placeWithData(List<Task> tasks, TaskRequirements requirements) {
    List<Task> remaining = new ArrayList<>();
    for (Task task : tasks) {
      if (assignments.size() >= limit) {
        break;
      }
      switch (data.choose(task, requirements, candidatesFor(task, requirements))) {
        case DataPlacement.Assign it -> assign(task, it.node(), it.volumes(), requirements);
        case DataPlacement.Hold it -> hold(task, it.reason(), it.obstacle());
        case DataPlacement.Unconfined _ -> remaining.add(task);
      }
    }
    return remaining;
  }

  /** Reserves the resources and host ports of a displaced task for the rest of this pass. */
  private void awaitRelease(Task task, Volume held, TaskRequirements requirements) {
    hold(task, VolumeWaitReasons.held(held), Obstacle.VOLUME_UNAVAILABLE);
    @Nullable CandidateNode node = model.findCandidate(held.node()).orElse(null);
    if (node != null && task.displacement()) {
      model.assign(SlotRequest.of(state, task, requirements.spec()), node, requirements);
    }
  }

  /** Schedules a task where its slot's volumes are, and returns whether that node suits it. */
  private boolean placeWithSlotVolumes(Task task, TaskRequirements requirements) {
    Optional<CandidateNode> home =
        new SlotVolumeHandover(state, now, task)
            .home()
            .flatMap(model::findCandidate)
            .filter(
                node -> assignments.size() < limit && node.firstFailedFilter(requirements) == null);
    home.ifPresent(node -> assign(task, node, List.of(), requirements));
    return home.isPresent();
  }

  /** Assigns a task to a node, or holds it until the volumes of its slot are available there. */
  private void assign(
      Task task, CandidateNode node, List<String> names, TaskRequirements requirements) {
    SlotVolumeHandover.Outcome handover =
        awaitsHandovers
            ? new SlotVolumeHandover(state, now, task).to(node.node())
            : SlotVolumeHandover.Outcome.NOTHING;
    slotVolumes.addAll(handover.changed());
    SlotVolumeHandover.@Nullable Wait wait = handover.pending();
    // The tasks whose volumes are on their way must not all choose the same node.
    if (wait == null || wait.reason().is(ReasonCode.VOLUME_MOVING)) {
      model.assign(SlotRequest.of(state, task, requirements.spec()), node, requirements);
    }
    if (wait == null) {
      volumes.recordAssignment(task, node.node(), names);
      hostPaths.recordAssignment(task, node.node());
      assignments.add(
          new Assignment(
              task,
              node.node(),
              Stream.concat(names.stream(), handover.bound().stream()).toList()));
    } else {
      boolean routine =
          wait.reason().is(ReasonCode.VOLUME_IN_USE)
              || wait.reason().is(ReasonCode.VOLUME_MOVING)
              || wait.reason().is(ReasonCode.PREDECESSOR_STOPPING);
      hold(task, wait.reason(), routine ? Obstacle.VOLUME_IN_USE : Obstacle.VOLUME_UNAVAILABLE);
      Optional.ofNullable(wait.until()).ifPresent(deadlines::add);
    }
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
   * Schedules the tasks that have a required node: those of global services, global jobs and moves.
   * They must pass the same filters as other tasks.
   */
  private void placePreassigned(List<Task> tasks, TaskRequirements requirements) {
    Map<Reason, List<Task>> pending = new LinkedHashMap<>();
    for (Task task : tasks) {
      if (assignments.size() >= limit) {
        break;
      }
      @Nullable CandidateNode node = model.findCandidate(requiredNode(task)).orElse(null);
      if (node != null && node.firstFailedFilter(requirements) == null) {
        assign(task, node, List.of(), requirements);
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
}

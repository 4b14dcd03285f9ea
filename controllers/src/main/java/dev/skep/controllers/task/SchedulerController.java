package dev.skep.controllers.task;

import dev.skep.api.model.Cluster;
import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.value.Kind;
import dev.skep.api.volume.Standbys;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import dev.skep.controllers.WaitReason;
import dev.skep.controllers.placement.Placement;
import dev.skep.controllers.placement.Placement.Assignment;
import dev.skep.controllers.placement.Placement.Obstacle;
import dev.skep.controllers.placement.Placement.Unschedulable;
import dev.skep.controllers.placement.RelatedServices;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Assigns each unassigned task to a node, or records why no node is suitable. */
public final class SchedulerController
    implements Controller<SchedulerController.Scope, ClusterState> {
  /**
   * Maximum number of assignments in one plan, which is about three quarters of the transaction
   * size limit.
   */
  public static final int MAX_ASSIGNMENTS = 5_000;

  /** Maximum number of wait reasons in one plan. */
  static final int MAX_WAIT_REASONS = 1_000;

  /**
   * Maximum number of assignment events, and of events about pending tasks, per plan. The limit
   * prevents them from pushing other events out of the history.
   */
  static final int MAX_EVENTS = 50;

  static final String EVENT_SOURCE = "task";
  private static final String ASSIGNED = "scheduler assigned task to node";
  private static final String CONFIRMED = "scheduler confirmed task can run on preassigned node";

  /**
   * The single reconciliation key of this controller, which covers all nodes and all unassigned
   * tasks.
   */
  public enum Scope {
    CLUSTER
  }

  @Override
  public Stream<Scope> allKeys(ClusterState state, Observations observations) {
    return Stream.of(Scope.CLUSTER);
  }

  @Override
  public Set<Scope> affectedKeys(Change change, ClusterState state) {
    boolean relevant =
        switch (change) {
          case Change.Created(Task task) -> !task.isNew();
          case Change.Created(Node ignored) -> true;
          case Change.Updated(Node before, Node after) -> !before.equals(after);
          // Reduced capacity cannot make a task schedulable, but it can change the wait reasons.
          case Change.Updated(Task before, Task after) ->
              before.occupiesNode() != after.occupiesNode()
                  || before.isNew() != after.isNew()
                  || !before.revision().equals(after.revision())
                  || (before.shouldRun()
                      && !after.shouldRun()
                      && (hasUnassignedMove(after, state)
                          || !RelatedServices.of(state, after).isEmpty()));
          case Change.Updated(Service before, Service after) ->
              !before.revision().equals(after.revision())
                  || before.isRemoving() != after.isRemoving();
          case Change.Deleted(Task task) -> task.node() != null;
          // Removing a node changes the wait reasons of pending tasks.
          case Change.Deleted(Node ignored) -> true;
          case Change.Updated(Cluster before, Cluster after) ->
              before.spec().encryptNetworks() != after.spec().encryptNetworks();
          // The wait reasons for volumes name the latest snapshot.
          default ->
              (change.resource() instanceof Volume && !Standbys.isRoundResult(change))
                  || change.resource() instanceof ScheduledBackup;
        };
    return relevant ? Set.of(Scope.CLUSTER) : Set.of();
  }

  /** Returns whether a task's slot has a task that waits for the target node of a move. */
  private static boolean hasUnassignedMove(Task task, ClusterState state) {
    return state
        .tasksInSlot(task.service(), task.slotKey())
        .anyMatch(other -> other.moveTarget() != null && other.node() == null && other.shouldRun());
  }

  @Override
  public Optional<ClusterState> observe(ClusterState state, Observations observations, Scope key) {
    return state.servicesWithUnassignedTasks().findAny().map(any -> state);
  }

  @Override
  public Plan plan(ClusterState state, Instant now) {
    Placement placement = Placement.of(state, now, MAX_ASSIGNMENTS);
    List<Mutation> mutations = new ArrayList<>();
    placement.volumes().stream().flatMap(SlotVolumeController::store).forEach(mutations::add);
    for (Assignment assignment : placement.assignments()) {
      mutations.add(
          new Mutation.AssignTask(
              assignment.task().id(),
              assignment.node().id(),
              assignment.task().slotNode() == null ? ASSIGNED : CONFIRMED,
              assignment.volumes()));
    }
    mutations.addAll(events(state, placement.assignments()));
    List<WaitReason> waitReasons = new ArrayList<>();
    boolean allReasonsAdded =
        addWaitReasons(state, placement.unschedulable(), waitReasons, mutations);
    boolean complete = placement.complete() && allReasonsAdded;
    return new Plan(
        Stream.concat(
                unchangedNodes(placement.assignments()).stream(),
                placement.volumes().stream().map(SlotVolumeController::unchanged))
            .toList(),
        mutations,
        complete ? nextTimeout(placement) : Optional.of(now),
        waitReasons);
  }

  private static Optional<Instant> nextTimeout(Placement placement) {
    return Stream.concat(
            placement.nextDecisionAt().stream(),
            placement.unschedulable().stream()
                .filter(group -> group.obstacle() == Obstacle.NODE_IN_USE)
                .map(group ->
                    group
                        .tasks()
                        .getFirst()
                        .meta()
                        .createdAt()
                        .plus(Placement.PREDECESSOR_TIMEOUT)))
        .min(Instant::compareTo);
  }

  /**
   * Returns preconditions that the selected nodes are unchanged, because the assignments depend on
   * their labels and availability. Resources and ports are validated by the state machine.
   */
  private static List<Precondition> unchangedNodes(List<Assignment> assignments) {
    return assignments.stream()
        .map(Assignment::node)
        .distinct()
        .map(Precondition::unchanged)
        .toList();
  }

  private static List<Mutation> events(ClusterState state, List<Assignment> assignments) {
    List<Mutation> events = new ArrayList<>();
    for (Assignment assignment : assignments.stream().limit(MAX_EVENTS).toList()) {
      Task task = assignment.task();
      String name = task.shortName(serviceName(state, task));
      String message =
          "assigned to node "
              + assignment.node().meta().name()
              + describeVolumes(assignment.volumes());
      events.add(
          new Mutation.EmitEvent(
              Event.of(
                  EVENT_SOURCE, Kind.TASK, task.id(), name, EventReason.TASK_ASSIGNED, message)));
    }
    int more = assignments.size() - MAX_EVENTS;
    if (more > 0) {
      Task last = assignments.getLast().task();
      String message =
          "assigned " + more + (more == 1 ? " more task" : " more tasks") + " in the same batch";
      events.add(
          new Mutation.EmitEvent(serviceEvent(state, last, EventReason.TASKS_ASSIGNED, message)));
    }
    return events;
  }

  private static String describeVolumes(List<String> names) {
    return switch (names.size()) {
      case 0 -> "";
      case 1 -> ", to which volume " + names.getFirst() + " is bound";
      default -> ", to which volumes " + String.join(", ", names) + " are bound";
    };
  }

  /** Adds the wait reasons that changed. Returns false if they do not all fit in one plan. */
  private static boolean addWaitReasons(
      ClusterState state,
      List<Unschedulable> unschedulable,
      List<WaitReason> waitReasons,
      List<Mutation> mutations) {
    int events = 0;
    for (Unschedulable group : unschedulable) {
      Optional<Reason> reason = Optional.of(group.reason());
      int capacity = MAX_WAIT_REASONS - waitReasons.size();
      List<Task> changed =
          group.tasks().stream()
              .filter(task -> !state.waitReason(task.id()).equals(reason))
              .limit(capacity + 1L)
              .toList();
      changed.stream()
          .limit(capacity)
          .forEach(task -> waitReasons.add(new WaitReason(Kind.TASK, task.id(), reason)));
      if (changed.size() > capacity) {
        return false;
      }
      // Tasks with volumes form one group each, so their events need a limit.
      if (!changed.isEmpty() && !isRoutineWait(group) && events++ < MAX_EVENTS) {
        mutations.add(pendingEvent(state, group));
      }
    }
    return true;
  }

  /** Returns whether a wait is part of normal operation, so that it needs no warning event. */
  private static boolean isRoutineWait(Unschedulable group) {
    return group.obstacle() == Obstacle.VOLUME_IN_USE
        || group.obstacle() == Obstacle.NODE_IN_USE
        || group.obstacle() == Obstacle.QUOTA_IN_USE
        || group.reason().has(ReasonCode.NODE_CONNECTING);
  }

  private static Mutation pendingEvent(ClusterState state, Unschedulable group) {
    Task first = group.tasks().getFirst();
    Reason detail = ReasonCode.TASKS_PENDING.of(group.tasks().size()).causedBy(group.reason());
    EventReason reason =
        group.obstacle() == Obstacle.NO_SUITABLE_NODE
            ? EventReason.NO_SUITABLE_NODE
            : EventReason.WAITING_FOR_VOLUME;
    return new Mutation.EmitEvent(serviceEvent(state, first, reason, "").withDetail(detail));
  }

  private static Event serviceEvent(
      ClusterState state, Task task, EventReason reason, String message) {
    String name = serviceName(state, task);
    return Event.of(EVENT_SOURCE, Kind.SERVICE, task.service(), name, reason, message);
  }

  private static String serviceName(ClusterState state, Task task) {
    return state.service(task.service()).map(Service::meta).map(m -> m.name()).orElse("");
  }
}

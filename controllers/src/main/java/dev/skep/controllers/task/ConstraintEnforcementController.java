package dev.skep.controllers.task;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import dev.skep.controllers.placement.EvictionReason;
import dev.skep.controllers.slots.PlacedTask;
import dev.skep.controllers.slots.Slot;
import dev.skep.controllers.slots.SlotId;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Evicts a task when its node's labels, role or resources no longer meet the task's requirements.
 */
public final class ConstraintEnforcementController
    implements Controller<Id, ConstraintEnforcementController.View> {

  /**
   * The observed state of a service whose tasks are on nodes that no longer meet their
   * requirements.
   *
   * @param misplaced the misplaced tasks, in slot order
   * @param evictionsInProgress the creation time of the replacement task for each eviction in
   *     progress
   */
  public record View(List<MisplacedTask> misplaced, List<Instant> evictionsInProgress) {}

  /**
   * A task whose node no longer satisfies its constraints or reservations.
   *
   * @param eviction the eviction that moves the task
   * @param notBefore the earliest time at which the eviction can begin
   * @param isNewest whether this is the newest desired task in its slot, which means that it has no
   *     replacement yet
   * @param replacementUnschedulable whether its replacement cannot be scheduled
   */
  public record MisplacedTask(
      Eviction eviction, Instant notBefore, boolean isNewest, boolean replacementUnschedulable) {}

  @Override
  public Stream<Id> allKeys(ClusterState state, Observations observations) {
    return state.services().map(Service::id);
  }

  @Override
  public Set<Id> affectedKeys(Change change, ClusterState state) {
    return switch (change) {
      case Change.Updated(Node before, Node after) when affectsPlacement(before, after) ->
          state.tasksOnNode(after.id()).map(Task::service).collect(Collectors.toSet());
      case Change.Updated(Service before, Service after)
          when !before.revision().equals(after.revision()) ->
          Set.of(after.id());
      // An eviction can proceed once its replacement task is running or is found to be
      // unschedulable.
      case Change.Updated(Task before, Task after)
          when before.state() != after.state() && !TaskState.RUNNING.isAfter(after.state()) ->
          isInitialStart(change, state) && isSatisfied(after, state)
              ? Set.of()
              : Set.of(after.service());
      case Change.WaitReasonChanged(var kind, Id object, String ignored) ->
          state.task(object).map(task -> Set.of(task.service())).orElse(Set.of());
      default -> Set.of();
    };
  }

  /**
   * Returns whether the change is the initial start of a task, as opposed to the start of a
   * replacement. This cannot be determined if the task history limit is 0 or 1.
   */
  private static boolean isInitialStart(Change change, ClusterState state) {
    int historyLimit = state.settings().taskHistoryLimit();
    return (historyLimit < 0 || historyLimit > 1) && SlotId.isFirstStart(change, state);
  }

  /**
   * Returns whether a task's node meets its placement requirements. The constraints can change
   * between the scheduling decision and its commit.
   */
  private static boolean isSatisfied(Task task, ClusterState state) {
    return !new ConstraintViolations(state).contains(PlacedTask.of(task, state));
  }

  /** Returns whether a node changed in a way that can affect constraints or reservations. */
  private static boolean affectsPlacement(Node before, Node after) {
    return !before.meta().labels().equals(after.meta().labels())
        || before.role() != after.role()
        || ConstraintViolations.isEnforced(before) != ConstraintViolations.isEnforced(after)
        || !before.status().address().equals(after.status().address())
        || !before.description().equals(after.description());
  }

  @Override
  public Optional<View> observe(ClusterState state, Observations observations, Id key) {
    return state
        .service(key)
        .filter(service -> !service.isRemoving())
        .flatMap(service -> view(state, observations, key));
  }

  private static Optional<View> view(ClusterState state, Observations observations, Id service) {
    ConstraintViolations violations = new ConstraintViolations(state);
    if (state
        .tasksOfService(service)
        .noneMatch(task -> violations.contains(PlacedTask.of(task, state)))) {
      return Optional.empty();
    }
    List<Slot> slots = Slot.all(state, service);
    List<MisplacedTask> misplaced = new ArrayList<>();
    for (Slot slot : slots) {
      List<PlacedTask> desiredTasks = slot.desiredTasks();
      for (PlacedTask placed : desiredTasks) {
        if (violations.contains(placed)) {
          misplacedTask(state, observations, desiredTasks, placed).ifPresent(misplaced::add);
        }
      }
    }
    return Optional.of(new View(misplaced, evictionsInProgress(state, slots)));
  }

  private static Optional<MisplacedTask> misplacedTask(
      ClusterState state,
      Observations observations,
      List<PlacedTask> desiredTasks,
      PlacedTask placed) {
    Task newest = desiredTasks.getLast().task();
    return SlotView.forEviction(state, observations, SlotId.of(newest))
        .filter(slot -> !slot.isOfEarlierRun(placed.task()))
        .map(slot -> new Eviction(slot, placed, EvictionReason.CONSTRAINTS_NOT_MET))
        .map(eviction ->
            new MisplacedTask(
                eviction,
                eviction.notBefore(state),
                newest.equals(placed.task()),
                state.waitReason(newest.id()).isPresent()));
  }

  /**
   * Returns the creation times of the replacement tasks that are scheduled or awaiting scheduling
   * but are not yet running.
   */
  private static List<Instant> evictionsInProgress(ClusterState state, List<Slot> slots) {
    return slots.stream()
        .filter(slot ->
            slot.desiredTasks().size() > 1
                || slot.tasks().stream()
                    .anyMatch(other -> EvictionReason.of(other.task(), state).isPresent()))
        .flatMap(slot -> slot.current().stream())
        .map(PlacedTask::task)
        .filter(task -> task.shouldRun() && TaskState.RUNNING.isAfter(task.state()))
        .filter(task -> state.waitReason(task.id()).isEmpty())
        .map(task -> task.meta().createdAt())
        .toList();
  }

  @Override
  public Plan plan(View view, Instant now) {
    List<Mutation> mutations = new ArrayList<>();
    Set<Precondition> preconditions = new LinkedHashSet<>();
    List<Instant> requeueTimes = new ArrayList<>();
    long activeEvictions =
        view.evictionsInProgress().stream()
            .filter(createdAt -> now.isBefore(createdAt.plus(Eviction.REPLACEMENT_TIMEOUT)))
            .count();
    for (MisplacedTask misplacedTask : view.misplaced()) {
      Eviction eviction = misplacedTask.eviction();
      Instant dueAt =
          misplacedTask.isNewest() ? misplacedTask.notBefore() : stopDeadline(misplacedTask);
      boolean running = eviction.evicted().task().state() == TaskState.RUNNING;
      if (now.isBefore(dueAt)) {
        requeueTimes.add(dueAt);
      } else if (misplacedTask.isNewest()
          && running
          && activeEvictions >= Eviction.MAX_CONCURRENT_PER_SERVICE) {
        requeueTimes.add(now.plus(Eviction.REPLACEMENT_TIMEOUT));
      } else {
        activeEvictions += misplacedTask.isNewest() && running ? 1 : 0;
        mutations.addAll(misplacedTask.isNewest() ? eviction.begin() : eviction.finish());
        preconditions.addAll(eviction.preconditions());
      }
    }
    return new Plan(
        List.copyOf(preconditions),
        mutations,
        requeueTimes.stream().min(Instant::compareTo),
        List.of());
  }

  /**
   * Returns the time at which the evicted task must stop. It stops immediately if its replacement
   * cannot be scheduled.
   */
  private static Instant stopDeadline(MisplacedTask misplacedTask) {
    Instant deadline = misplacedTask.eviction().replacementDeadline().orElse(Instant.MIN);
    return misplacedTask.replacementUnschedulable() ? Instant.MIN : deadline;
  }
}

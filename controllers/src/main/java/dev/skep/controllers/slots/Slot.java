package dev.skep.controllers.slots;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.TaskState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A position in a service, identified by a number or a node, together with all its tasks.
 *
 * @param key the key that identifies the slot within the service
 * @param label the name used in messages: the slot number or the node's hostname
 * @param tasks the tasks, oldest first, including those that are waiting to be deleted; empty if
 *     the slot has never been used
 */
public record Slot(SlotKey key, String label, List<PlacedTask> tasks) {
  /** Maximum number of slots listed in one message. Additional slots are only counted. */
  private static final int MAX_LISTED_SLOTS = 20;

  /**
   * Orders tasks by creation, oldest first. Each commit has a distinct version, so there are no
   * ties within a slot.
   */
  private static final Comparator<PlacedTask> BY_AGE =
      Comparator.comparingLong((PlacedTask candidate) -> candidate.task().meta().version())
          .thenComparing(candidate -> candidate.task().id());

  /** Returns a slot with all its tasks in the given state. */
  public static Slot of(ClusterState state, SlotId id) {
    List<PlacedTask> tasks = new ArrayList<>();
    state
        .tasksInSlot(id.service(), id.key())
        .forEach(task -> tasks.add(PlacedTask.of(task, state)));
    return of(state, id.key(), tasks);
  }

  /** Returns the slots of a service that have tasks, sorted by key. */
  public static List<Slot> all(ClusterState state, Id service) {
    TreeMap<SlotKey, List<PlacedTask>> bySlot = new TreeMap<>();
    state
        .tasksOfService(service)
        .forEach(task ->
            bySlot
                .computeIfAbsent(task.slotKey(), key -> new ArrayList<>(1))
                .add(PlacedTask.of(task, state)));
    List<Slot> slots = new ArrayList<>(bySlot.size());
    bySlot.forEach((key, tasks) -> slots.add(of(state, key, tasks)));
    return slots;
  }

  private static Slot of(ClusterState state, SlotKey key, List<PlacedTask> tasks) {
    if (tasks.size() > 1) {
      tasks.sort(BY_AGE);
    }
    String label =
        Optional.ofNullable(key.node())
            .flatMap(state::node)
            .map(node -> node.meta().name())
            .orElseGet(key::toString);
    return new Slot(key, label, tasks);
  }

  /** Returns an empty numbered slot. */
  public static Slot unused(int number) {
    SlotKey key = SlotKey.numbered(number);
    return new Slot(key, key.toString(), List.of());
  }

  /** Returns an empty slot for a node. */
  public static Slot unused(Node node) {
    return new Slot(SlotKey.forNode(node.id()), node.meta().name(), List.of());
  }

  /**
   * Creates the next task of a slot. Its ID is derived from the ID of the slot's newest task, so
   * only one replacement is created even if it is planned repeatedly or by several controllers.
   *
   * @param newest the most recently created task in the slot, in any state
   * @param revision the service revision that the new task runs
   * @param desired {@code ready} if the task must wait, otherwise {@code running}
   */
  public static Task replacement(TaskIds ids, Task newest, Id revision, TaskState desired) {
    return Task.pending(ids.after(newest), newest.service(), revision, newest.slotKey(), desired)
        .withCanary(newest.canary());
  }

  /** Returns whether the slot runs a canary instead of one of the service's replicas. */
  public boolean isCanary() {
    return !tasks.isEmpty() && tasks.getLast().task().canary() && !retainedTasks().isEmpty();
  }

  /** Returns the tasks that are not marked for removal, except those of abandoned moves. */
  public List<PlacedTask> retainedTasks() {
    return filterTasks(
        candidate -> !candidate.isMarkedForRemoval() && !candidate.task().isAbandonedMove());
  }

  /** Returns all tasks that are not marked for removal. */
  List<PlacedTask> removableTasks() {
    return filterTasks(candidate -> !candidate.isMarkedForRemoval());
  }

  /**
   * Returns whether a rebalance is moving the slot: its newest desired task was created for another
   * node, and the previous task is still desired. The rebalance decides which of them is kept.
   */
  public boolean isMoving() {
    List<PlacedTask> desiredTasks = desiredTasks();
    return desiredTasks.size() > 1 && desiredTasks.getLast().task().moveTarget() != null;
  }

  /** Returns the desired tasks, oldest first. There are two during a start-first update. */
  public List<PlacedTask> desiredTasks() {
    return filterTasks(candidate -> candidate.task().shouldRun());
  }

  /** Filters the tasks. The list is not copied in the common case that all of them match. */
  private List<PlacedTask> filterTasks(Predicate<PlacedTask> predicate) {
    int count = 0;
    for (PlacedTask placed : tasks) {
      count += predicate.test(placed) ? 1 : 0;
    }
    return count == tasks.size() ? tasks : tasks.stream().filter(predicate).toList();
  }

  /**
   * Returns the task that represents the slot: the newest desired task, or otherwise the newest
   * task.
   */
  public Optional<PlacedTask> current() {
    return newestDesired()
        .or(() ->
            retainedTasks().isEmpty() ? Optional.empty() : Optional.of(retainedTasks().getLast()));
  }

  /** Returns the newest desired task. */
  public Optional<PlacedTask> newestDesired() {
    List<PlacedTask> desiredTasks = desiredTasks();
    return desiredTasks.isEmpty() ? Optional.empty() : Optional.of(desiredTasks.getLast());
  }

  /** Returns whether the newest desired task is running and ready. */
  public boolean isRunning() {
    return newestDesired()
        .filter(candidate -> candidate.task().state() == TaskState.RUNNING)
        .filter(candidate -> !candidate.task().status().awaitsReadiness())
        .isPresent();
  }

  /**
   * Returns whether the slot has a task that {@linkplain ClusterState#awaitsNode awaits its node}.
   */
  public boolean awaitsNode() {
    return key.isNode()
        && tasks.stream().anyMatch(placed -> placed.node().filter(Node::isDown).isPresent());
  }

  /** Returns whether any desired task is running. */
  public boolean hasRunningTask() {
    return desiredTasks().stream().anyMatch(placed -> placed.task().state() == TaskState.RUNNING);
  }

  /** Returns whether the newest task is not allowed to start yet, and no earlier one has run. */
  public boolean awaitsFirstStart() {
    return newestDesired().filter(it -> it.task().desired() == TaskState.READY).isPresent()
        && retainedTasks().stream().noneMatch(placed -> placed.task().wasAttempted());
  }

  /** Returns whether any task has run with the revision of the newest retained task. */
  public boolean hasRunNewestRevision() {
    List<PlacedTask> retained = retainedTasks();
    return !retained.isEmpty() && hasRun(retained.getLast().task().revision());
  }

  /** Returns whether a retained task has run with the given revision. */
  public boolean hasRun(Id revision) {
    return retainedTasks().stream()
        .map(PlacedTask::task)
        .anyMatch(task -> task.revision().equals(revision) && task.status().runningSince() != null);
  }

  /**
   * Returns the revisions of the desired tasks that have run in this slot. This includes the
   * revision of a task that is restarting.
   */
  public Stream<Id> provenRevisions() {
    return desiredTasks().stream()
        .map(placed -> placed.task().revision())
        .filter(revision ->
            tasks.stream()
                .map(PlacedTask::task)
                .anyMatch(task ->
                    task.revision().equals(revision) && task.status().runningSince() != null));
  }

  /**
   * Returns whether the current rollout has yet to update this slot. A slot whose new task was
   * abandoned counts as updated, because keeping the previous task is better than retrying forever.
   */
  public boolean isOutdated(RolloutAttempts attempts) {
    List<PlacedTask> retainedTasks = retainedTasks();
    return !retainedTasks.isEmpty()
        && !attempts.includes(retainedTasks.getLast().task())
        && findUpToDateTask(attempts.equivalentRevisions()).isEmpty();
  }

  /**
   * Returns whether the current rollout abandoned this slot, leaving its previous task in place.
   */
  public boolean isAbandonedByRollout(RolloutAttempts attempts) {
    List<PlacedTask> desiredTasks = desiredTasks();
    return !desiredTasks.isEmpty()
        && attempts.includes(retainedTasks().getLast().task())
        && desiredTasks.stream()
            .noneMatch(
                candidate -> attempts.equivalentRevisions().contains(candidate.task().revision()));
  }

  /**
   * Returns the newest desired task that has one of the given revisions and does not need to be
   * replaced.
   */
  public Optional<PlacedTask> findUpToDateTask(Set<Id> revisions) {
    return desiredTasks().reversed().stream()
        .filter(candidate ->
            revisions.contains(candidate.task().revision()) && !candidate.needsReplacement())
        .findFirst();
  }

  /** Returns whether the restart controller is responsible for replacing the slot's task. */
  public boolean isRestarting() {
    return newestDesired().filter(PlacedTask::needsReplacement).isPresent();
  }

  /** Returns whether the container of any task in the slot might be running. */
  public boolean hasPossiblyRunningTask() {
    return tasks.stream().anyMatch(PlacedTask::mayBeRunning);
  }

  /**
   * Formats a non-empty list of slots for a message, for example {@code slots 1, 2, 5} or {@code
   * node worker-1}.
   */
  public static String describe(List<Slot> slots) {
    String noun = slots.getFirst().key().isNode() ? "node" : "slot";
    String labels =
        slots.stream().limit(MAX_LISTED_SLOTS).map(Slot::label).collect(Collectors.joining(", "));
    int omitted = slots.size() - MAX_LISTED_SLOTS;
    return noun
        + (slots.size() == 1 ? " " : "s ")
        + labels
        + (omitted > 0 ? " and " + omitted + " more" : "");
  }
}

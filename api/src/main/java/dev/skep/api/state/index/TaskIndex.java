package dev.skep.api.state.index;

import dev.skep.api.Id;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.TaskState;
import io.vavr.collection.HashMap;
import io.vavr.collection.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Indexes tasks by slot, node, and scheduling state, and tracks each node's reservations.
 *
 * @param bySlot all tasks, by service and slot
 * @param byNode the assigned tasks, by node
 * @param reservations the reservations, by node
 * @param unassigned the tasks that are waiting to be scheduled, by service
 * @param awaitingAddresses the tasks that are waiting for address allocation, by service
 */
public record TaskIndex(
    Map<Id, SlotTasks> bySlot,
    IdMultimap<Id> byNode,
    Map<Id, NodeReservations> reservations,
    IdMultimap<Id> unassigned,
    IdMultimap<Id> awaitingAddresses) {

  static final TaskIndex EMPTY =
      new TaskIndex(
          HashMap.empty(),
          IdMultimap.empty(),
          HashMap.empty(),
          IdMultimap.empty(),
          IdMultimap.empty());

  TaskIndex added(Task task, ServiceSpec spec) {
    SlotTasks slots = slotsOf(task.service()).with(task.slotKey(), task.id());
    return update(bySlot.put(task.service(), slots), task.id(), null, task, spec);
  }

  TaskIndex removed(Task task, ServiceSpec spec) {
    SlotTasks remaining = slotsOf(task.service()).without(task.slotKey(), task.id());
    Map<Id, SlotTasks> slots =
        remaining.isEmpty() ? bySlot.remove(task.service()) : bySlot.put(task.service(), remaining);
    return update(slots, task.id(), task, null, spec);
  }

  /**
   * Returns the index updated for a task whose slot is unchanged. This is the hot path for task
   * assignments.
   */
  TaskIndex replaced(Task before, Task after, ServiceSpec spec) {
    return update(bySlot, after.id(), before, after, spec);
  }

  /** Returns whether both tasks have the same service, slot, and revision. */
  static boolean hasSameSlotAndRevision(Task before, Task after) {
    return before.slot() == after.slot()
        && Objects.equals(before.slotNode(), after.slotNode())
        && before.service().equals(after.service())
        && before.revision().equals(after.revision());
  }

  /**
   * Returns whether two versions of a task in the same slot have identical index entries, as is the
   * case after most status reports.
   */
  static boolean hasSameIndexEntries(Task before, Task after) {
    return Objects.equals(before.node(), after.node())
        && before.shouldRun() == after.shouldRun()
        && before.occupiesNode() == after.occupiesNode()
        && before.holdsAddresses() == after.holdsAddresses()
        && before.isNew() == after.isNew()
        && isUnassigned(before) == isUnassigned(after);
  }

  private TaskIndex update(
      Map<Id, SlotTasks> slots,
      Id id,
      @Nullable Task before,
      @Nullable Task after,
      ServiceSpec spec) {
    return new TaskIndex(
        slots,
        byNode.move(nodeOf(before), nodeOf(after), id),
        updateReservations(updateReservations(reservations, before, spec, -1), after, spec, 1),
        unassigned.move(
            serviceOf(before, TaskIndex::isUnassigned),
            serviceOf(after, TaskIndex::isUnassigned),
            id),
        awaitingAddresses.move(serviceOf(before, Task::isNew), serviceOf(after, Task::isNew), id));
  }

  private static @Nullable Id nodeOf(@Nullable Task task) {
    return task == null ? null : task.node();
  }

  /** Returns the task's service ID if the task matches the predicate, or null otherwise. */
  private static @Nullable Id serviceOf(@Nullable Task task, Predicate<Task> predicate) {
    return task != null && predicate.test(task) ? task.service() : null;
  }

  private static Map<Id, NodeReservations> updateReservations(
      Map<Id, NodeReservations> current, @Nullable Task task, ServiceSpec spec, int sign) {
    @Nullable Id node = nodeOf(task);
    if (task == null || node == null || !task.occupiesNode()) {
      return current;
    }
    NodeReservations before = current.getOrElse(node, NodeReservations.NONE);
    NodeReservations after = before.adjust(spec, task.shouldRun(), sign);
    return after.equals(NodeReservations.NONE) ? current.remove(node) : current.put(node, after);
  }

  private static boolean isUnassigned(Task task) {
    return task.node() == null
        && task.shouldRun()
        && !task.state().isTerminal()
        && task.state() != TaskState.NEW;
  }

  private SlotTasks slotsOf(Id service) {
    return bySlot.getOrElse(service, SlotTasks.EMPTY);
  }

  /** Returns the task IDs of a service, sorted by slot. */
  public Stream<Id> forService(Id service) {
    return slotsOf(service).all();
  }

  /** Returns the IDs of the tasks in one slot of a service. */
  public Stream<Id> inSlot(Id service, SlotKey slot) {
    return slotsOf(service).inSlot(slot);
  }

  /** Returns the resources and host ports that a node's tasks have reserved. */
  public NodeReservations reservationsOf(Id node) {
    return reservations.getOrElse(node, NodeReservations.NONE);
  }
}

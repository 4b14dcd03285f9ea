package dev.skep.controllers.slots;

import dev.skep.api.Id;
import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Reason;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.value.Kind;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.Plan;
import dev.skep.controllers.WaitReason;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Collects the changes to a service's slots during one reconciliation pass. */
public final class SlotChanges {
  /**
   * Maximum number of tasks created or stopped in one plan, so that the plan fits in one
   * transaction.
   */
  public static final int MAX_TASKS_PER_PLAN = 1_000;

  private final String controller;
  private final ServiceSlots view;
  private final Set<Precondition> preconditions = new LinkedHashSet<>();
  private final List<Mutation> mutations = new ArrayList<>();
  private int remainingCapacity = MAX_TASKS_PER_PLAN;

  /**
   * Creates an empty collector for a service.
   *
   * @param controller the name of the controller, used as the event source
   */
  public SlotChanges(String controller, ServiceSlots view) {
    this.controller = controller;
    this.view = view;
  }

  /** Returns how many more tasks this plan can create or stop. */
  public int remainingCapacity() {
    return remainingCapacity;
  }

  /** Returns whether no changes have been collected. */
  public boolean isEmpty() {
    return mutations.isEmpty();
  }

  /** Marks all tasks in the slots for removal, including their history. */
  public void remove(Collection<Slot> slots, EventReason reason, String message) {
    emitSlotEvent(
        slots.stream()
            .filter(slot -> setDesiredState(slot.removableTasks(), TaskState.REMOVE))
            .toList(),
        reason,
        message);
  }

  /** Shuts down the desired tasks in the slots. They are kept as history. */
  public void shutDown(Collection<Slot> slots, EventReason reason, String message) {
    emitSlotEvent(
        slots.stream()
            .filter(slot -> setDesiredState(slot.desiredTasks(), TaskState.SHUTDOWN))
            .toList(),
        reason,
        message);
  }

  /** Marks all tasks in a slot for removal, without recording an event. */
  public void removeWithoutEvent(Slot slot) {
    setDesiredState(slot.retainedTasks(), TaskState.REMOVE);
  }

  /** Shuts down the desired tasks in a slot, without recording an event. */
  public void shutDownWithoutEvent(Slot slot) {
    setDesiredState(slot.desiredTasks(), TaskState.SHUTDOWN);
  }

  /**
   * Sets the desired state of all the given tasks, or of none of them, so that an event about a
   * slot always applies to the whole slot. Only a history that can never fit in one plan is split
   * across several plans.
   *
   * @return whether all the tasks now have the desired state
   */
  private boolean setDesiredState(List<PlacedTask> tasks, TaskState desired) {
    boolean fits = tasks.size() <= remainingCapacity;
    if (tasks.isEmpty() || (!fits && tasks.size() <= MAX_TASKS_PER_PLAN)) {
      return false;
    }
    List<PlacedTask> batch = fits ? tasks : tasks.subList(0, remainingCapacity);
    for (PlacedTask placed : batch) {
      Task task = placed.task();
      boolean lostWork =
          desired == TaskState.SHUTDOWN
              && task.slotNode() != null
              && task.desired() == TaskState.COMPLETE
              && task.occupiesNode()
              && placed.isOnLostNode();
      add(
          new Mutation.SetDesiredState(
              task.id(), desired, lostWork ? Task.EvictionCause.NODE_LOST : null));
    }
    remainingCapacity -= batch.size();
    return fits;
  }

  /**
   * Creates a task in each free slot. The new task waits if an earlier task in the slot might still
   * be running, so that a slot never has two running tasks. All new tasks wait while the dependency
   * gate is closed, except those that recover the previous revision.
   */
  public void fill(List<Slot> slots, EventReason reason, String message) {
    Service service = view.service();
    for (Slot slot : slots) {
      boolean gated = !view.gate().isOpen() && view.revisionToRecover(slot).isEmpty();
      boolean mustWait = slot.hasPossiblyRunningTask() || gated || view.fenced();
      TaskState desired = mustWait ? TaskState.READY : view.spec().targetState();
      SlotKey key = slot.key();
      Id id = view.taskIds().forFreeSlot(service.id(), key, view.revision());
      add(
          new Mutation.Put(
              Task.pending(id, service.id(), view.revisionToFill(slot), key, desired)));
    }
    remainingCapacity -= slots.size();
    emitSlotEvent(slots, reason, message);
  }

  /** Creates a canary task with the current revision in each slot. The slots must be empty. */
  public void fillWithCanaries(List<Slot> slots) {
    Service service = view.service();
    for (Slot slot : slots) {
      Id id = view.taskIds().forFreeSlot(service.id(), slot.key(), view.revision());
      Task task = Task.pending(id, service.id(), service.revision(), slot.key(), TaskState.RUNNING);
      add(new Mutation.Put(task.withCanary(true)));
    }
    remainingCapacity -= slots.size();
    emitSlotEvent(
        slots,
        EventReason.CANARY_CREATED,
        "starting a canary of service revision " + service.number());
  }

  private void emitSlotEvent(List<Slot> slots, EventReason reason, String message) {
    if (!slots.isEmpty()) {
      event(reason, Slot.describe(slots) + ": " + message);
    }
  }

  /** Adds an arbitrary mutation. */
  public void add(Mutation mutation) {
    mutations.add(mutation);
  }

  /** Adds a precondition that the object is unchanged at commit time. */
  public void requireUnchanged(Resource resource) {
    preconditions.add(Precondition.unchanged(resource));
  }

  /** Records an event for the service. */
  public void event(EventReason reason, String message) {
    Service service = view.service();
    add(new Mutation.EmitEvent(Event.of(controller, service, reason, message)));
  }

  /** Adds an event that reports a wait or a failure of the service. */
  public void event(EventReason reason, Reason detail) {
    add(new Mutation.EmitEvent(Event.of(controller, view.service(), reason, detail)));
  }

  /** Returns a plan with all collected changes. The service's wait reason is left unchanged. */
  public Plan toPlan() {
    return toPlan(view.waitReason());
  }

  /**
   * Returns a plan with all collected changes.
   *
   * @param waitReason the service's wait reason, or empty to clear it
   */
  public Plan toPlan(Optional<Reason> waitReason) {
    if (!mutations.isEmpty()) {
      // If the service changes concurrently, plan again instead of creating tasks with the old
      // spec.
      requireUnchanged(view.service());
    }
    List<WaitReason> changed =
        waitReason.equals(view.waitReason())
            ? List.of()
            : List.of(new WaitReason(Kind.SERVICE, view.service().id(), waitReason));
    return new Plan(List.copyOf(preconditions), mutations, Optional.empty(), changed);
  }
}

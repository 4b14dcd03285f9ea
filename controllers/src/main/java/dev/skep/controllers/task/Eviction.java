package dev.skep.controllers.task;

import dev.skep.api.model.EventReason;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.util.Backoff;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.disruption.StopDecision;
import dev.skep.controllers.disruption.StopTime;
import dev.skep.controllers.placement.EvictionReason;
import dev.skep.controllers.slots.PlacedTask;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The eviction of one task from its node.
 *
 * @param slot the task's slot
 * @param evicted the task to evict, which is desired and assigned to a node
 * @param reason the reason for the eviction
 * @param decision when the task stops
 */
public record Eviction(
    SlotView slot, PlacedTask evicted, EvictionReason reason, StopDecision decision) {
  /**
   * Maximum time that a replacement which is still starting delays the service's other {@code
   * stop-first} evictions.
   */
  public static final Duration REPLACEMENT_TIMEOUT = StopTime.MIN_WAIT;

  /**
   * Maximum number of concurrent evictions per service, even if its update policy allows more, so
   * that its other tasks keep running.
   */
  public static final int MAX_CONCURRENT_PER_SERVICE = 10;

  /**
   * Delay between evictions from a slot. The maximum ensures that required evictions finish in
   * bounded time.
   */
  private static final Backoff BACKOFF = new Backoff(Duration.ofSeconds(5), Duration.ofMinutes(1));

  /**
   * Returns the earliest time at which this eviction can begin. It is delayed by earlier evictions
   * in the slot's history and by a failed attempt to replace this task.
   */
  public Instant notBefore(ClusterState state) {
    Task newest = slot.tasks().getLast().task();
    if (newest.state().isTerminal() && !newest.equals(evicted.task())) {
      return newest.status().at().plus(BACKOFF.initial());
    }
    long previousEvictions =
        slot.tasks().stream()
            .filter(placed -> EvictionReason.wasEvicted(placed.task(), state))
            .count();
    Instant created = evicted.task().meta().createdAt();
    if (previousEvictions == 0 || isDrain()) {
      return created;
    }
    return created.plus(BACKOFF.delayAfter(previousEvictions));
  }

  /**
   * Returns when the task must stop even if its replacement is not running, because its host shuts
   * down. Such an eviction ignores the update policy's limits, and does not wait for a replacement
   * that no node can run.
   */
  public Optional<Instant> shutdownDeadline() {
    boolean unschedulable =
        slot.waitReason().isPresent()
            && slot.newestDesired().filter(newest -> newest.task().node() == null).isPresent();
    return evicted.stopCause().deadline().map(deadline -> unschedulable ? Instant.EPOCH : deadline);
  }

  boolean isDrain() {
    return reason.cause() == Task.EvictionCause.NODE_DRAINED;
  }

  /**
   * Returns whether the replacement starts before the evicted task stops. This is not the case if
   * the slot already has two desired tasks, or if the replacement needs resources that the evicted
   * task holds on the same node.
   */
  boolean startsFirst() {
    long desiredCount = slot.tasks().stream().filter(placed -> placed.task().shouldRun()).count();
    return desiredCount == 1 && canOverlap() && mayReplace();
  }

  private boolean mayReplace() {
    return reason.needsReplacement() || slot.mayReplace(evicted);
  }

  private boolean canOverlap() {
    return decision instanceof StopDecision.AfterReplacement;
  }

  /** Returns the mutations that begin the eviction. */
  public List<Mutation> begin() {
    if (isDrain() && evicted.task().slotNode() != null) {
      return finish(); // A drained node gets no task of a global service.
    }
    return startsFirst() ? startReplacementFirst() : stopAndReplace();
  }

  /** Starts the replacement while the evicted task keeps running. */
  private List<Mutation> startReplacementFirst() {
    boolean mustWait =
        !slot.gate().isOpen()
            || !slot.awaitedDependencies().isEmpty()
            || slot.tasks().stream()
                .anyMatch(placed -> placed.mayBeRunning() && !placed.equals(evicted));
    Task next = createReplacement(mustWait ? TaskState.READY : slot.spec().targetState());
    return List.of(
        new Mutation.Put(next),
        event(reason.message() + "; it will be stopped once its replacement is running"));
  }

  /** Stops the evicted task and creates a replacement that waits for it. */
  private List<Mutation> stopAndReplace() {
    List<Mutation> mutations = new ArrayList<>(stop());
    if (mayReplace()) {
      mutations.add(new Mutation.Put(createReplacement(TaskState.READY)));
      mutations.add(event(reason.message() + "; its replacement will start after it has stopped"));
    } else {
      mutations.add(event(reason.message() + "; the restart policy does not allow a replacement"));
    }
    return mutations;
  }

  private Task createReplacement(TaskState desired) {
    return slot.createReplacement(evicted.task(), desired)
        .withDisplacement(reason.needsReplacement() || slot.isDisplacement(evicted));
  }

  /** Returns the mutations that complete a start-first eviction. */
  public List<Mutation> finish() {
    List<Mutation> mutations = new ArrayList<>(stop());
    mutations.add(event(reason.message() + "; stopping it now"));
    return mutations;
  }

  private List<Mutation> stop() {
    Task task = evicted.task();
    Mutation shutDown = new Mutation.SetDesiredState(task.id(), TaskState.SHUTDOWN, reason.cause());
    return isDrain()
        ? List.of(shutDown)
        : List.of(shutDown, new Mutation.SetWaitReason(Kind.TASK, task.id(), reason.detail()));
  }

  /**
   * Returns whether an evicted task that already has a replacement can stop. With {@code
   * start-first}, it waits until the replacement is running, however long that takes.
   */
  public boolean canFinish() {
    boolean waits =
        (canOverlap() && !slot.orderGivesWay())
            || (reason.needsReplacement()
                && slot.newestDesired().filter(it -> it.task().node() == null).isPresent());
    return !waits || (slot.slot().isRunning() && !slot.slot().isRestarting());
  }

  /**
   * Returns the commit preconditions for the eviction. They ensure that a concurrently deleted task
   * is not replaced and that a concurrently modified node is re-evaluated.
   */
  public List<Precondition> preconditions() {
    List<Precondition> conditions = new ArrayList<>();
    conditions.add(Precondition.unchanged(evicted.task()));
    evicted.node().map(Precondition::unchanged).ifPresent(conditions::add);
    return conditions;
  }

  private Mutation event(String message) {
    Task task = evicted.task();
    return slot.event(
        task, EventReason.TASK_EVICTED, "evicting " + slot.nameOf(task) + ": " + message);
  }
}

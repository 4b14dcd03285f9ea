package dev.skep.controllers.rollingupdate;

import dev.skep.api.model.Reason;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.FailureAction;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.Order;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.SlotKey;
import dev.skep.controllers.Observations;
import dev.skep.controllers.slots.PlacedTask;
import dev.skep.controllers.slots.PortWait;
import dev.skep.controllers.slots.RolloutAttempts;
import dev.skep.controllers.slots.Slot;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The evidence that an update still needs about its running new tasks. A slot that awaits it is in
 * progress and keeps its old task, so a failure needs no restart of the old version.
 *
 * @param monitoredAt when the first new task has been monitored, if skep has chosen to overlap the
 *     tasks and that time has not come
 * @param ports the waits for routed ports, including those that have failed the update
 */
record Evidence(Optional<Instant> monitoredAt, Map<SlotKey, PortWait> ports) {
  /** Limits how long a long monitoring period delays the other slots. */
  private static final Duration MAX_MONITOR = Duration.ofSeconds(30);

  static Evidence of(ClusterState state, Observations observations, Rollout rollout, Instant now) {
    boolean overlaps =
        rollout.service().spec().defaulted().updateOrder()
            && rollout.policy().order() == Order.START_FIRST
            && rollout.status().state() == UpdateStatus.State.UPDATING
            && !rollout.replacesFailingTasks();
    Duration monitor = Collections.min(List.of(rollout.policy().monitor(), MAX_MONITOR));
    Map<SlotKey, PortWait> ports = new TreeMap<>();
    for (Slot slot : rollout.slots()) {
      List<PlacedTask> tasks = slot.desiredTasks();
      Optional<PlacedTask> updated = firstNewTask(rollout, slot);
      if (updated.isPresent()) {
        PortWait.of(state, observations, updated.get()).ifPresent(it -> ports.put(slot.key(), it));
      } else if (tasks.size() > 1 && !slot.isMoving() && !isReverted(rollout, tasks)) {
        // The wait of an eviction or of an interrupted update fails nothing.
        PortWait.keeping(state, observations, tasks.getFirst(), tasks.getLast())
            .filter(it -> now.isBefore(it.deadline()))
            .ifPresent(it -> ports.put(slot.key(), it));
      }
    }
    int failures = (int) ports.values().stream().flatMap(it -> it.failure(now).stream()).count();
    boolean fails =
        rollout.policy().onFailure() != FailureAction.CONTINUE
            && rollout.exceedsFailureLimit(failures);
    ports
        .values()
        .removeIf(it -> !now.isBefore(it.deadline()) && !(fails && it.closed().isPresent()));
    return new Evidence(
        rollout.firstStart().map(it -> it.plus(monitor)).filter(it -> overlaps && now.isBefore(it)),
        ports);
  }

  /** Returns the task that has to show that the new spec works in a slot. */
  private static Optional<PlacedTask> firstNewTask(Rollout rollout, Slot slot) {
    return slot.newestDesired()
        .filter(it -> rollout.hasCreated(it.task()))
        .filter(it ->
            it.task().partOfRollout()
                || !rollout.service().attempts().includes(slot.desiredTasks().getFirst().task()));
  }

  private static boolean isReverted(Rollout rollout, List<PlacedTask> tasks) {
    RolloutAttempts attempts = rollout.service().attempts();
    return attempts.includes(tasks.getFirst().task()) && !attempts.includes(tasks.getLast().task());
  }

  /** Returns whether the evidence about a slot is incomplete. */
  boolean isAwaitedBy(Slot slot) {
    List<PlacedTask> tasks = slot.desiredTasks();
    return ports.containsKey(slot.key())
        || (monitoredAt.isPresent()
            && tasks.size() == 2
            && tasks.getLast().task().status().runningSince() != null
            && tasks.getLast().task().partOfRollout()
            && tasks.getFirst().task().isServing()
            && !tasks.getFirst().needsReplacement());
  }

  /** Returns when the evidence may be complete. */
  Optional<Instant> recheckAt(Instant now) {
    return ports.values().stream().anyMatch(it -> now.isBefore(it.deadline()))
        ? Optional.of(now.plus(PortWait.RECHECK_INTERVAL))
        : monitoredAt;
  }

  /** Returns the closed port for which the update waits. */
  Optional<Reason> waitReason() {
    return ports.values().stream().flatMap(it -> it.reason().stream()).findFirst();
  }

  /** Returns the closed port that fails the update. */
  Optional<Reason> failure(Instant now) {
    return ports.values().stream().flatMap(it -> it.failure(now).stream()).findFirst();
  }
}

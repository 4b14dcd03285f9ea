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
import dev.skep.controllers.slots.Slot;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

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
    for (Slot slot : rollout.status().isRollback() ? List.<Slot>of() : rollout.slots()) {
      portWait(state, observations, rollout, slot).ifPresent(it -> ports.put(slot.key(), it));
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

  /** A restart does not extend the time of a slot that still depends on its old task. */
  private static Optional<PortWait> portWait(
      ClusterState state, Observations observations, Rollout rollout, Slot slot) {
    return slot.newestDesired()
        .filter(it -> rollout.hasCreated(it.task()))
        .filter(it ->
            it.task().partOfRollout() || !rollout.hasCreated(slot.desiredTasks().getFirst().task()))
        .flatMap(it -> PortWait.of(state, observations, it))
        .map(wait ->
            slot.tasks().stream()
                .map(PlacedTask::task)
                .filter(task -> wait.closed().isPresent() && rollout.hasCreated(task))
                .flatMap(task -> Stream.ofNullable(task.status().runningSince()))
                .findFirst()
                .map(
                    first -> new PortWait(wait.task(), wait.closed(), first.plus(PortWait.TIMEOUT)))
                .orElse(wait));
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

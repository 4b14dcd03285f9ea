package dev.skep.controllers.disruption;

import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.Order;
import dev.skep.api.model.Task;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.HostPathPins;
import dev.skep.api.state.OneTimeWork;
import dev.skep.api.value.TaskState;
import dev.skep.api.volume.Switchovers;
import dev.skep.controllers.placement.AddressHandover;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Decides when a task stops (docs/internals/stops.md). */
public final class StopRules {
  private StopRules() {}

  /** Returns when a task stops, if its replacement has the current spec of its service. */
  public static StopDecision decide(ClusterState state, StopCause cause, Task task) {
    return state
        .spec(task.service())
        .map(spec -> decide(state, cause, task, spec))
        .orElseGet(StopDecision.Now::new);
  }

  /**
   * Returns when a task stops. The first rule that applies decides.
   *
   * @param next the spec of the task's replacement
   */
  public static StopDecision decide(
      ClusterState state, StopCause cause, Task task, ServiceSpec next) {
    @Nullable Node node = Optional.ofNullable(task.node()).flatMap(state::node).orElse(null);
    if (node == null || node.isDown()) {
      return new StopDecision.Now();
    }
    Optional<VolumeStatus> volume = VolumeStatus.of(task, state);
    if (!(cause instanceof StopCause.Rollout) && hasBegunOneTimeWork(state, task, volume)) {
      return awaitCompletion(state, cause);
    } else if (task.state() != TaskState.RUNNING
        || volume.filter(VolumeStatus::displaced).isPresent()) {
      return new StopDecision.Now();
    } else if (handsOver(state, cause, task, node)) {
      return new StopDecision.AfterHandover();
    } else if (startsFirst(state, cause, task, next, volume)) {
      return new StopDecision.AfterReplacement();
    } else if (cause instanceof StopCause.Shutdown) {
      return cause
          .deadline()
          .filter(_ -> next.replicas().isPresent() && isLastReplica(state, task))
          .<StopDecision>map(StopDecision.ByDeadline::new)
          .orElseGet(StopDecision.Now::new);
    }
    return BudgetLimit.covers(state, task.service())
        ? new StopDecision.WithinBudget()
        : new StopDecision.Now();
  }

  /**
   * Returns whether only this task serves, while that of another slot is starting. If all replicas
   * are on hosts that shut down, the one in the first slot counts as the last.
   */
  private static boolean isLastReplica(ClusterState state, Task task) {
    return task.isServing()
        && !task.canary()
        && otherSlots(state, task).noneMatch(other -> outlasts(state, other, task))
        && otherSlots(state, task).anyMatch(other -> state.waitReason(other.id()).isEmpty());
  }

  private static Stream<Task> otherSlots(ClusterState state, Task task) {
    return state
        .tasksOfService(task.service())
        .filter(it -> it.shouldRun() && !it.canary() && !it.slotKey().equals(task.slotKey()));
  }

  private static boolean outlasts(ClusterState state, Task other, Task task) {
    return other.isServing()
        && VolumeStatus.of(other, state).filter(VolumeStatus::displaced).isEmpty()
        && Optional.ofNullable(other.node())
            .flatMap(state::node)
            .filter(node -> !node.isDown())
            .filter(node -> !node.isShuttingDown() || other.slotKey().compareTo(task.slotKey()) < 0)
            .isPresent();
  }

  /** Work that uses a volume which now belongs to another node must not continue. */
  private static boolean hasBegunOneTimeWork(
      ClusterState state, Task task, Optional<VolumeStatus> volume) {
    return task.shouldRun()
        && task.desired() != TaskState.READY
        && task.occupiesNode()
        && volume.map(it -> it.volume().node()).filter(it -> !it.equals(task.node())).isEmpty()
        && OneTimeWork.isPerformedBy(state, task.service());
  }

  private static StopDecision awaitCompletion(ClusterState state, StopCause cause) {
    Duration timeout = state.settings().effectiveDrainTimeout();
    return switch (cause) {
      case StopCause.Rebalance _ -> new StopDecision.Never();
      case StopCause.Shutdown _, StopCause.Move _, StopCause.Backup _ ->
          new StopDecision.AfterCompletion(Collections.min(List.of(timeout, StopTime.URGENT)));
      default -> new StopDecision.AfterCompletion(timeout);
    };
  }

  private static boolean handsOver(ClusterState state, StopCause cause, Task task, Node node) {
    return switch (cause) {
      // The node of the cause is also drained in a dry run.
      case StopCause.Drain(Node drained) ->
          Switchovers.keepsRunning(state, task, drained)
              || AddressHandover.keepsRunning(state, task, drained);
      case StopCause.Shutdown _, StopCause.Misplacement _ ->
          AddressHandover.keepsRunning(state, task, node);
      default -> false;
    };
  }

  private static boolean startsFirst(
      ClusterState state,
      StopCause cause,
      Task task,
      ServiceSpec next,
      Optional<VolumeStatus> volume) {
    return switch (cause) {
      case StopCause.Rollout rollout -> rollout.order() == Order.START_FIRST;
      case StopCause.Rebalance _ -> true;
      case StopCause.Move _, StopCause.Backup _ -> false;
      // The replacement of a global or a pinned task cannot start on another node.
      case StopCause.Drain _, StopCause.Shutdown _, StopCause.Misplacement _ ->
          next.replicas().isPresent()
              && volume.isEmpty()
              && HostPathPins.find(state, task)
                  .filter(it -> it.node().equals(task.node()))
                  .isEmpty()
              && orderOf(state, task, next) == Order.START_FIRST;
    };
  }

  private static Order orderOf(ClusterState state, Task task, ServiceSpec next) {
    @Nullable UpdateStatus update = state.service(task.service()).map(Service::update).orElse(null);
    return EffectivePolicy.of(next, update, Stream.of(task)).order();
  }
}

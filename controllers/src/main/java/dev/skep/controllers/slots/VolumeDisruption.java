package dev.skep.controllers.slots;

import dev.skep.api.Id;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.volume.VolumeMoves;
import dev.skep.api.volume.VolumeOperation.Relocation;
import dev.skep.controllers.disruption.StopCause;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;

/** Determines which tasks an operation on volumes interrupts, and when it may do so. */
public final class VolumeDisruption {
  private VolumeDisruption() {}

  /** Returns the tasks that have a budget, and that a move or a hold of a node's volumes stops. */
  public static List<Task> stoppedTasks(ClusterState state, Id node, List<String> volumes) {
    return members(state, node, volumes, VolumeUse::followsBinding);
  }

  /** Returns the tasks that have a budget, and that a capture of a node's volumes freezes. */
  public static List<Task> frozenTasks(ClusterState state, Id node, List<String> volumes) {
    return members(state, node, volumes, VolumeUse::writable);
  }

  private static List<Task> members(
      ClusterState state, Id node, List<String> volumes, Predicate<VolumeUse> affected) {
    return DisruptionBudget.tasksOn(state, node).stream()
        .filter(task ->
            VolumeUse.of(state, task).stream()
                .anyMatch(use -> affected.test(use) && volumes.contains(use.name())))
        .toList();
  }

  /**
   * Adds the tasks of a move to a claim if they may stop now.
   *
   * @param volumes the volumes of one move, of which there is at least one
   * @return empty if the tasks were added, and otherwise why the move must wait
   */
  public static Optional<Reason> tryStopForMove(
      ClusterState state, BudgetClaim claim, List<Volume> volumes) {
    Volume first = volumes.getFirst();
    Volume.Move move = Relocation.of(first).orElseThrow().move();
    Id source = Objects.requireNonNull(first.node());
    List<Task> tasks = stoppedTasks(state, source, volumes.stream().map(Volume::name).toList());
    String target = state.node(move.target()).map(node -> node.meta().name()).orElse("");
    return claim
        .tryStop(StopCause.Move.of(state, first), tasks)
        .map(ReasonCode.MOVE_AWAITS_BUDGET.of(first.name(), target)::causedBy);
  }

  /** Returns why a move may not stop its tasks now, or empty if it may or has already done so. */
  public static Optional<Reason> whyMoveWaits(ClusterState state, Volume.Move move) {
    return move.stopsTasks()
        ? Optional.empty()
        : tryStopForMove(state, new BudgetClaim(state), VolumeMoves.of(state, move.attempt()));
  }
}

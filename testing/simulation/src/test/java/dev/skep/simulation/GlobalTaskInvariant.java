package dev.skep.simulation;

import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.TaskState;
import java.util.Optional;

/**
 * Checks that no controller stops the running task of a global service while its node is down,
 * unless the node is drained or violates the constraints. The task may still be serving.
 */
final class GlobalTaskInvariant implements Invariant {
  @Override
  public void check(Commit commit) {
    for (Change change : commit.committed().changes()) {
      if (change instanceof Change.Updated(Task before, Task after)
          && before.shouldRun()
          && after.desired() == TaskState.SHUTDOWN
          && commit.planned().filter(plan -> mustBeKept(plan.baseState(), before)).isPresent()) {
        throw new InvariantViolation(
            "a running global task is kept while its node is down", TraceFormatter.describe(after));
      }
    }
  }

  /** Returns whether a task is in the slot of a node that is down, and that slot must be kept. */
  static boolean mustBeKept(ClusterState state, Task task) {
    Optional<Node> node = Optional.ofNullable(task.slotNode()).flatMap(state::node);
    return node.filter(found -> found.isDown() && !found.isDrained()).isPresent()
        && state.spec(task.service()).filter(spec -> allows(spec, node.get())).isPresent()
        && state
            .tasksInSlot(task.service(), task.slotKey())
            .anyMatch(other -> other.shouldRun() && other.state() == TaskState.RUNNING);
  }

  private static boolean allows(ServiceSpec spec, Node node) {
    return spec.mode() instanceof ServiceSpec.Mode.Global && PlacementOracle.allows(spec, node);
  }
}

package dev.skep.simulation;

import dev.skep.api.model.Node;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.AssignedTask;
import java.util.Optional;

/**
 * Checks that an agent stops only tasks that should no longer run. In particular, a manager with
 * stale state must not be able to stop a task.
 */
final class AgentStopInvariant {
  private AgentStopInvariant() {}

  static void checkStop(ClusterState state, AssignedTask assigned) {
    Optional<Task> desired =
        state
            .task(assigned.id())
            .filter(task -> task.desired() == TaskState.RUNNING && !task.state().isTerminal())
            .filter(task -> assigned.node().equals(task.node()))
            .filter(task -> assigned.spec().isolation().stopAfter() == null)
            .filter(task -> isNodeUp(state, assigned));
    if (desired.isPresent()) {
      throw new InvariantViolation(
          "agents do not stop tasks that should be running",
          TraceFormatter.describe(desired.get()));
    }
  }

  private static boolean isNodeUp(ClusterState state, AssignedTask assigned) {
    return state
        .node(assigned.node())
        .filter(node -> node.status().state() != Node.State.DOWN)
        .isPresent();
  }
}

package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.TaskState;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Checks that an agent stops only tasks that should no longer run. In particular, a manager with
 * stale state must not be able to stop a task.
 */
final class AgentStopInvariant implements Invariant {
  /**
   * The tasks that a lost commit has assigned, stopped, or deleted. An agent follows that commit,
   * or the withdrawal of its assignment, until the recovered cluster assigns the task again.
   */
  private final Set<Id> lostAssignments = new HashSet<>();

  @Override
  public void onClusterRestored(ClusterState lost, ClusterState restored) {
    Stream.concat(lost.tasks(), restored.tasks())
        .map(Task::id)
        .filter(task -> isAssignedToRun(lost, task) != isAssignedToRun(restored, task))
        .forEach(lostAssignments::add);
  }

  private static boolean isAssignedToRun(ClusterState state, Id task) {
    return state.task(task).filter(it -> it.node() != null && it.shouldRun()).isPresent();
  }

  /** Called when an agent accepts the instruction to run a task. */
  void onAssigned(Id task) {
    lostAssignments.remove(task);
  }

  /** Checks a task that the agent of a node stops for another reason than its isolation policy. */
  void checkStop(ClusterState state, Id id, Id node) {
    Optional<Task> desired =
        state
            .task(id)
            .filter(task -> task.desired() == TaskState.RUNNING && !task.state().isTerminal())
            .filter(task -> node.equals(task.node()) && !lostAssignments.contains(id))
            .filter(_ -> isNodeUp(state, node));
    if (desired.isPresent()) {
      throw new InvariantViolation(
          "agents do not stop tasks that should be running",
          TraceFormatter.describe(desired.get()));
    }
  }

  private static boolean isNodeUp(ClusterState state, Id id) {
    return state.node(id).filter(node -> node.status().state() != Node.State.DOWN).isPresent();
  }
}

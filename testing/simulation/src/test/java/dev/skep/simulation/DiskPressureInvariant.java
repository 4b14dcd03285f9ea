package dev.skep.simulation;

import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.Amount;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.simulation.Invariant.Commit;
import dev.skep.simulation.Invariant.PlannedTransaction;
import java.util.Set;

/**
 * Checks that a node under disk pressure gets no task that another node could run. It ignores tasks
 * that need capacity or have data on a node, and records which kinds of assignments occurred.
 */
final class DiskPressureInvariant implements Invariant {
  private final Set<String> outcomes;

  DiskPressureInvariant(Set<String> outcomes) {
    this.outcomes = outcomes;
  }

  @Override
  public void check(Commit commit) {
    ClusterState planned =
        commit.planned().map(PlannedTransaction::baseState).orElse(commit.before());
    for (Change change : commit.committed().changes()) {
      if (change instanceof Change.Updated(Task before, Task after)
          && before.node() == null
          && after.node() != null) {
        if (planned.node(after.node()).filter(Node::hasDiskPressure).isPresent()) {
          planned.spec(after.service()).ifPresent(spec -> check(planned, after, spec));
        } else if (planned.nodes().anyMatch(Node::hasDiskPressure)) {
          outcomes.add("avoided");
        }
      }
    }
  }

  private void check(ClusterState state, Task task, ServiceSpec spec) {
    outcomes.add("assigned under pressure");
    boolean unconstrained =
        task.slotNode() == null
            && task.moveTarget() == null
            && state
                .serviceRevision(task.revision())
                .filter(it -> it.spec().hasSameTaskConfig(spec))
                .isPresent()
            && spec.task().container().mounts().isEmpty()
            && spec.task().resources().reservations().equals(Amount.zero())
            && spec.task().placement().maxReplicasPerNode() == 0
            && spec.endpoint().ports().stream().noneMatch(port -> port.mode() == PublishMode.HOST);
    for (Node other : state.nodesById()) {
      if (unconstrained
          && other.acceptsTasks()
          && !other.hasDiskPressure()
          && PlacementOracle.allows(spec, other)) {
        throw new InvariantViolation(
            "a node under disk pressure gets no task that can run elsewhere",
            TraceFormatter.describe(task) + " can run on " + other.meta().name());
      }
    }
  }
}

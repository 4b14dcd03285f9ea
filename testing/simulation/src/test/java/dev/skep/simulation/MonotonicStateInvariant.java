package dev.skep.simulation;

import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.state.Mutation;
import dev.skep.simulation.Invariant.PlannedTransaction;

/**
 * Checks that the observed and desired states of a task only advance, and that no plan attempts to
 * move a desired state backward.
 */
final class MonotonicStateInvariant implements Invariant {
  @Override
  public void check(Commit commit) {
    for (Change change : commit.committed().changes()) {
      if (change instanceof Change.Updated(Task before, Task after)) {
        check(before, after);
      }
    }
    commit.planned().ifPresent(MonotonicStateInvariant::check);
  }

  private static void check(Task before, Task after) {
    if (before.state().isAfter(after.state()) || before.desired().isAfter(after.desired())) {
      throw new InvariantViolation(
          "task states only advance",
          TraceFormatter.describe(before) + " became " + TraceFormatter.describe(after));
    }
    // A completed job task is retained after its node is removed.
    boolean outlivesNode = after.node() == null && after.hasCompleted();
    if (before.node() != null && !before.node().equals(after.node()) && !outlivesNode) {
      throw new InvariantViolation(
          "a task stays on its node",
          TraceFormatter.describe(before) + " became " + TraceFormatter.describe(after));
    }
  }

  private static void check(PlannedTransaction plan) {
    for (Mutation mutation : plan.transaction().mutations()) {
      if (mutation instanceof Mutation.SetDesiredState(var id, var desired, _)) {
        plan.baseState()
            .task(id)
            .filter(task -> task.desired().isAfter(desired))
            .ifPresent(task -> {
              throw new InvariantViolation(
                  "plans only advance desired states",
                  "the plan sets desired state "
                      + desired.wireName()
                      + " for "
                      + TraceFormatter.describe(task));
            });
      }
    }
  }
}

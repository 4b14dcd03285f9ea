package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.slots.Slot;
import dev.skep.controllers.slots.TaskIds;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a job run never exceeds its total completions or its maximum concurrency. A task may
 * be created in a new slot only if both limits hold, counting all running and completed tasks.
 */
final class JobInvariant implements Invariant {
  private static final String NAME = "jobs respect their completion and concurrency limits";

  @Override
  public void check(Commit commit) {
    for (Change change : commit.committed().changes()) {
      switch (change) {
        case Change.Created(Task task) -> checkCreation(task, commit);
        case Change.Updated(Task before, Task after)
            when !before.isCompletion() && after.isCompletion() ->
            checkCompletion(after, commit.after());
        default -> {}
      }
    }
  }

  private static void checkCreation(Task task, Commit commit) {
    Optional<ServiceSpec> spec =
        commit.before().spec(task.service()).filter(job -> job.isJob() && !job.isTriggeredJob());
    if (spec.isEmpty() || !task.shouldRun() || replacesAnother(task, commit.after())) {
      return;
    }
    List<Task> all = commit.after().tasksOfService(task.service()).toList();
    long completed =
        all.stream()
            .filter(t -> belongsToRun(t, spec.get(), commit.after()))
            .filter(Task::isCompletion)
            .count();
    if (spec.get().mode() instanceof Mode.ReplicatedJob job) {
      long desired = all.stream().filter(Task::shouldRun).count();
      long running =
          all.stream()
              .filter(t -> t.shouldRun() || mayRun(t, commit))
              .map(Task::slotKey)
              .distinct()
              .count();
      if (running > job.maxConcurrent() || completed + desired > job.totalCompletions()) {
        throw new InvariantViolation(
            NAME,
            TraceFormatter.describe(task)
                + " was created with "
                + completed
                + " completed, "
                + desired
                + " desired and "
                + running
                + " possibly running tasks for "
                + job);
      }
    }
    checkSingleCompletion(task, commit.after());
  }

  /**
   * Checks that no other task in the slot has completed. A slot must not complete twice or be
   * refilled after completing.
   */
  private static void checkSingleCompletion(Task task, ClusterState state) {
    state
        .tasksInSlot(task.service(), task.slotKey())
        .filter(other -> !other.id().equals(task.id()) && other.isCompletion())
        .findFirst()
        .ifPresent(other -> {
          throw new InvariantViolation(
              NAME,
              TraceFormatter.describe(task)
                  + " shares its slot with completed task "
                  + TraceFormatter.describe(other));
        });
  }

  private static void checkCompletion(Task task, ClusterState state) {
    checkSingleCompletion(task, state);
  }

  private static boolean belongsToRun(Task task, ServiceSpec spec, ClusterState state) {
    return state
        .serviceRevision(task.revision())
        .map(ServiceRevision::spec)
        .filter(spec::hasSameTaskConfig)
        .isPresent();
  }

  private static boolean replacesAnother(Task task, ClusterState state) {
    return state
        .tasksInSlot(task.service(), task.slotKey())
        .anyMatch(other ->
            Slot.replacement(TaskIds.INITIAL, other, task.revision(), TaskState.READY)
                .id()
                .equals(task.id()));
  }

  /**
   * Returns whether the task could be running both when the plan was computed and now. Both states
   * are checked because a node can return at any time. A task that is assigned and shut down in the
   * same commit never reaches its node.
   */
  private static boolean mayRun(Task task, Commit commit) {
    ClusterState planned =
        commit.planned().map(PlannedTransaction::baseState).orElse(commit.before());
    boolean wasPlaced =
        commit.before().task(task.id()).filter(before -> before.node() != null).isPresent();
    return wasPlaced && mayRun(task, planned) && mayRun(task, commit.after());
  }

  private static boolean mayRun(Task task, ClusterState state) {
    @Nullable Id node = task.node();
    return node != null
        && !task.state().isTerminal()
        && state.node(node).filter(n -> n.status().state() != Node.State.DOWN).isPresent();
  }
}

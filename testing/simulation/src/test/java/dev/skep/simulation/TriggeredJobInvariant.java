package dev.skep.simulation;

import dev.skep.api.model.JobHistory;
import dev.skep.api.model.JobHistory.Run;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** Checks that each due time has at most one run, and that the runs of a job do not overlap. */
final class TriggeredJobInvariant implements Invariant {
  private static final String NAME = "a due time starts one run, and runs do not overlap";

  private final Map<String, Integer> runByDueTime = new HashMap<>();
  private final Map<String, Instant> queuedAt = new HashMap<>();
  private final Set<String> started = new HashSet<>();
  private final Set<String> observed = new TreeSet<>();

  /** Returns when a job's run for a due time was queued, or {@link Instant#MAX} if it has none. */
  Instant queuedAt(String job, Instant due) {
    return queuedAt.getOrDefault(job + " " + due, Instant.MAX);
  }

  /** Returns the states of runs that have occurred. */
  Set<String> observed() {
    return observed;
  }

  @Override
  public void check(Commit commit) {
    for (Change change : commit.committed().changes()) {
      switch (change) {
        case Change.Updated(Service before, Service after) when after.jobHistory() != null ->
            after.jobHistoryOrEmpty().runs().stream()
                .filter(run -> hasNewState(run, before))
                .forEach(run -> checkRun(before, run, commit));
        case Change.Created(Task task) -> checkTask(task, commit);
        default -> {}
      }
    }
  }

  /** Ignores timestamps, which a correction of the cluster's time can change. */
  private static boolean hasNewState(Run run, Service before) {
    return before.jobHistoryOrEmpty().runs().stream()
        .noneMatch(old -> old.number() == run.number() && old.state() == run.state());
  }

  private void checkRun(Service before, Run run, Commit commit) {
    String job = before.meta().name();
    observed.add(run.state().wireName());
    run.due()
        .ifPresent(due -> {
          queuedAt.putIfAbsent(job + " " + due, commit.after().time());
          int first = runByDueTime.computeIfAbsent(job + " " + due, _ -> run.number());
          require(first == run.number(), job + " has two runs for " + due);
        });
    if (run.state() == JobHistory.State.RUNNING) {
      require(started.add(job + " " + run.number()), job + " started twice: " + run);
      List<Task> desired =
          commit.after().tasksOfService(before.id()).filter(Task::shouldRun).toList();
      require(
          desired.size() == 1 && desired.getFirst().slot() == run.number(),
          job + " started " + run + " with the tasks " + desired);
      checkPredecessorsStopped(before, commit.planned().orElseThrow().baseState());
    }
  }

  private static void checkPredecessorsStopped(Service job, ClusterState planned) {
    planned
        .tasksOfService(job.id())
        .forEach(task ->
            require(
                !TaskOracle.mayBeRunning(planned, task),
                "a run started before this task stopped: " + TraceFormatter.describe(task)));
  }

  private static void checkTask(Task task, Commit commit) {
    Service service = commit.after().service(task.service()).orElseThrow();
    require(
        service.jobHistory() == null
            || service.jobHistoryOrEmpty().runs().stream()
                .anyMatch(run -> run.number() == task.slot() && run.startedAt() != null),
        TraceFormatter.describe(task) + " belongs to no run");
  }

  private static void require(boolean condition, String message) {
    if (!condition) {
      throw new InvariantViolation(NAME, message);
    }
  }
}

package dev.skep.simulation;

import dev.skep.api.model.Node;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.Task.EvictionCause;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.OneTimeWork;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.TaskState;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Checks that reboots, engine restarts and drains neither end nor repeat work silently:
 *
 * <ul>
 *   <li>A service's task that ends with its host or engine is replaced, whatever its restart
 *       policy.
 *   <li>A job without retries never starts twice in a slot.
 *   <li>A running job leaves a drained node only after a deadline that was announced.
 * </ul>
 */
final class InterruptionInvariant implements Invariant {
  @Override
  public void check(Commit commit) {
    for (Change change : commit.committed().changes()) {
      switch (change) {
        case Change.Created(Task task) -> checkNotRepeated(task, commit);
        case Change.Updated(Task before, Task after)
            when before.shouldRun() && after.desired() == TaskState.SHUTDOWN ->
            commit
                .planned()
                .map(PlannedTransaction::baseState)
                .ifPresent(planned ->
                    planned
                        .task(after.id())
                        .ifPresent(seen -> checkStop(seen, after, planned, commit)));
        default -> {}
      }
    }
  }

  private static void checkNotRepeated(Task task, Commit commit) {
    ServiceSpec spec = commit.after().serviceRevision(task.revision()).orElseThrow().spec();
    require(
        !spec.isJob()
            || spec.restart().condition() != RestartPolicy.Condition.NONE
            || commit
                .after()
                .tasksInSlot(task.service(), task.slotKey())
                .filter(other ->
                    other.revision().equals(task.revision()) && other.desired() != TaskState.REMOVE)
                .noneMatch(other -> other.status().runningSince() != null),
        "a job without retries runs once",
        task);
  }

  private static void checkStop(Task seen, Task stopped, ClusterState planned, Commit commit) {
    Optional<Node> node = Optional.ofNullable(seen.node()).flatMap(planned::node);
    if (!OneTimeWork.isPerformedBy(planned, seen.service())) {
      boolean interrupted =
          seen.state().isTerminal()
              ? seen.status().cause() == Task.StatusCause.INTERRUPTED
              : node.filter(host -> host.isDown() || host.isShuttingDown()).isPresent();
      require(
          !interrupted || seen.slotNode() != null || isFilledOrRemoved(seen, commit.after()),
          "an interrupted task is replaced",
          stopped);
    } else if (stopped.eviction() == EvictionCause.DRAIN_TIMEOUT_EXCEEDED) {
      Optional<Instant> deadline =
          planned
              .waitReason(seen.id())
              .filter(reason -> reason.is(ReasonCode.EVICTION_DEFERRED))
              .map(reason -> Instant.parse(reason.argument("until")));
      require(deadline.isPresent(), "an eviction of a job is announced", stopped);
    } else {
      // A triggered job is also stopped by its timeout, a service by an update, and any task if its
      // volume belongs to another node.
      boolean onlyDrainStops =
          planned
              .spec(seen.service())
              .filter(spec -> spec.isJob() && !spec.isTriggeredJob())
              .isPresent();
      require(
          !onlyDrainStops
              || seen.state() != TaskState.RUNNING
              || VolumeUse.bindings(planned, seen).stream()
                  .anyMatch(volume -> !Objects.equals(volume.node(), seen.node()))
              || node.filter(host -> host.isDrained() && !host.isDown()).isEmpty(),
          "a drain lets a running job finish",
          stopped);
    }
  }

  /** A later plan of the same commit can remove the slot, for example to scale down. */
  private static boolean isFilledOrRemoved(Task task, ClusterState state) {
    List<Task> slot = state.tasksInSlot(task.service(), task.slotKey()).toList();
    return slot.stream().anyMatch(Task::shouldRun)
        || slot.stream().allMatch(other -> other.desired() == TaskState.REMOVE);
  }

  private static void require(boolean condition, String invariant, Task task) {
    if (!condition) {
      throw new InvariantViolation(invariant, TraceFormatter.describe(task));
    }
  }
}

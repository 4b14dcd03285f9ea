package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.ServiceSpec.UpdatePolicy;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.FailureAction;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.SlotVolumes;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.TaskState;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a rolling update respects its policy. It must not replace more healthy tasks
 * concurrently than its parallelism allows, must wait for its delay between slots, and must stop
 * once it is paused or exceeds its failure ratio. The check counts the tasks that the update
 * created and does not rely on the progress that controllers report.
 */
final class RollingUpdateInvariant implements Invariant {
  private final Map<Id, UpdateProgress> updates = new HashMap<>();
  private final Set<Id> retries = new HashSet<>();

  /** The progress of one update, recorded as the first task that it created in each slot. */
  private static final class UpdateProgress {
    private final TreeMap<SlotKey, Step> bySlot = new TreeMap<>();
  }

  /**
   * A task that an update created to replace a healthy task.
   *
   * @param task the last known state of the task
   * @param deleted whether the task was deleted together with its node
   */
  private record Step(Task task, boolean deleted) {
    /** Returns whether the update no longer has to wait for this task. */
    boolean isFinished(UpdatePolicy policy, Instant now) {
      if (deleted || !task.shouldRun()) {
        return true;
      }
      @Nullable Instant since = task.status().runningSince();
      Optional<Instant> settled =
          since != null
              ? Optional.of(since)
              : Optional.of(task.status().at()).filter(at -> task.state().isTerminal());
      return settled.filter(at -> !now.isBefore(at.plus(policy.delay()))).isPresent();
    }

    /** Returns whether the task exited on its own before the end of the monitoring period. */
    boolean failed(UpdatePolicy policy) {
      boolean exited =
          switch (task.state()) {
            case FAILED, REJECTED, COMPLETE -> true;
            default -> false;
          };
      @Nullable Instant since = task.status().runningSince();
      return exited && (since == null || !task.status().at().isAfter(since.plus(policy.monitor())));
    }
  }

  /**
   * Records that a user requested a transaction as a retry, such as {@code skep git sync}. It may
   * resume a paused update even if it also corrects the number of replicas.
   */
  void expectRetry(Id transaction) {
    retries.add(transaction);
  }

  /** The restored state lacks the tasks that the updates have created since the backup. */
  @Override
  public void onClusterRestored(ClusterState lost, ClusterState restored) {
    updates
        .values()
        .forEach(steps ->
            steps.bySlot.values().removeIf(step -> restored.task(step.task().id()).isEmpty()));
  }

  @Override
  public void check(Commit commit) {
    for (Change change : commit.committed().changes()) {
      switch (change) {
        case Change.Updated(Service before, Service after) ->
            onServiceChanged(before, after, commit);
        case Change.Deleted(Service deleted) -> updates.remove(deleted.id());
        case Change.Updated(Task before, Task after) -> trackTask(after, false);
        case Change.Deleted(Task deleted) -> trackTask(deleted, true);
        default -> {}
      }
    }
    for (Change change : commit.committed().changes()) {
      if (change instanceof Change.Created(Task task)) {
        commit.planned().ifPresent(plan -> onTaskCreated(task, plan, commit));
      }
    }
  }

  /**
   * Resets the tracked progress when a new update begins. This happens when:
   *
   * <ul>
   *   <li>the task configuration changes,
   *   <li>any new revision follows a paused update,
   *   <li>a rollback starts, regardless of its target, as in Swarm, or
   *   <li>a node returns after the update completed.
   * </ul>
   */
  private void onServiceChanged(Service before, Service after, Commit commit) {
    if (before.revision().equals(after.revision())) {
      if (isInProgress(after) && before.update() != null && !isInProgress(before)) {
        updates.remove(after.id());
      }
      return;
    }
    ServiceSpec earlier = spec(commit.before(), before.revision());
    ServiceSpec later = spec(commit.after(), after.revision());
    boolean sameTaskConfig = earlier.hasSameTaskConfig(later);
    if (sameTaskConfig && isUnfinished(before)) {
      checkUpdateUnaffected(
          before,
          after,
          !earlier.equals(later)
              && later.update().equals(earlier.update())
              && later.rollback().equals(earlier.rollback())
              && !retries.contains(commit.committed().transaction()));
    }
    boolean isRollback =
        after.update() != null
            && after.update().isRollback()
            && after.update().revision().equals(after.revision());
    if (isPaused(before) || isRollback || !sameTaskConfig) {
      updates.remove(after.id());
    }
  }

  private static boolean isUnfinished(Service service) {
    return isInProgress(service) || isPaused(service);
  }

  private static boolean isPaused(Service service) {
    return service.update() != null && service.update().isPaused();
  }

  /**
   * Checks that scaling during an update neither resumes a paused update nor changes the rollback
   * target.
   *
   * @param staysPaused whether the change is not a retry and keeps the update policy, so that a
   *     paused update must stay paused
   */
  private static void checkUpdateUnaffected(Service before, Service after, boolean staysPaused) {
    boolean isRollback = after.update() != null && after.update().isRollback();
    if (staysPaused && !isRollback && isPaused(before) && !isPaused(after)) {
      throw new InvariantViolation(
          "a paused update stays paused", after.meta().name() + " was resumed");
    }
    if (!isRollback && !Objects.equals(before.previousRevision(), after.previousRevision())) {
      throw new InvariantViolation(
          "the rollback target is the spec from before the update",
          after.meta().name() + " would roll back to " + after.previousRevision());
    }
  }

  private static boolean isInProgress(Service service) {
    return service.update() != null && service.update().isInProgress();
  }

  private static ServiceSpec spec(ClusterState state, Id revision) {
    return state.serviceRevision(revision).orElseThrow().spec();
  }

  private void trackTask(Task task, boolean deleted) {
    @Nullable UpdateProgress steps = updates.get(task.service());
    if (steps != null) {
      steps.bySlot.computeIfPresent(
          task.slotKey(),
          (slot, step) ->
              step.task().id().equals(task.id())
                  ? new Step(task, deleted || step.deleted())
                  : step);
    }
  }

  private void onTaskCreated(Task task, PlannedTransaction plan, Commit commit) {
    Optional<Service> service = plan.baseState().service(task.service());
    if (service.isEmpty() || !replacesHealthyTask(task, plan.baseState())) {
      return;
    }
    if (commit
        .before()
        .service(task.service())
        .filter(current -> current.revision().equals(task.revision()))
        .isEmpty()) {
      throw new InvariantViolation(
          "updates replace healthy tasks only with the current spec",
          TraceFormatter.describe(task) + " was created after its service changed again");
    }
    ServiceSpec spec = spec(plan.baseState(), service.get().revision());
    Optional<UpdateStatus> status =
        Optional.ofNullable(service.get().update())
            .filter(update -> update.revision().equals(service.get().revision()));
    UpdatePolicy policy =
        status.filter(UpdateStatus::isRollback).isPresent() ? spec.rollback() : spec.update();
    UpdateProgress steps = updates.computeIfAbsent(task.service(), id -> new UpdateProgress());
    status.ifPresent(update -> checkMayContinue(task, update, policy, steps, plan.baseState()));
    steps.bySlot.put(task.slotKey(), new Step(task, false));
    Instant now = commit.committed().at();
    long inProgress =
        steps.bySlot.values().stream()
            .filter(
                step -> !step.isFinished(policy, now) && !plan.baseState().awaitsNode(step.task()))
            .filter(step -> !BudgetOracle.awaitsVolume(plan.baseState(), step.task().id()))
            .count();
    if (policy.parallelism() > 0
        && inProgress > policy.parallelism()
        && !repairsOutage(task, plan.baseState())) {
      throw new InvariantViolation(
          "updates respect their parallelism",
          TraceFormatter.describe(task)
              + " is one of "
              + inProgress
              + " concurrent replacements under "
              + policy);
    }
  }

  /** If readiness needs a quorum, no member serves until several have been replaced. */
  private static boolean repairsOutage(Task task, ClusterState state) {
    return state
            .tasksOfService(task.service())
            .anyMatch(it -> it.shouldRun() && it.status().awaitsReadiness())
        && BudgetOracle.of(state, task.service()).isPresent()
        && state.tasksOfService(task.service()).noneMatch(it -> BudgetOracle.serves(state, it));
  }

  /** Returns whether the task replaces a healthy task that has a different task configuration. */
  private static boolean replacesHealthyTask(Task task, ClusterState planned) {
    ServiceSpec spec = spec(planned, planned.service(task.service()).orElseThrow().revision());
    boolean usesRollingUpdates =
        spec.mode() instanceof Mode.Replicated || spec.mode() instanceof Mode.Global;
    Optional<Task> before =
        planned
            .tasksOfService(task.service())
            .filter(other -> other.slotKey().equals(task.slotKey()))
            .max(Comparator.comparingLong(other -> other.meta().version()));
    return before
        .filter(old ->
            usesRollingUpdates
                && old.shouldRun()
                && !awaitsFirstStart(old, planned)
                && !TaskOracle.mustBeReplaced(planned, old))
        // A drain stops a task with a slot volume first, whatever the update order is.
        .filter(old -> !(TaskOracle.isDrained(planned, old) && SlotVolumes.areUsedBy(planned, old)))
        .filter(old -> !spec(planned, old.revision()).hasSameTaskConfig(spec))
        .filter(
            old -> !spec(planned, old.revision()).hasSameTaskConfig(spec(planned, task.revision())))
        .isPresent();
  }

  /**
   * Returns whether a task waits for its dependencies, its slot has not run its spec, and it does
   * not take over from a task that ran. A task that fills an empty slot takes over from none.
   */
  private static boolean awaitsFirstStart(Task task, ClusterState state) {
    List<Task> earlier =
        state
            .tasksInSlot(task.service(), task.slotKey())
            .filter(it -> it.desired() != TaskState.REMOVE && !it.id().equals(task.id()))
            .sorted(Comparator.comparingLong(it -> it.meta().version()))
            .toList();
    return task.desired() == TaskState.READY
        && spec(state, task.revision()).hasDependencies()
        && earlier.stream()
            .filter(it ->
                it.revision().equals(task.revision())
                    || (task.partOfRollout() && it.equals(earlier.getLast())))
            .noneMatch(it -> it.status().runningSince() != null);
  }

  private static void checkMayContinue(
      Task task,
      UpdateStatus update,
      UpdatePolicy policy,
      UpdateProgress steps,
      ClusterState planned) {
    if (update.isPaused() || update.awaitsRollback()) {
      throw new InvariantViolation(
          "a paused update stays paused",
          TraceFormatter.describe(task) + " was created during " + update);
    }
    // Count only the failures that were known at planning time. Later failures are handled by the
    // next plan.
    // Exit code 0 can be a success if the restart policy does not restart the task.
    boolean mayComplete =
        spec(planned, task.revision()).restart().condition() != RestartPolicy.Condition.ANY;
    long failed =
        steps.bySlot.values().stream()
            .filter(step ->
                planned
                    .task(step.task().id())
                    .filter(seen -> !mayComplete || seen.state() != TaskState.COMPLETE)
                    .filter(seen -> new Step(seen, false).failed(policy))
                    .isPresent())
            .count();
    boolean stops = policy.onFailure() != FailureAction.CONTINUE;
    if (stops && update.slots() > 0 && failed > policy.maxFailureRatio() * update.slots()) {
      throw new InvariantViolation(
          "updates stop when too many tasks fail",
          TraceFormatter.describe(task)
              + " was created after "
              + failed
              + " failures in "
              + update.slots()
              + " slots");
    }
  }
}

package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.JobHistory;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Resource;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.HistoryEntry;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.slots.SlotId;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks that no voluntary action exceeds a disruption budget, and that nothing waits for a budget
 * that has room. An action need not know of a failure between its decision and its commit, but it
 * must know of every other voluntary action. An override counts only if it has left an event.
 */
final class BudgetInvariant implements Invariant {
  private final Set<String> observed = new TreeSet<>();

  /** The revision of each member's latest voluntary stop. */
  private final Map<SlotId, Long> stoppedAt = new HashMap<>();

  /** The revision at which the override on a node, service, volume or backup ends. */
  private final Map<Id, Long> overriddenUntil = new HashMap<>();

  /** Returns the kinds of outcomes that occurred. */
  Set<String> observed() {
    return observed;
  }

  @Override
  public void onClusterRestored(ClusterState lost, ClusterState restored) {
    stoppedAt.clear();
  }

  @Override
  public void check(Commit commit) {
    trackOverrides(commit);
    ClusterState state = commit.decidedOn();
    for (Change change : commit.committed().changes()) {
      switch (change) {
        case Change.Updated(Task before, Task after)
            when before.shouldRun()
                && after.desired() == TaskState.SHUTDOWN
                && commit.planned().isPresent() ->
            state
                .task(after.id())
                .ifPresent(
                    task -> checkStop(task, "a controller", Stream.of(task.service()), commit));
        case Change.Updated(Volume before, Volume after)
            when !before.blocksTasks() && stopsVoluntarily(after) ->
            state
                .tasks()
                .filter(task ->
                    VolumeInvariant.binding(task, state)
                        .filter(it -> it.id().equals(after.id()))
                        .isPresent())
                .forEach(task ->
                    checkStop(
                        task,
                        after.hold() == null ? "a move" : "a backup",
                        after.hold() == null
                            ? Stream.of(after.id())
                            : state.backups().map(ScheduledBackup::id),
                        commit));
        case Change.WaitReasonChanged(var kind, _, Reason reason)
            when reason != null && reason.has(ReasonCode.BUDGET_EXHAUSTED) ->
            observed.add(kind == Kind.TASK ? "an eviction waits" : "an update waits");
        default -> {}
      }
    }
  }

  /** Failovers and restores repair a member, so they do not wait for its budget. */
  private static boolean stopsVoluntarily(Volume volume) {
    return volume.blocksTasks()
        && volume.failover().isEmpty()
        && (volume.hold() == null || volume.hold().until() != null);
  }

  private void trackOverrides(Commit commit) {
    for (Change change : commit.committed().changes()) {
      if (change instanceof Change.Updated(Resource _, Resource after) && endsAction(change)) {
        overriddenUntil.computeIfPresent(
            after.id(), (_, end) -> Math.min(end, commit.after().revision().value()));
      }
    }
    for (Change change : commit.committed().changes()) {
      if (change instanceof Change.EventRecorded(HistoryEntry entry)
          && entry.event().is(EventReason.BUDGET_IGNORED)) {
        overriddenUntil.put(entry.event().object(), Long.MAX_VALUE);
      }
    }
  }

  private static boolean endsAction(Change change) {
    return switch (change) {
      case Change.Updated(Node before, Node after) -> before.availability() != after.availability();
      case Change.Updated(Service before, Service after) -> before.rollout() != after.rollout();
      case Change.Updated(Volume _, Volume after) -> after.move() == null;
      case Change.Updated(ScheduledBackup _, ScheduledBackup after) ->
          after.history().runs().stream().allMatch(JobHistory.Run::isFinished);
      default -> false;
    };
  }

  /**
   * Checks the stop of a task.
   *
   * @param subjects the objects besides the task's node whose override applies
   */
  private void checkStop(Task task, String actor, Stream<Id> subjects, Commit commit) {
    ClusterState state = commit.decidedOn();
    @Nullable BudgetOracle budget = BudgetOracle.of(state, task.service()).orElse(null);
    if (budget == null
        || !budget.isMember(task)
        || !BudgetOracle.serves(state, task)
        || hasSuccessor(task, commit)) {
      return;
    }
    long decidedAt = state.revision().value();
    stoppedAt.put(SlotId.of(task), commit.after().revision().value());
    long unavailable =
        budget.countUnavailable(slot -> stoppedAt.getOrDefault(slot, 0L) > decidedAt);
    if (unavailable <= budget.limit()) {
      observed.add(actor + " uses a budget");
    } else if (Stream.concat(subjects, Stream.ofNullable(task.node()))
        .anyMatch(id -> overriddenUntil.getOrDefault(id, 0L) > decidedAt)) {
      observed.add("an override exceeds a budget");
    } else {
      throw new InvariantViolation(
          "no voluntary action exceeds a budget",
          "%s stops %s as decided at r%d, which leaves %d members of %s unavailable; the limit is %d"
              .formatted(
                  actor,
                  TraceFormatter.describe(task),
                  decidedAt,
                  unavailable,
                  budget.services().stream().map(Service::id).toList(),
                  budget.limit()));
    }
  }

  private static boolean hasSuccessor(Task task, Commit commit) {
    return commit
        .decidedOn()
        .tasksInSlot(task.service(), task.slotKey())
        .filter(other ->
            !other.id().equals(task.id()) && BudgetOracle.serves(commit.decidedOn(), other))
        .anyMatch(other ->
            commit
                .after()
                .task(other.id())
                .filter(it -> it.desired() == TaskState.SHUTDOWN)
                .isEmpty());
  }

  @Override
  public void checkConvergence(SimWorld world, Consumer<String> problem) {
    ClusterState state = world.consensus().state();
    for (Service service : state.services().toList()) {
      Stream.concat(
              Stream.of(service.id()),
              state.tasksOfService(service.id()).filter(Task::shouldRun).map(Task::id))
          .flatMap(id -> state.waitReason(id).stream())
          .filter(reason ->
              reason.has(ReasonCode.BUDGET_EXHAUSTED)
                  && !BudgetOracle.isExhausted(state, service.id()))
          .forEach(reason ->
              problem.accept(
                  service.meta().name() + " waits for a budget that has room: " + reason));
    }
  }
}

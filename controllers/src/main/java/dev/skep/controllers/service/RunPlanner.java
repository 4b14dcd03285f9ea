package dev.skep.controllers.service;

import dev.skep.api.model.EventReason;
import dev.skep.api.model.JobHistory;
import dev.skep.api.model.JobHistory.Run;
import dev.skep.api.model.JobHistory.State;
import dev.skep.api.model.JobSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.Mutation;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.compose.ComposeValues;
import dev.skep.controllers.Plan;
import dev.skep.controllers.slots.DueTimes;
import dev.skep.controllers.slots.PlacedTask;
import dev.skep.controllers.slots.ServiceSlots;
import dev.skep.controllers.slots.Slot;
import dev.skep.controllers.slots.SlotChanges;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Computes one plan for a triggered job. */
final class RunPlanner {
  private final ServiceSlots view;
  private final JobSpec job;
  private final SlotChanges changes;
  private final Instant now;
  private JobHistory history;

  RunPlanner(ServiceSlots view, JobSpec job, SlotChanges changes, Instant now) {
    this.view = view;
    this.job = job;
    this.changes = changes;
    this.now = now;
    history = view.service().jobHistoryOrEmpty();
  }

  Plan plan(DueTimeCache dueTimes) {
    history.find(State.RUNNING).ifPresent(this::finishIfOver);
    history.find(State.RUNNING).ifPresent(this::updateIfNeverStarted);
    // Starting first frees the queue for a run that is due now.
    startQueuedRun();
    Optional<Instant> nextDue =
        history.suspended()
            ? Optional.empty()
            : dueTimes
                .next(job, history.handledUntil())
                .filter(now::isBefore)
                .or(this::handleDueTime);
    startQueuedRun();
    history = history.trim(job.history());
    view.slots().forEach(this::cleanUp);
    if (!history.equals(view.service().jobHistoryOrEmpty())) {
      changes.add(new Mutation.Put(view.service().withJobHistory(history)));
    }
    Optional<Instant> deadline = history.find(State.RUNNING).flatMap(this::deadline);
    return changes
        .toPlan()
        .withRequeueAt(
            Stream.concat(nextDue.stream(), deadline.stream())
                .filter(Instant.MAX::isAfter)
                .min(Comparator.naturalOrder()));
  }

  private void finishIfOver(Run run) {
    Slot slot = slotOf(run);
    if (slot.tasks().stream().anyMatch(placed -> placed.task().state() == TaskState.COMPLETE)) {
      history =
          history.replace(
              run.finish(State.SUCCEEDED, now, describeRetry(slot).orElse(run.message())));
      changes.event(EventReason.JOB_RUN_SUCCEEDED, "run " + run.number() + " succeeded");
    } else if (slot.desiredTasks().isEmpty()) {
      // The restart controller abandons a task and creates its replacement in one transaction.
      String cause = describeFailure(slot);
      history = history.replace(run.finish(State.FAILED, now, cause));
      changes.event(EventReason.JOB_RUN_FAILED, "run " + run.number() + " failed: " + cause);
    } else if (deadline(run).filter(deadline -> !deadline.isAfter(now)).isPresent()) {
      String cause = "not finished within " + ComposeValues.of("timeout", timeout().orElseThrow());
      history = history.replace(run.finish(State.TIMED_OUT, now, cause));
      changes.event(EventReason.JOB_RUN_TIMED_OUT, "run " + run.number() + " timed out: " + cause);
    } else {
      describeRetry(slot).ifPresent(note -> history = history.replace(run.withMessage(note)));
    }
  }

  /**
   * Gives the current spec to a run that has never had a node, or still waits for its dependencies.
   * Otherwise, a spec that no node can satisfy would block the job even after it was corrected, and
   * that of a failed release would run with the next one.
   */
  private void updateIfNeverStarted(Run run) {
    Slot slot = slotOf(run);
    List<PlacedTask> tasks = slot.retainedTasks();
    boolean neverAssigned = tasks.size() == 1 && tasks.getFirst().task().node() == null;
    if ((neverAssigned || slot.awaitsFirstStart()) && slot.isOutdated(view.attempts())) {
      changes.remove(
          List.of(slot), EventReason.JOB_RUN_SUPERSEDED, "the job changed before its task started");
      // The new task waits, because the old one can be assigned before this plan is committed.
      Task newest = slot.tasks().getLast().task();
      changes.add(
          new Mutation.Put(
              Slot.replacement(
                  view.taskIds(), newest, view.service().revision(), TaskState.READY)));
    }
  }

  private static String describeFailure(Slot slot) {
    if (slot.tasks().isEmpty()) {
      return "its node left the cluster";
    }
    return describeEnd(slot.tasks().getLast().task());
  }

  /** Returns why the previous attempt of a run ended, or empty if there was none. */
  private static Optional<String> describeRetry(Slot slot) {
    return slot.retainedTasks().reversed().stream()
        .skip(1)
        .map(PlacedTask::task)
        .filter(task -> task.node() != null)
        .findFirst()
        .map(task -> "retried: " + describeEnd(task));
  }

  private static String describeEnd(Task task) {
    if (task.eviction() == Task.EvictionCause.DRAIN_TIMEOUT_EXCEEDED) {
      return "a drain, a shutdown, or a volume move or restore stopped its task, which did not finish in time";
    }
    return task.status().error().isEmpty()
        ? "its task was stopped or lost its node"
        : task.status().error();
  }

  private Optional<Duration> timeout() {
    return Optional.ofNullable(job.timeout());
  }

  private Optional<Instant> deadline(Run run) {
    return Optional.ofNullable(run.startedAt()).flatMap(start -> timeout().map(start::plus));
  }

  /** Queues or skips a run for the latest due time that has passed, and returns the next one. */
  private Optional<Instant> handleDueTime() {
    DueTimes due = DueTimes.advance(history, job, now);
    history = due.history();
    due.skipped().ifPresent(message -> changes.event(EventReason.JOB_RUN_SKIPPED, message));
    return due.next();
  }

  private void startQueuedRun() {
    // The task of a run that timed out can still be stopping.
    if (history.find(State.RUNNING).isPresent()
        || view.slots().stream().anyMatch(RunPlanner::isBusy)) {
      return;
    }
    history
        .find(State.QUEUED)
        .ifPresent(run -> {
          history = history.replace(run.start(now));
          String trigger = run.due().map(due -> "for " + due).orElse("on request");
          changes.fill(
              List.of(Slot.unused(run.number())),
              EventReason.JOB_RUN_STARTED,
              "started run " + run.number() + " " + trigger);
        });
  }

  private static boolean isBusy(Slot slot) {
    return slot.hasPossiblyRunningTask() || !slot.desiredTasks().isEmpty();
  }

  /** Stops the tasks of a finished run, and removes those of a run that has left the history. */
  private void cleanUp(Slot slot) {
    Optional<Run> run =
        history.runs().stream().filter(each -> each.number() == slot.key().number()).findFirst();
    if (run.isEmpty()) {
      changes.removeWithoutEvent(slot);
    } else if (run.get().isFinished()) {
      changes.shutDownWithoutEvent(slot);
    }
  }

  private Slot slotOf(Run run) {
    return view.slots().stream()
        .filter(slot -> slot.key().number() == run.number())
        .findFirst()
        .orElseGet(() -> Slot.unused(run.number()));
  }
}

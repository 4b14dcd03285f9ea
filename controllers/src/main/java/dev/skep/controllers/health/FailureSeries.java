package dev.skep.controllers.health;

import dev.skep.api.model.Task;
import dev.skep.api.value.TaskState;
import dev.skep.controllers.slots.RestartRule;
import dev.skep.controllers.slots.RolloutAttempts;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The consecutive failures that lead up to a task in its slot.
 *
 * @param tasks the failed tasks that are still in the task history, newest first
 * @param deleted the number of earlier failures whose tasks exceeded the task history limit
 * @param since the time of the first failure, as far as it is known
 */
record FailureSeries(List<Task> tasks, int deleted, Instant since) {
  /** Number of consecutive failures that is reported as a crash loop. */
  private static final int CRASH_LOOP_FAILURES = 2;

  /** Minimum time for which a task must run to end a crash loop. */
  private static final Duration MIN_RECOVERY_TIME = Duration.ofSeconds(10);

  /** A task that fails after running for this long does not continue a crash loop. */
  private static final Duration LONG_RUN = ClusterHealth.MAX_SETTLE_TIME.dividedBy(2);

  /**
   * Returns the failures that lead up to the first task of a history. A rejection does not count
   * once a later task has created its container.
   *
   * @param history the slot's tasks, newest first; not empty
   */
  static FailureSeries of(List<Task> history, RolloutAttempts attempts) {
    Task newest = history.getFirst();
    List<Task> failures = new ArrayList<>();
    int deleted = newest.precedingFailures();
    boolean prepared = wasPrepared(newest);
    for (Task task : history.subList(newest.state().isTerminal() ? 0 : 1, history.size())) {
      deleted = 0;
      boolean sameSpec =
          attempts.includes(newest)
              ? attempts.includes(task)
              : task.revision().equals(newest.revision());
      if (!sameSpec || !RestartRule.terminatedOnItsOwn(task)) {
        break;
      }
      if (prepared && task.state() == TaskState.REJECTED && !timedOutAfterPreparing(task)) {
        continue;
      }
      prepared |= wasPrepared(task);
      failures.add(task);
      if (runTime(task).compareTo(LONG_RUN) >= 0) {
        break;
      }
      deleted = task.precedingFailures();
    }
    Instant since =
        failures.isEmpty() ? newest.meta().createdAt() : failures.getLast().status().at();
    return new FailureSeries(failures, deleted, since);
  }

  /** Returns the latest failed task, or empty if there is none or it was deleted. */
  Optional<Task> last() {
    return tasks.isEmpty() ? Optional.empty() : Optional.of(tasks.getFirst());
  }

  boolean isCrashLoop() {
    return tasks.size() + deleted >= CRASH_LOOP_FAILURES
        && last().filter(task -> task.state() == TaskState.REJECTED).isEmpty();
  }

  /**
   * Returns the time at which the running task after these failures counts as stable. After a crash
   * loop, the task must clearly outlive its predecessor.
   *
   * @param monitor the monitor period of the service's update policy
   */
  Instant stableAt(Task running, Duration monitor) {
    Duration required = monitor;
    if (isCrashLoop()) {
      Duration outlived = last().map(task -> runTime(task).multipliedBy(2)).orElse(LONG_RUN);
      required = Collections.max(List.of(monitor, MIN_RECOVERY_TIME, outlived));
    }
    return afterRunning(running, required);
  }

  /** Returns the time at which a task has run for a period, or for the maximum settle time. */
  static Instant afterRunning(Task running, Duration period) {
    Duration limit = ClusterHealth.MAX_SETTLE_TIME;
    return running.status().at().plus(period.compareTo(limit) < 0 ? period : limit);
  }

  private static boolean wasPrepared(Task task) {
    return switch (task.state()) {
      case READY, STARTING, RUNNING, COMPLETE, FAILED -> true;
      default -> false;
    };
  }

  private static boolean timedOutAfterPreparing(Task task) {
    return task.eviction() == Task.EvictionCause.START_DEADLINE_EXCEEDED
        && task.status().container() != null;
  }

  private static Duration runTime(Task terminated) {
    @Nullable Instant started = terminated.status().runningSince();
    return started == null ? Duration.ZERO : Duration.between(started, terminated.status().at());
  }
}

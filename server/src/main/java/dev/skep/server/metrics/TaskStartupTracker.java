package dev.skep.server.metrics;

import dev.skep.api.Id;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.SessionMessage.Assignments;
import dev.skep.api.wire.agent.SessionMessage.TaskReport;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Measures task startup times and detects task failures, based on the agent's assignments and
 * status reports. Only currently assigned tasks are tracked. Tasks in a session's initial
 * assignments may have started long ago, so they are not timed. If they have already terminated,
 * they do not count as new failures.
 */
final class TaskStartupTracker {
  private final Consumer<Long> onStarted;
  private final Consumer<String> onFailed;
  private final Map<Id, TrackedTask> tasks = new HashMap<>();

  /** The tracking state of one task. */
  private static final class TrackedTask {
    final String service;

    /**
     * The time at which the task's start was requested, in nanoseconds; null if it is unknown or
     * the start has not been requested yet.
     */
    @Nullable Long requestedAtNanos;

    boolean hasStarted;
    boolean terminated;

    TrackedTask(String service) {
      this.service = service;
    }
  }

  /**
   * Creates a tracker.
   *
   * @param onStarted receives the startup time of each task, in nanoseconds
   * @param onFailed receives the service name of each failed task
   */
  TaskStartupTracker(Consumer<Long> onStarted, Consumer<String> onFailed) {
    this.onStarted = onStarted;
    this.onFailed = onFailed;
  }

  synchronized void onAssignments(Assignments assignments, long nanos) {
    for (AssignedTask task : assignments.put()) {
      TrackedTask tracked =
          tasks.computeIfAbsent(task.id(), id -> new TrackedTask(task.serviceName()));
      if (assignments.complete()) {
        tracked.hasStarted = true;
        // The task was shut down on request, or an earlier process has already counted its failure.
        tracked.terminated |= task.desired().isAfter(TaskState.COMPLETE);
      } else if (!tracked.hasStarted
          && tracked.requestedAtNanos == null
          && task.desired() == TaskState.RUNNING) {
        tracked.requestedAtNanos = nanos;
      }
    }
    assignments.removed().forEach(tasks::remove);
    if (assignments.complete()) {
      Set<Id> assignedIds = new HashSet<>();
      assignments.put().forEach(task -> assignedIds.add(task.id()));
      tasks.keySet().retainAll(assignedIds);
    }
  }

  /** Processes status reports. Duplicate reports are counted only once. */
  synchronized void onReports(List<TaskReport> reports, long nanos) {
    for (TaskReport report : reports) {
      @Nullable TrackedTask tracked = tasks.get(report.task());
      if (tracked != null) {
        recordState(tracked, report.status().state(), nanos);
      }
    }
  }

  private void recordState(TrackedTask tracked, TaskState state, long nanos) {
    if (state == TaskState.RUNNING && !tracked.hasStarted) {
      tracked.hasStarted = true;
      if (tracked.requestedAtNanos != null) {
        onStarted.accept(nanos - tracked.requestedAtNanos);
      }
    }
    boolean failure = state == TaskState.FAILED || state == TaskState.REJECTED;
    if (failure && !tracked.terminated) {
      onFailed.accept(tracked.service);
    }
    tracked.terminated |= state.isTerminal();
  }
}

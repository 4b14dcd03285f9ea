package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A job that runs on a schedule or on request, as returned by the native API.
 *
 * @param name the name of the job's service
 * @param stack the name of the job's stack
 * @param schedule the cron expression, or empty if the job runs only on request
 * @param timezone the time zone of the schedule
 * @param suspended whether the schedule is suspended
 * @param nextRunAt the next due time, or null if there is no schedule or it is suspended
 * @param runs the retained runs, newest first
 */
public record JobView(
    String name,
    String stack,
    String schedule,
    String timezone,
    boolean suspended,
    @Nullable Instant nextRunAt,
    List<RunView> runs) {
  public JobView {
    runs = Immutable.list(runs);
  }

  /**
   * One run of a job.
   *
   * @param number the run's number, which is also the slot of its tasks
   * @param state {@code queued}, {@code running}, {@code succeeded}, {@code failed} or {@code
   *     timed-out}
   * @param dueAt the due time, or null for a run on request
   * @param startedAt the start time, or null while the run is queued
   * @param finishedAt the end time, or null if the run has not finished
   * @param message the cause of a failure, the reason why the run is waiting, or empty
   * @param tasks the IDs of the run's tasks, oldest first
   */
  public record RunView(
      int number,
      String state,
      @Nullable Instant dueAt,
      @Nullable Instant startedAt,
      @Nullable Instant finishedAt,
      String message,
      List<String> tasks) {
    public RunView {
      tasks = Immutable.list(tasks);
    }
  }
}

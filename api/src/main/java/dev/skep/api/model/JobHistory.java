package dev.skep.api.model;

import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The runs of a {@linkplain JobSpec triggered job} and its position in its schedule.
 *
 * @param handledUntil the time up to which all due times have been run or skipped. It is set to the
 *     commit time when the job is created or resumed, and when its schedule changes.
 * @param suspended whether the schedule is suspended
 * @param runs the runs, oldest first. At most one is running, and at most one is queued.
 * @param recentDueSeconds the due times of the latest scheduled runs, oldest first. They prevent a
 *     second run after the cluster's time is set back.
 */
@Withers
public record JobHistory(
    Instant handledUntil, boolean suspended, List<Run> runs, List<Long> recentDueSeconds)
    implements JobHistoryBuilder.With {
  /** The history of a job that has never run. */
  public static final JobHistory EMPTY = new JobHistory(Instant.EPOCH, false, List.of(), List.of());

  /** Maximum number of due times that are remembered. */
  public static final int MAX_RECENT_DUE_TIMES = 32;

  public JobHistory {
    runs = Immutable.list(runs);
    recentDueSeconds = Immutable.list(recentDueSeconds);
  }

  /** Returns the oldest run in the given state. */
  public Optional<Run> find(State state) {
    return runs.stream().filter(run -> run.state() == state).findFirst();
  }

  /** Returns the newest run that has finished. */
  public Optional<Run> lastFinished() {
    return runs.reversed().stream().filter(Run::isFinished).findFirst();
  }

  /** Returns the run that prevents another one from being queued, if any. */
  public Optional<Run> blockingRun(JobSpec.Concurrency concurrency) {
    return switch (concurrency) {
      case FORBID -> find(State.RUNNING).or(() -> find(State.QUEUED));
      case QUEUE -> find(State.QUEUED);
    };
  }

  /**
   * Returns a copy with a new queued run.
   *
   * @param due the due time, or null for a run on request
   */
  public JobHistory enqueue(@Nullable Instant due) {
    int number = runs.isEmpty() ? 1 : runs.getLast().number() + 1;
    Run run = new Run(number, due == null ? 0 : due.getEpochSecond(), State.QUEUED, null, null, "");
    JobHistory queued = withRuns(Stream.concat(runs.stream(), Stream.of(run)).toList());
    return due == null
        ? queued
        : queued.withRecentDueSeconds(
            Stream.concat(recentDueSeconds.stream(), Stream.of(run.dueSecond()))
                .skip(Math.max(0, recentDueSeconds.size() + 1 - MAX_RECENT_DUE_TIMES))
                .toList());
  }

  /** Returns whether one of the latest scheduled runs had the given due time. */
  public boolean hasRunFor(Instant due) {
    return recentDueSeconds.contains(due.getEpochSecond());
  }

  /** Returns a copy in which the run replaces the one with the same number. */
  public JobHistory replace(Run changed) {
    return withRuns(runs.stream().map(r -> r.number() == changed.number() ? changed : r).toList());
  }

  /** Returns a copy that has at most the given number of finished runs. */
  public JobHistory trim(int limit) {
    long surplus = runs.stream().filter(Run::isFinished).count() - limit;
    return surplus > 0 ? withRuns(runs.stream().skip(surplus).toList()) : this;
  }

  /**
   * One run of a job.
   *
   * @param number the run's number, starting at 1, which is also the slot of its tasks
   * @param dueSecond the due time in seconds since the epoch, or 0 for a run on request. It is not
   *     an {@link Instant}, because a correction of the cluster's time must not shift it.
   * @param state the state or outcome
   * @param startedAt the time at which the first task was created, or null while queued
   * @param finishedAt the time at which the run finished, or null
   * @param message the cause of a failure, of the latest retry or of a backup's wait, or empty
   */
  public record Run(
      int number,
      long dueSecond,
      State state,
      @Nullable Instant startedAt,
      @Nullable Instant finishedAt,
      String message) {
    /** Returns the due time, or empty for a run on request. */
    public Optional<Instant> due() {
      return dueSecond == 0 ? Optional.empty() : Optional.of(Instant.ofEpochSecond(dueSecond));
    }

    /** Returns whether the run has an outcome. */
    public boolean isFinished() {
      return state != State.QUEUED && state != State.RUNNING;
    }

    /** Returns a copy that is running. */
    public Run start(Instant now) {
      return new Run(number, dueSecond, State.RUNNING, now, null, "");
    }

    /** Returns a copy that has the given message. */
    public Run withMessage(String text) {
      return new Run(number, dueSecond, state, startedAt, finishedAt, text);
    }

    /** Returns a copy that has the given outcome. */
    public Run finish(State outcome, Instant now, String cause) {
      return new Run(number, dueSecond, outcome, startedAt, now, cause);
    }
  }

  /** The state of a run. */
  public enum State {
    QUEUED,
    RUNNING,
    SUCCEEDED,
    FAILED,
    TIMED_OUT;

    /** Returns the name used in the API, such as {@code timed-out}. */
    public String wireName() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }
}

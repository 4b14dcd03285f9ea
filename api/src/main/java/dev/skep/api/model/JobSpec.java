package dev.skep.api.model;

import dev.skep.api.Withers;
import dev.skep.api.value.CronSchedule;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a triggered job, which runs only on its schedule or on request. Its service is a
 * replicated job that requires no completions, so deploying it creates no task.
 *
 * @param cron the cron expression, or empty if the job runs only on request
 * @param timezone the time zone of the expression
 * @param concurrency the action when a run is due while another one is in progress
 * @param missedFires the action for due times that passed while the cluster had no leader
 * @param manual whether users can start runs
 * @param timeout the time limit of a run, including its retries, or null for no limit
 * @param history the number of finished runs that are kept, with their container logs
 */
@Withers
public record JobSpec(
    String cron,
    String timezone,
    Concurrency concurrency,
    MissedFires missedFires,
    boolean manual,
    @Nullable Duration timeout,
    int history)
    implements JobSpecBuilder.With {
  /** Maximum value of {@code history}. */
  public static final int MAX_HISTORY = 100;

  /** Maximum number of retries of one run. */
  public static final int MAX_RETRIES = 100;

  /** The settings of a job that runs only on request. */
  public static final JobSpec DEFAULTS =
      new JobSpec("", "UTC", Concurrency.FORBID, MissedFires.ONE, true, null, 10);

  /**
   * Returns the schedule, or empty if the job runs only on request.
   *
   * @throws IllegalArgumentException if the expression or the time zone is invalid
   */
  public Optional<CronSchedule> schedule() {
    return cron.isEmpty() ? Optional.empty() : Optional.of(CronSchedule.parse(cron, timezone));
  }

  /** Returns whether both jobs have the same due times. */
  public boolean hasSameSchedule(JobSpec other) {
    return cron.equals(other.cron) && timezone.equals(other.timezone);
  }

  /** The action when a run is due while another one is in progress. */
  public enum Concurrency {
    /** Skips the new run. */
    FORBID,
    /** Starts the new run afterward. At most one run waits. */
    QUEUE
  }

  /** The action for due times that were missed. */
  public enum MissedFires {
    /** Runs once for all of them. */
    ONE,
    /** Waits for the next due time. */
    SKIP
  }
}

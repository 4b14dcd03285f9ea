package dev.skep.controllers.slots;

import dev.skep.api.model.JobHistory;
import dev.skep.api.model.JobSpec;
import dev.skep.api.value.CronSchedule;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * The result of advancing a schedule to the current time.
 *
 * @param history the history, in which a run for the latest due time may have been queued
 * @param skipped the explanation if that due time was skipped instead
 * @param next the next due time, or empty if there is none
 */
public record DueTimes(JobHistory history, Optional<String> skipped, Optional<Instant> next) {
  /** Maximum delay after which a due time does not yet count as missed. */
  private static final Duration MAX_START_DELAY = Duration.ofMinutes(1);

  /** Queues or skips a run for the latest due time that has passed. */
  public static DueTimes advance(JobHistory history, JobSpec job, Instant now) {
    Optional<CronSchedule> schedule = history.suspended() ? Optional.empty() : job.schedule();
    Optional<Instant> first = schedule.map(it -> it.next(history.handledUntil()));
    if (first.isEmpty() || first.get().isAfter(now)) {
      return new DueTimes(history, Optional.empty(), first.filter(Instant.MAX::isAfter));
    }
    Instant due = schedule.get().latest(history.handledUntil(), now).orElse(first.get());
    JobHistory handled = history.withHandledUntil(now);
    Optional<String> cause = findReasonToSkip(history, job, due, now);
    return new DueTimes(
        cause.isPresent() ? handled : handled.enqueue(due),
        cause.map(it -> "skipped the run for " + due + ": " + it),
        schedule.map(it -> it.next(now)).filter(Instant.MAX::isAfter));
  }

  private static Optional<String> findReasonToSkip(
      JobHistory history, JobSpec job, Instant due, Instant now) {
    if (history.hasRunFor(due)) {
      return Optional.of("it has already run, before the cluster's time was set back");
    } else if (job.missedFires() == JobSpec.MissedFires.SKIP
        && now.isAfter(due.plus(MAX_START_DELAY))) {
      return Optional.of("it was missed, and 'missed_fires' is 'skip'");
    }
    return history
        .blockingRun(job.concurrency())
        .map(run -> "run " + run.number() + " is " + run.state().wireName());
  }
}

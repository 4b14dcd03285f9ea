package dev.skep.cli.progress;

import dev.skep.api.wire.rest.ProgressView;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Determines after each poll whether services have converged. To converge, they must reach the
 * desired state and stay in it for the update monitoring period. The tracker stores the last
 * observed progress, recent failures, and the times at which the services finished or became stuck.
 */
public final class StabilityTracker {
  /**
   * How long a slot must appear failed before it is considered stuck. A slot briefly appears failed
   * between a task's failure and the creation of its replacement.
   */
  static final Duration STUCK_TIMEOUT = Duration.ofSeconds(2);

  /**
   * How long to wait without any progress before pending tasks are considered unschedulable. This
   * exceeds both the controllers' reaction time and the usual stop grace period, after which a
   * stopping task may free capacity.
   */
  static final Duration IDLE_TIMEOUT = Duration.ofSeconds(15);

  /**
   * How long to tolerate task rejections by the Docker Engine before giving up. With the default
   * restart delay this allows three attempts, one of which may land on a node that can run the
   * service.
   */
  static final Duration REJECTION_TIMEOUT = Duration.ofSeconds(15);

  /**
   * The timeout used instead of {@link #IDLE_TIMEOUT} while a task is stopping. It is one minute
   * longer, which is how long the cluster waits for a stopping task.
   */
  static final Duration STOPPING_TIMEOUT = IDLE_TIMEOUT.plusMinutes(1);

  private final CrashLoopDetector crashLoops = new CrashLoopDetector();
  private List<ProgressView> previous = List.of();
  private @Nullable Instant idleSince;
  private @Nullable Instant doneSince;
  private @Nullable Instant stuckSince;
  private @Nullable Instant rejectedSince;

  /** The result of evaluating one poll. */
  public sealed interface Status {
    /** The services have not reached the desired state yet. */
    record InProgress() implements Status {}

    /** The services are in the desired state and are monitored for the remaining time. */
    record Verifying(Duration remaining) implements Status {}

    /** The services are in the desired state and stable. */
    record Converged() implements Status {}

    /** A service cannot converge, so the wait should be aborted. */
    record Stuck(ProgressView cause) implements Status {}

    /** The tasks of these services keep failing with the same error. */
    record CrashLoop(List<ProgressView> cause) implements Status {}

    /**
     * Tasks of these services cannot be scheduled, and nothing is in progress that could free
     * capacity.
     */
    record NoProgress(List<ProgressView> cause) implements Status {}
  }

  /**
   * Evaluates the latest poll.
   *
   * @param services the services that converge together
   * @param allServices all awaited services, including these; the others may free capacity, or be
   *     needed by a service that crashes without them
   */
  public Status evaluate(List<ProgressView> services, List<ProgressView> allServices, Instant now) {
    Optional<ProgressView> abandoned =
        services.stream().filter(ProgressView::abandoned).findFirst();
    if (abandoned.isPresent()) {
      return new Status.Stuck(abandoned.get());
    }
    List<ProgressView> looping =
        crashLoops.evaluate(allServices, now).stream().filter(services::contains).toList();
    if (!looping.isEmpty()) {
      return new Status.CrashLoop(looping);
    }
    if (services.stream().allMatch(service -> service.is(ProgressView.DONE))) {
      Instant since = doneSince == null ? now : doneSince;
      doneSince = since;
      stuckSince = null;
      rejectedSince = null;
      Duration remaining = monitor(services).minus(Duration.between(since, now));
      return remaining.isPositive() ? new Status.Verifying(remaining) : new Status.Converged();
    }
    doneSince = null;
    return findStuck(services, now)
        .<Status>map(Status.Stuck::new)
        .orElseGet(() -> checkIdle(services, allServices, now));
  }

  /** Returns a service that has been stuck or rejected for too long. */
  private Optional<ProgressView> findStuck(List<ProgressView> services, Instant now) {
    ProgressView stuck =
        services.stream()
            .filter(service -> service.is(ProgressView.STUCK, ProgressView.PORT_UNAVAILABLE))
            .findFirst()
            .orElse(null);
    Instant since = stuckSince == null ? now : stuckSince;
    stuckSince = stuck == null ? null : since;
    if (stuck != null && Duration.between(since, now).compareTo(STUCK_TIMEOUT) >= 0) {
      return Optional.of(stuck);
    }
    ProgressView rejected =
        services.stream()
            .filter(service -> service.is(ProgressView.REJECTED))
            .findFirst()
            .orElse(null);
    Instant firstRejection = rejectedSince == null ? now : rejectedSince;
    rejectedSince = rejected == null ? null : firstRejection;
    if (rejected != null
        && Duration.between(firstRejection, now).compareTo(REJECTION_TIMEOUT) >= 0) {
      return Optional.of(rejected);
    }
    return Optional.empty();
  }

  /**
   * Detects that tasks are unscheduled and that no task has been created, scheduled, started or
   * stopped for some time.
   */
  private Status checkIdle(
      List<ProgressView> services, List<ProgressView> allServices, Instant now) {
    List<ProgressView> unschedulable =
        services.stream().filter(service -> service.is(ProgressView.UNSCHEDULABLE)).toList();
    boolean idle =
        allServices.equals(previous)
            && allServices.stream().allMatch(ProgressView::idle)
            && !unschedulable.isEmpty();
    previous = allServices;
    Instant since = idle && idleSince != null ? idleSince : now;
    idleSince = since;
    boolean stopping = allServices.stream().anyMatch(ProgressView::stopping);
    Duration timeout = stopping ? STOPPING_TIMEOUT : IDLE_TIMEOUT;
    return idle && Duration.between(since, now).compareTo(timeout) >= 0
        ? new Status.NoProgress(unschedulable)
        : new Status.InProgress();
  }

  /** Returns the longest monitoring period. */
  private static Duration monitor(List<ProgressView> services) {
    return Duration.ofMillis(
        services.stream().mapToLong(ProgressView::monitorMillis).max().orElse(0));
  }
}

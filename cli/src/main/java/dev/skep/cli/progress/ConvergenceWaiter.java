package dev.skep.cli.progress;

import dev.skep.api.wire.rest.TaskView;
import dev.skep.cli.client.DaemonException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Polls services until they converge, get stuck or time out. If some services cannot converge, it
 * still waits for the others, so that all failure reasons are reported.
 */
public final class ConvergenceWaiter {
  /**
   * Interval between polls, chosen to be much shorter than a container's startup time while keeping
   * the polling overhead low.
   */
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  private final List<ServiceGroup> groups;
  private final ProgressDisplay display;
  private final InstantSource clock;
  private final Sleeper sleeper;

  /** Suspends the current thread. Tests replace it to control time. */
  @FunctionalInterface
  public interface Sleeper {
    /**
     * Sleeps for the given duration.
     *
     * @throws InterruptedException if the thread is interrupted
     */
    void sleep(Duration duration) throws InterruptedException;
  }

  /**
   * Creates a waiter.
   *
   * @param pollers one poller for each group of services that converge together, such as a stack; a
   *     poller may throw {@link DaemonException}
   */
  public ConvergenceWaiter(
      List<Supplier<List<ServiceProgress>>> pollers,
      ProgressDisplay display,
      InstantSource clock,
      Sleeper sleeper) {
    groups = pollers.stream().map(ServiceGroup::new).toList();
    this.display = display;
    this.clock = clock;
    this.sleeper = sleeper;
  }

  /** The result of waiting. */
  public sealed interface Result {
    /** All services have converged. */
    record Converged() implements Result {}

    /**
     * Some services cannot converge, or the timeout has expired.
     *
     * @param reason one line for each service that has not converged
     * @param stillInProgress whether the cluster is still working on any of them
     */
    record NotConverged(String reason, boolean stillInProgress) implements Result {}
  }

  /**
   * Waits until the services have converged, are stuck, or the timeout expires.
   *
   * @throws DaemonException if the daemon rejects a request or is still unreachable at the timeout
   */
  public Result run(Duration timeout) throws InterruptedException {
    Instant deadline = clock.instant().plus(timeout);
    try {
      while (true) {
        Optional<Result> result = step(timeout, deadline);
        if (result.isPresent()) {
          return result.get();
        }
        sleeper.sleep(POLL_INTERVAL);
      }
    } finally {
      display.close();
    }
  }

  /** Returns the failed tasks that explain the result of {@link #run}, at most one per service. */
  public List<TaskView> failedTasks() {
    return groups.stream().flatMap(ServiceGroup::failedTasks).toList();
  }

  /** Returns the problems that do not prevent convergence, as of the end of {@link #run}. */
  public List<String> warnings() {
    return groups.stream()
        .flatMap(ServiceGroup::services)
        .filter(ServiceProgress::isPortPartlyUnavailable)
        .map(service -> "service " + service.service() + ": " + service.waitingOn())
        .toList();
  }

  private Optional<Result> step(Duration timeout, Instant deadline) {
    boolean timedOut = clock.instant().isAfter(deadline);
    List<ServiceGroup> pending = groups.stream().filter(ServiceGroup::isPending).toList();
    try {
      pending.forEach(ServiceGroup::poll);
    } catch (DaemonException e) {
      if (!e.isTransient() || timedOut) {
        throw e;
      }
      display.showNotice(e.getMessage() + " (retrying)");
      return Optional.empty();
    }
    List<ServiceProgress> allServices = pending.stream().flatMap(ServiceGroup::services).toList();
    Instant now = clock.instant();
    pending.forEach(group -> group.evaluate(allServices, now));
    show();
    if (!timedOut && groups.stream().anyMatch(ServiceGroup::isPending)) {
      return Optional.empty();
    }
    List<String> reasons = groups.stream().flatMap(group -> group.reasons(timeout)).toList();
    return Optional.of(
        reasons.isEmpty()
            ? new Result.Converged()
            : new Result.NotConverged(
                String.join("\n", reasons),
                groups.stream().anyMatch(ServiceGroup::isStillInProgress)));
  }

  private void show() {
    List<ServiceProgress> all = groups.stream().flatMap(ServiceGroup::services).toList();
    List<StabilityTracker.Status> steps = groups.stream().map(ServiceGroup::step).toList();
    Optional<Duration> remaining =
        steps.stream()
            .flatMap(step ->
                step instanceof StabilityTracker.Status.Verifying verifying
                    ? Stream.of(verifying.remaining())
                    : Stream.of())
            .max(Comparator.naturalOrder());
    if (steps.stream().allMatch(StabilityTracker.Status.Converged.class::isInstance)) {
      display.show(all, ProgressFormatter.converged(all));
    } else if (remaining.isPresent()
        && steps.stream().noneMatch(StabilityTracker.Status.InProgress.class::isInstance)) {
      display.show(all, ProgressFormatter.verifying(remaining.get()));
    } else {
      display.show(all, "");
    }
  }
}

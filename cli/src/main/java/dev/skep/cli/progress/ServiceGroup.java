package dev.skep.cli.progress;

import dev.skep.api.wire.rest.ProgressView;
import dev.skep.api.wire.rest.TaskView;
import java.time.Instant;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Tracks a group of services that converge together, such as those of a stack, until the outcome is
 * known.
 */
final class ServiceGroup {
  private final Supplier<List<ProgressView>> poller;
  private StabilityTracker stability = new StabilityTracker();
  private List<ProgressView> services = List.of();
  private StabilityTracker.Status step = new StabilityTracker.Status.InProgress();

  /**
   * Creates a group that has not been polled yet.
   *
   * @param poller fetches the progress of the services from the daemon
   */
  ServiceGroup(Supplier<List<ProgressView>> poller) {
    this.poller = poller;
  }

  /** Fetches the current progress of the services. */
  void poll() {
    services = poller.get();
  }

  /** Evaluates the latest progress. See {@link StabilityTracker#evaluate} for the parameters. */
  void evaluate(List<ProgressView> allServices, Instant now) {
    step = stability.evaluate(services, allServices, now);
  }

  /** Forgets for how long the services have been stable, stuck or failing. */
  void resetTimers() {
    stability = new StabilityTracker();
  }

  /** Returns the progress of the services as of the last poll. */
  Stream<ProgressView> services() {
    return services.stream();
  }

  /** Returns the result of the last evaluation. */
  StabilityTracker.Status step() {
    return step;
  }

  /** Returns whether the group still needs to be polled. */
  boolean isPending() {
    return step instanceof StabilityTracker.Status.InProgress
        || step instanceof StabilityTracker.Status.Verifying;
  }

  /**
   * Returns whether the cluster is still rolling out the change. Returns false once the services
   * have converged or the change has failed permanently.
   */
  boolean isStillInProgress() {
    if (step instanceof StabilityTracker.Status.Stuck stuck) {
      return !stuck.cause().abandoned() && services.stream().anyMatch(ServiceGroup::hasPendingWork);
    }
    return !(step instanceof StabilityTracker.Status.Converged);
  }

  /**
   * Returns the reasons why services have not converged. The stream is empty if all of them have.
   */
  Stream<String> reasons() {
    return switch (step) {
      case StabilityTracker.Status.Converged _ -> Stream.of();
      case StabilityTracker.Status.Stuck stuck ->
          Stream.of(reason("cannot converge", stuck.cause()));
      case StabilityTracker.Status.CrashLoop loop ->
          loop.cause().stream().map(service -> reason("keeps failing", service));
      case StabilityTracker.Status.NoProgress noProgress ->
          noProgress.cause().stream().map(service -> reason("is not making progress", service));
      case StabilityTracker.Status.InProgress _, StabilityTracker.Status.Verifying _ ->
          Stream.of(pendingReason());
    };
  }

  /** Returns one failed task for each service that has not converged and has such a task. */
  Stream<TaskView> failedTasks() {
    return services.stream()
        .filter(service -> !service.is(ProgressView.DONE))
        .flatMap(service -> service.failures().stream().limit(1))
        .map(ProgressView.Failure::task);
  }

  private String pendingReason() {
    String problem = "has not converged";
    return services.stream()
        .filter(service -> !service.is(ProgressView.DONE))
        .findFirst()
        .map(service -> reason(problem, service))
        .orElseGet(() -> "the tasks of " + names() + " are not stable yet");
  }

  private String names() {
    return services.stream().map(ProgressView::service).collect(Collectors.joining(", "));
  }

  /** Returns whether the cluster still has something to start or retry for a service. */
  private static boolean hasPendingWork(ProgressView service) {
    return !service.is(ProgressView.DONE, ProgressView.STUCK, ProgressView.WAITING_FOR_DEPENDENCY);
  }

  private static String reason(String problem, ProgressView service) {
    return "service %s %s: %s"
        .formatted(
            service.service(),
            service.is(ProgressView.SUPERSEDED) ? "did not finish this change" : problem,
            service.message());
  }
}

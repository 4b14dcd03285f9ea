package dev.skep.cli.progress;

import dev.skep.api.wire.rest.ProgressView;
import dev.skep.api.wire.rest.ReasonView;
import dev.skep.api.wire.rest.TaskFailureView;
import dev.skep.api.wire.rest.TaskView;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.text.FailureFormatter;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks whether services have converged or are stuck. If some services cannot converge, the check
 * stays pending for the others, so that all failure reasons are reported. Its result is the final
 * progress of the services.
 */
public final class ConvergenceCheck implements WaitCheck<List<ProgressView>> {
  private final List<ServiceGroup> groups;
  private final ProgressDisplay display;
  private final Function<TaskView, TaskFailureView> failures;

  /**
   * Creates a check.
   *
   * @param pollers one poller for each group of services that converge together, such as a stack; a
   *     poller may throw {@link DaemonException}
   * @param failures fetches the cause of a task's failure
   */
  public ConvergenceCheck(
      List<Supplier<List<ProgressView>>> pollers,
      ProgressDisplay display,
      Function<TaskView, TaskFailureView> failures) {
    groups = pollers.stream().map(ServiceGroup::new).toList();
    this.display = display;
    this.failures = failures;
  }

  @Override
  public WaitStatus<List<ProgressView>> poll(Instant now) {
    List<ServiceGroup> pending = groups.stream().filter(ServiceGroup::isPending).toList();
    pending.forEach(ServiceGroup::poll);
    List<ProgressView> allServices = pending.stream().flatMap(ServiceGroup::services).toList();
    pending.forEach(group -> group.evaluate(allServices, now));
    show();
    if (groups.stream().anyMatch(ServiceGroup::isPending)) {
      return new WaitStatus.Pending<>(this::explain);
    }
    return groups.stream().flatMap(ServiceGroup::reasons).findAny().isEmpty()
        ? WaitStatus.done(groups.stream().flatMap(ServiceGroup::services).toList())
        : new WaitStatus.Failed<>(explain(), isStillInProgress());
  }

  @Override
  public void onOutage() {
    display.close();
    groups.forEach(ServiceGroup::resetTimers);
  }

  /** Returns whether the cluster is still working on any service, as of the last poll. */
  public boolean isStillInProgress() {
    return groups.stream().anyMatch(ServiceGroup::isStillInProgress);
  }

  /** Returns whether a change has failed and was rolled back, as of the last poll. */
  public boolean isRolledBack() {
    return groups.stream()
        .flatMap(ServiceGroup::services)
        .anyMatch(service -> service.is(ProgressView.ROLLED_BACK));
  }

  /** Returns the reasons of the services that have not converged as of the last poll, by name. */
  public Map<String, ReasonView> reasons() {
    Map<String, ReasonView> reasons = new TreeMap<>();
    for (ProgressView service : groups.stream().flatMap(ServiceGroup::services).toList()) {
      Optional.ofNullable(service.reason()).ifPresent(it -> reasons.put(service.service(), it));
    }
    return reasons;
  }

  /** Returns a line for each service that has not converged, and then the causes of failures. */
  private String explain() {
    return Stream.concat(
            groups.stream().flatMap(ServiceGroup::reasons),
            groups.stream()
                .flatMap(ServiceGroup::failedTasks)
                .limit(FailureFormatter.MAX_FAILURES)
                .map(task -> FailureFormatter.format(task, failures.apply(task))))
        .collect(Collectors.joining("\n"));
  }

  /** Returns the problems that do not prevent convergence, as of the last poll. */
  public List<String> warnings() {
    return groups.stream()
        .flatMap(ServiceGroup::services)
        .filter(service -> !service.warning().isEmpty())
        .map(service -> "service " + service.service() + ": " + service.warning())
        .toList();
  }

  private void show() {
    List<ProgressView> all = groups.stream().flatMap(ServiceGroup::services).toList();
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
      display.showVerifying(all, remaining.get());
    } else {
      display.show(all, "");
    }
  }
}

package dev.skep.controllers.health;

import dev.skep.api.model.HealthReason;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Route;
import dev.skep.api.model.RouteFailure;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.rest.HealthView;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Interprets the {@linkplain Service#routeFailures route failures} of a service. A failure degrades
 * the service until its requests succeed. It fails a deployment only if it was confirmed after that
 * deployment, so a fix is not blamed for the errors of its predecessor. Every service of the stack
 * counts, because the fix can be in a database.
 */
public record RequestHealth(ClusterState state, Service service) {
  /**
   * The time after a change in which errors are not attributed to it, because the application may
   * be starting.
   */
  public static final Duration WARM_UP = Duration.ofSeconds(30);

  /** Returns the names of the routes that are expected to serve requests. */
  public List<String> routes() {
    return state.spec(service.id()).stream()
        .filter(spec ->
            !service.isRemoving() && !spec.mode().equals(new ServiceSpec.Mode.Replicated(0)))
        .flatMap(spec -> spec.routes().stream())
        .filter(Route::forwards)
        .map(Route::name)
        .toList();
  }

  /**
   * Returns the failure that determines the condition: the oldest, and a suspected one only if
   * there is no other.
   */
  Optional<RouteFailure> failure() {
    return failures()
        .min(Comparator.comparing(RouteFailure::suspected).thenComparing(RouteFailure::since));
  }

  /** Returns whether the host of the route with the given name is suspended. */
  public boolean isSuspended(String route) {
    return state.spec(service.id()).stream()
        .flatMap(state::suspendedRoutes)
        .anyMatch(it -> it.name().equals(route));
  }

  private Stream<RouteFailure> failures() {
    if (service.routeFailures().isEmpty()) {
      return Stream.empty();
    }
    Set<String> routes = Set.copyOf(routes());
    return service.routeFailures().stream().filter(it -> routes.contains(it.route()));
  }

  /** Returns a failure that the latest deployment has caused or has not fixed. */
  Optional<RouteFailure> confirmedFailure() {
    return failure()
        .flatMap(_ -> unchangedSince())
        .flatMap(changedAt -> failures().filter(it -> isConfirmed(it, changedAt)).findFirst());
  }

  /** Returns whether a failure was observed after a change had taken effect. */
  public static boolean isConfirmed(RouteFailure failure, Instant changedAt) {
    return !failure.suspected() && !failure.checkedAt().isBefore(changedAt.plus(WARM_UP));
  }

  /** Returns why a deployment has failed or has no outcome yet, or empty if no route fails. */
  Optional<Reason> reason() {
    return confirmedFailure()
        .map(RouteFailure::reason)
        .or(() -> failure().map(it -> ReasonCode.VERIFYING_REQUESTS.of(it.route())));
  }

  /** Returns the condition, or empty if no route fails. */
  Optional<HealthView> condition() {
    return failure()
        .map(it ->
            it.suspected()
                ? HealthView.progressing(
                    HealthReason.VERIFYING_REQUESTS,
                    ReasonCode.VERIFYING_REQUESTS.of(it.route()).message(),
                    it.since())
                : HealthView.degraded(HealthReason.REQUESTS_FAILING, it.reason(), it.since()));
  }

  /** Returns the times at which the serving tasks started, oldest first. */
  public List<Instant> taskStarts() {
    return state
        .tasksOfService(service.id())
        .filter(task -> task.shouldRun() && task.isServing())
        .map(task -> task.status().at())
        .sorted()
        .toList();
  }

  /**
   * Returns the end of the last change that can have fixed or broken the routes: a deployment in
   * the stack, or a restart of all tasks of one of its services. Returns empty during a change.
   */
  public Optional<Instant> unchangedSince() {
    List<Instant> times = new ArrayList<>(taskStarts().stream().limit(1).toList());
    if (times.isEmpty()) {
      return Optional.empty();
    }
    for (Service member : stackServices()) {
      // A crash loop is not a change, or it would postpone the verdict forever.
      List<Task> tasks =
          state
              .tasksOfService(member.id())
              .filter(task ->
                  task.shouldRun()
                      && task.node() != null
                      && task.precedingFailures() == 0
                      && !task.state().isTerminal())
              .toList();
      Optional<Instant> started =
          tasks.stream()
              .filter(
                  task -> task.desired() == TaskState.RUNNING && task.state() == TaskState.RUNNING)
              .map(task -> task.status().at())
              .min(Comparator.naturalOrder());
      Optional<UpdateStatus> update = Optional.ofNullable(member.update());
      if (update.filter(UpdateStatus::isInProgress).isPresent()
          || (started.isEmpty() && !tasks.isEmpty())) {
        return Optional.empty();
      }
      started.ifPresent(times::add);
      update.map(UpdateStatus::completedAt).ifPresent(times::add);
      state
          .tasksOfService(member.id())
          .filter(
              task -> task.desired() == TaskState.COMPLETE && task.state() == TaskState.COMPLETE)
          .forEach(job -> times.add(job.status().at()));
      state
          .serviceRevision(member.revision())
          .filter(revision -> !ServiceRevision.Cause.isAutoscaler(revision.cause()))
          .ifPresent(revision -> times.add(revision.meta().createdAt()));
    }
    return Optional.of(Collections.max(times));
  }

  /** Omits triggered jobs, whose runs are not part of a deployment. */
  private List<Service> stackServices() {
    Stream<Service> others =
        state.stackByName(ClusterHealth.stackName(service)).flatMap(Stack::current).stream()
            .flatMap(revision -> revision.services().keySet().stream())
            .flatMap(name -> state.serviceByName(name).stream())
            .filter(other -> other.jobHistory() == null && !other.id().equals(service.id()));
    return Stream.concat(Stream.of(service), others).toList();
  }
}

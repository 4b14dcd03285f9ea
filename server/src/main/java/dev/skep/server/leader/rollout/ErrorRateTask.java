package dev.skep.server.leader.rollout;

import dev.skep.admission.service.RolloutAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Reason;
import dev.skep.api.model.Service;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.rest.UpdateCountsView;
import dev.skep.controllers.rollingupdate.ErrorRatePlanner;
import dev.skep.server.leader.runtime.LeaderTask;
import dev.skep.server.leader.runtime.NextStep;
import dev.skep.server.leader.runtime.TermContext;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Queries the proxies while an update compares error rates, and records the results. */
public final class ErrorRateTask implements LeaderTask<ErrorRateTask.Scope> {
  private static final String ACTOR = "rollingupdate";

  /** The single key, because one round queries each node once for all services. */
  public enum Scope {
    UPDATES
  }

  private final Function<Id, CompletionStage<UpdateCountsView>> source;
  private final InstantSource clock;

  /**
   * Creates the task.
   *
   * @param source reads the counts of a node's proxy; it completes or fails within a few seconds
   */
  public ErrorRateTask(
      Function<Id, CompletionStage<UpdateCountsView>> source, InstantSource clock) {
    this.clock = clock;
    this.source = source;
  }

  @Override
  public String name() {
    return "error-rate";
  }

  @Override
  public Set<Scope> keys(ClusterState state) {
    return state.activeServices().anyMatch(Service::hasWatchedUpdate)
        ? Set.of(Scope.UPDATES)
        : Set.of();
  }

  @Override
  public boolean affects(Change change, ClusterState state) {
    return change instanceof Change.Updated(Service before, Service after)
        && (before.hasWatchedUpdate() || after.hasWatchedUpdate());
  }

  @Override
  public Activity start(Scope key, TermContext context) {
    Map<CheckRequest, Long> firstSeenNanos = new HashMap<>();
    return () -> {
      runRound(context, firstSeenNanos);
      return NextStep.after(ErrorRatePlanner.INTERVAL);
    };
  }

  /** An update's request for a comparison. The time is null while there is none. */
  private record CheckRequest(Id service, @Nullable Instant at) {
    static CheckRequest of(Service service) {
      return new CheckRequest(
          service.id(), Objects.requireNonNull(service.update()).checkRequestedAt());
    }
  }

  private void runRound(TermContext context, Map<CheckRequest, Long> firstSeenNanos)
      throws InterruptedException {
    ClusterState state = context.state();
    List<Service> services = state.activeServices().filter(Service::hasWatchedUpdate).toList();
    firstSeenNanos
        .keySet()
        .retainAll(services.stream().map(CheckRequest::of).collect(Collectors.toSet()));
    long now = System.nanoTime();
    Map<Id, UpdateCountsView> reports =
        ProxyReports.query(ErrorRatePlanner.proxyNodes(state), source);
    for (Service service : services) {
      long since = firstSeenNanos.computeIfAbsent(CheckRequest.of(service), _ -> now);
      Optional<Reason> result =
          ErrorRatePlanner.plan(
              state, service, reports, Duration.ofNanos(now - since), clock.instant());
      if (result.isPresent()) {
        context.commit(
            ACTOR,
            (latest, request) ->
                RolloutAdmission.recordErrorRate(latest, request, service, result.get()));
      }
    }
  }
}

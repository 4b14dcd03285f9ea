package dev.skep.server.leader.rollout;

import dev.skep.admission.service.RouteFailureAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.Service;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.wire.rest.RecentRequestsView;
import dev.skep.api.wire.rest.RouteTrafficView;
import dev.skep.controllers.ingress.RouteFailurePlanner;
import dev.skep.controllers.rollingupdate.ErrorRatePlanner;
import dev.skep.server.leader.runtime.LeaderTask;
import dev.skep.server.leader.runtime.NextStep;
import dev.skep.server.leader.runtime.TermContext;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Queries the proxies while the cluster has routes, and records which routes fail. */
public final class RouteHealthTask implements LeaderTask<RouteHealthTask.Scope> {
  private static final String ACTOR = "service";

  /** The single key, because one round queries each node once for all routes. */
  public enum Scope {
    ROUTES
  }

  private record Round(TermContext context, RouteTrafficView traffic) {}

  private final Function<Id, CompletionStage<RecentRequestsView>> source;
  private final InstantSource clock;
  private volatile @Nullable Round latest;

  /**
   * Creates the task.
   *
   * @param source reads the counts of a node's proxy; it completes or fails within a few seconds
   */
  public RouteHealthTask(
      Function<Id, CompletionStage<RecentRequestsView>> source, InstantSource clock) {
    this.source = source;
    this.clock = clock;
  }

  @Override
  public String name() {
    return "route-health";
  }

  @Override
  public Set<Scope> keys(ClusterState state) {
    return state
            .activeServices()
            .anyMatch(
                service -> !service.routeFailures().isEmpty() || hasRoutes(state, service.id()))
        ? Set.of(Scope.ROUTES)
        : Set.of();
  }

  @Override
  public boolean affects(Change change, ClusterState state) {
    return switch (change) {
      case Change.Updated(Task before, Task after) ->
          !before.isServing() && after.isServing() && hasRoutes(state, after.service());
      // The new revision may have lost the cluster's last route.
      case Change.Updated(Service before, Service after)
          when !before.revision().equals(after.revision())
              && state.routedHosts().findAny().isEmpty() ->
          true;
      default ->
          change.resource() instanceof Service service
              && (hasRoutes(state, service.id())
                  || service.meta().name().equals(ProxyService.NAME)
                  || (change instanceof Change.Updated(Service before, _)
                      && !before.routeFailures().isEmpty()));
    };
  }

  private static boolean hasRoutes(ClusterState state, Id service) {
    return state.spec(service).filter(spec -> !spec.routes().isEmpty()).isPresent();
  }

  /**
   * Returns the traffic as of the latest round. It is unknown unless this manager is the leader.
   */
  public RouteTrafficView traffic() {
    @Nullable Round round = latest;
    return round != null && round.context.isActive() ? round.traffic : RouteTrafficView.NONE;
  }

  @Override
  public Activity start(Scope key, TermContext context) {
    return new Activity() {
      private long completeAtNanos = System.nanoTime();

      @Override
      public NextStep step() throws InterruptedException {
        // A report is at least as new as this time, however long the slowest node takes.
        Instant now = clock.instant();
        long startNanos = System.nanoTime();
        List<Id> nodes = ErrorRatePlanner.proxyNodes(context.state());
        Map<Id, RecentRequestsView> reports = ProxyReports.query(nodes, source);
        Optional<Duration> missingFor = Optional.empty();
        if (reports.size() == nodes.size()) {
          completeAtNanos = startNanos;
        } else {
          missingFor = Optional.of(Duration.ofNanos(startNanos - completeAtNanos));
        }
        var planner = new RouteFailurePlanner(context.state(), reports.values(), missingFor, now);
        latest = new Round(context, planner.traffic());
        for (Mutation.ReportRoutes report : planner.plan()) {
          context.commit(
              ACTOR, (state, request) -> RouteFailureAdmission.record(state, request, report));
        }
        // Wake-ups must not cause more rounds than this.
        context.sleep(RouteFailurePlanner.MIN_INTERVAL);
        return NextStep.after(
            RouteFailurePlanner.interval(context.state(), clock.instant())
                .minusNanos(System.nanoTime() - startNanos));
      }
    };
  }
}

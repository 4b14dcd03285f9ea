package dev.skep.controllers.ingress;

import dev.skep.api.model.RouteFailure;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRoute;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.Mutation;
import dev.skep.api.wire.rest.RecentRequestsView;
import dev.skep.api.wire.rest.RouteTrafficView;
import dev.skep.api.wire.rest.RouteView;
import dev.skep.api.wire.rest.UpdateCountsView.Responses;
import dev.skep.controllers.health.RequestHealth;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Decides from one round of the proxies' reports which routes fail (docs/internals/routes.md,
 * "Failing requests").
 */
public final class RouteFailurePlanner {
  /**
   * The interval between rounds just after a deployment, whose default monitor period is 5 seconds.
   */
  public static final Duration MIN_INTERVAL = Duration.ofSeconds(1);

  /** The interval at other times. A total outage is detected within 30 seconds. */
  private static final Duration INTERVAL = Duration.ofSeconds(10);

  /**
   * How long a recovery waits for a missing proxy. Nodes need less time to connect to a new leader.
   */
  public static final Duration REPORT_TIMEOUT = Duration.ofMinutes(1);

  /** How long a task or a change counts as new, and how long an error supports a suspicion. */
  private static final Duration RECENT = Duration.ofSeconds(15);

  /** How long requests must succeed for a recovery that no change explains. */
  private static final Duration RECOVERY_PERIOD = Duration.ofSeconds(30);

  /** The period whose requests decide about a change if the evidence remains weak. */
  private static final Duration VERDICT_PERIOD = Duration.ofMinutes(1);

  /** How long a deployment waits for a task's first response. It exceeds the default timeout. */
  private static final Duration UNANSWERED_PERIOD = Duration.ofMinutes(3);

  /** Errors are forgotten after this long, and a single success then ends a failure. */
  private static final Duration QUIET_PERIOD =
      Duration.ofSeconds(RecentRequestsView.WINDOWS.getLast());

  /** Maximum value that a node can report, so that sums cannot overflow. */
  private static final long MAX_COUNT = 1_000_000_000L;

  private final ClusterState state;
  private final List<RecentRequestsView> reports;
  private final Set<String> unanswered;
  private final Instant now;
  private final boolean complete;

  /**
   * Creates the planner of one round.
   *
   * @param reports the untrusted responses of the nodes that run a proxy
   * @param missingFor how long this leader has lacked a proxy's report, or empty if it has all
   */
  public RouteFailurePlanner(
      ClusterState state,
      Collection<RecentRequestsView> reports,
      Optional<Duration> missingFor,
      Instant now) {
    this.state = state;
    this.reports = List.copyOf(reports);
    this.unanswered =
        reports.stream().flatMap(it -> it.unanswered().stream()).collect(Collectors.toSet());
    this.now = now;
    this.complete =
        !reports.isEmpty() && missingFor.filter(it -> it.compareTo(REPORT_TIMEOUT) < 0).isEmpty();
  }

  /** Returns the new failures of the services for which they have changed. */
  public List<Mutation.ReportRoutes> plan() {
    if (state.featureLevel() < FeatureLevel.ROUTE_FAILURES) {
      return List.of();
    }
    Set<String> withErrors =
        reports.stream()
            .flatMap(report -> report.routes().entrySet().stream())
            .filter(route -> isValid(route.getValue()) && route.getValue().errors().getLast() > 0)
            .map(Map.Entry::getKey)
            .collect(Collectors.toSet());
    List<Mutation.ReportRoutes> changes = new ArrayList<>();
    for (Service service : state.activeServices().toList()) {
      RequestHealth health = new RequestHealth(state, service);
      List<RouteFailure> failures =
          health.routes().stream()
              .filter(route ->
                  withErrors.contains(route)
                      || unanswered.contains(route)
                      || service.routeFailure(route).isPresent())
              .flatMap(route -> judge(health, route).stream())
              .toList();
      if (!failures.equals(service.routeFailures())) {
        changes.add(new Mutation.ReportRoutes(service.id(), failures));
      }
    }
    return changes;
  }

  private Optional<RouteFailure> judge(RequestHealth health, String route) {
    // Requests from before the oldest task say nothing about the tasks that serve now.
    Instant start =
        health.taskStarts().stream()
            .findFirst()
            .orElseGet(() ->
                state
                    .serviceRevision(health.service().revision())
                    .orElseThrow()
                    .meta()
                    .createdAt());
    RequestWindows all = RequestWindows.sum(counts(route));
    RequestWindows current = all.last(age(start));
    Optional<RouteFailure> recorded = health.service().routeFailure(route);
    if (health.isSuspended(route)) {
      // Errors are expected during maintenance, and a lack of requests is not a recovery.
      return recorded
          .filter(it -> !it.suspected())
          .filter(it -> !complete || !current.last(age(it.since())).startsWell());
    }
    if (recorded.isPresent() && !recorded.get().suspected()) {
      return review(health, recorded.get(), all, current.failure().isPresent());
    }
    Optional<Responses> suspicion =
        current
            .last(RECENT)
            .suspicion()
            .or(() -> Optional.of(Responses.NONE).filter(_ -> unanswered.contains(route)));
    Duration limit = unanswered.contains(route) ? UNANSWERED_PERIOD : VERDICT_PERIOD;
    return current
        .failure()
        .map(it -> failure(route, now, false, it))
        .or(() ->
            recorded
                .filter(it -> !hasLasted(it.since(), limit))
                .filter(it ->
                    !complete
                        || suspicion.isPresent()
                        || !(all.last(age(it.since())).startsWell()
                            || all.last(RECENT).hasFewErrors())))
        .or(() ->
            suspicion
                .filter(_ -> isNewlyDeployed(health, now))
                .map(it -> failure(route, now, true, it)));
  }

  /** Keeps a failure, confirms it after a change, or returns empty if it has ended. */
  private Optional<RouteFailure> review(
      RequestHealth health, RouteFailure recorded, RequestWindows all, boolean failing) {
    RequestWindows sinceFailure = all.last(age(recorded.since()));
    boolean recovered =
        sinceFailure.hasRecovered(RECOVERY_PERIOD)
            || (hasLasted(recorded.since(), QUIET_PERIOD)
                && covers(QUIET_PERIOD)
                && all.total().requests() > 0
                && all.hasFewErrors());
    Optional<Instant> change =
        health.unchangedSince().filter(at -> !RequestHealth.isConfirmed(recorded, at));
    if (change.isPresent()) {
      Instant changedAt = change.get();
      boolean due = hasLasted(changedAt, RECENT.plus(VERDICT_PERIOD));
      Optional<Responses> evidence =
          all.last(age(changedAt))
              .failure()
              .or(() -> all.last(VERDICT_PERIOD).failedMajority().filter(_ -> due));
      if (evidence.isPresent() && hasLasted(changedAt, RequestHealth.WARM_UP)) {
        return Optional.of(failure(recorded.route(), recorded.since(), false, evidence.get()));
      }
      recovered |=
          sinceFailure.last(age(changedAt)).startsWell() || (due && covers(VERDICT_PERIOD));
    }
    return recovered && complete && !failing ? Optional.empty() : Optional.of(recorded);
  }

  private RouteFailure failure(String route, Instant since, boolean suspected, Responses evidence) {
    long waitedMillis =
        counts(route).stream()
            .mapToLong(it -> Math.clamp(it.errorLatencyMillis(), 0, MAX_COUNT))
            .max()
            .orElse(0);
    return new RouteFailure(
        route, since, suspected, now, evidence.errors(), evidence.requests(), waitedMillis);
  }

  private Duration age(Instant time) {
    return Duration.between(time, now);
  }

  private boolean hasLasted(Instant since, Duration period) {
    return age(since).compareTo(period) >= 0;
  }

  /** Returns whether no node has lost the requests of a period through a restart. */
  private boolean covers(Duration period) {
    return reports.stream().allMatch(report -> report.measuredSeconds() >= period.toSeconds());
  }

  /** Returns the interval at which the proxies are queried now. */
  public static Duration interval(ClusterState state, Instant now) {
    return state
            .activeServices()
            .map(service -> new RequestHealth(state, service))
            .anyMatch(health -> !health.routes().isEmpty() && isNewlyDeployed(health, now))
        ? MIN_INTERVAL
        : INTERVAL;
  }

  private static boolean isNewlyDeployed(RequestHealth health, Instant now) {
    Instant recently = now.minus(RECENT);
    return health.taskStarts().stream().anyMatch(recently::isBefore)
        && health.unchangedSince().map(recently::isBefore).orElse(true);
  }

  /** Returns the traffic of all routes in the last five minutes. */
  public RouteTrafficView traffic() {
    if (reports.isEmpty()) {
      return RouteTrafficView.NONE;
    }
    Map<String, RouteView.Traffic> routes = new HashMap<>();
    for (ServiceRoute entry : state.routes()) {
      long requests = 0;
      long errors = 0;
      double millis = 0;
      for (RecentRequestsView.Counts proxy : counts(entry.route().name())) {
        long total = proxy.requests().getLast() + proxy.isolatedErrors();
        requests += total;
        errors += proxy.errors().getLast() + proxy.isolatedErrors();
        millis += (double) proxy.latencyMillis() * total;
      }
      routes.put(
          entry.route().name(),
          new RouteView.Traffic(requests, errors, Math.round(millis / Math.max(1, requests))));
    }
    return new RouteTrafficView(routes);
  }

  private List<RecentRequestsView.Counts> counts(String route) {
    return reports.stream()
        .flatMap(report -> Stream.ofNullable(report.routes().get(route)))
        .filter(RouteFailurePlanner::isValid)
        .toList();
  }

  private static boolean isValid(RecentRequestsView.Counts counts) {
    int size = RecentRequestsView.WINDOWS.size();
    return counts.requests().size() == size
        && counts.errors().size() == size
        && counts.isolatedErrors() >= 0
        && counts.isolatedErrors() <= MAX_COUNT
        && counts.latencyMillis() >= 0
        && counts.latencyMillis() <= MAX_COUNT
        && IntStream.range(0, size)
            .allMatch(i ->
                counts.errors().get(i) >= 0
                    && counts.errors().get(i) <= counts.requests().get(i)
                    && counts.requests().get(i) <= MAX_COUNT);
  }
}

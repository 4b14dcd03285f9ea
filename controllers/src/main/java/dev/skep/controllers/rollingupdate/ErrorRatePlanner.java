package dev.skep.controllers.rollingupdate;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.RolloutSpec;
import dev.skep.api.model.Route;
import dev.skep.api.model.Service;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.rest.UpdateCountsView;
import dev.skep.api.wire.rest.UpdateCountsView.Responses;
import dev.skep.api.wire.rest.UpdateCountsView.Update;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a comparison of error rates is recorded: as soon as it fails an update, and
 * otherwise only when the update requests one. The nodes keep the counts, so a new leader reaches
 * the same result.
 */
public final class ErrorRatePlanner {
  /** The interval at which the proxies are queried during an update. */
  public static final Duration INTERVAL = Duration.ofSeconds(1);

  /**
   * How long a requested comparison waits for all proxies. It exceeds the time that nodes need to
   * connect to a new leader.
   */
  public static final Duration REPORT_TIMEOUT = Duration.ofSeconds(30);

  /** Maximum count that a node can report, so that sums cannot overflow. */
  private static final long MAX_COUNT = 1_000_000_000_000L;

  /** Fewer unanswered requests than this never delay a comparison. */
  private static final long MIN_PENDING = 3;

  /**
   * A comparison waits if there is more than one unanswered request for this many finished ones.
   */
  private static final long PENDING_RATIO = 20;

  /** Limits that wait for the routes of long polls, whose requests are always unanswered. */
  private static final Duration MAX_PENDING_WAIT = Duration.ofMinutes(10);

  private ErrorRatePlanner() {}

  /** Returns the nodes that run a proxy and are not down. No other node's counts are used. */
  public static List<Id> proxyNodes(ClusterState state) {
    return state.serviceByName(ProxyService.NAME).stream()
        .flatMap(proxy -> state.tasksOfService(proxy.id()))
        .filter(task -> task.state() == TaskState.RUNNING)
        .flatMap(task -> Optional.ofNullable(task.node()).flatMap(state::node).stream())
        .filter(node -> !node.isDown())
        .map(Node::id)
        .distinct()
        .sorted()
        .toList();
  }

  /** Returns whether a service's update is waiting for a comparison. */
  public static boolean isRequested(Service service) {
    @Nullable UpdateStatus update = service.update();
    return update != null
        && update.checkRequestedAt() != null
        && service.reviewOrEmpty().answerTo(update).isEmpty();
  }

  /**
   * Returns the comparison to record for a service, or empty if there is nothing to record.
   *
   * @param state the state from before the proxies were queried
   * @param reports the untrusted responses of the {@link #proxyNodes}, by node ID
   * @param waited how long this leader has known about the update's request
   */
  public static Optional<Reason> plan(
      ClusterState state, Service service, Map<Id, UpdateCountsView> reports, Duration waited) {
    @Nullable RolloutSpec settings = state.spec(service.id()).orElseThrow().rollout();
    if (settings == null
        || !service.hasWatchedUpdate()
        || service.reviewOrEmpty().failure().isPresent()) {
      return Optional.empty();
    }
    List<Id> proxies = proxyNodes(state);
    List<Update> counts =
        proxies.stream()
            .flatMap(node -> Stream.ofNullable(reports.get(node)))
            .flatMap(report -> find(report, service).stream())
            .toList();
    boolean complete = !counts.isEmpty() && counts.size() == proxies.size();
    Responses updated = sum(counts, Update::updated);
    long pending = counts.stream().mapToLong(Update::pending).sum();
    boolean mayHang = pending >= MIN_PENDING && pending * PENDING_RATIO > updated.requests();
    boolean due =
        isRequested(service)
            && (complete || waited.compareTo(REPORT_TIMEOUT) >= 0)
            && (!mayHang || waited.compareTo(responseTimeout(state, service)) >= 0);
    if (due && updated.requests() == 0) {
      // Retries hide a canary that accepts no connection. They do not count earlier, because a
      // task without a health check also refuses connections while it starts.
      updated = sum(counts, it -> new Responses(it.refused(), it.refused()));
    }
    Responses old =
        ErrorRateComparison.baseline(sum(counts, Update::concurrent), sum(counts, Update::earlier));
    Reason result = ErrorRateComparison.compare(updated, old, settings.maxErrorRate(), complete);
    return Optional.of(result).filter(_ -> due || result.is(ReasonCode.ERROR_RATE_EXCEEDED));
  }

  /** Returns the time after which a request that hangs has been counted as an error. */
  private static Duration responseTimeout(ClusterState state, Service service) {
    Duration longest =
        state.spec(service.id()).orElseThrow().routes().stream()
            .map(route -> Objects.requireNonNullElse(route.timeout(), Route.DEFAULT_TIMEOUT))
            .max(Comparator.naturalOrder())
            .orElse(Route.DEFAULT_TIMEOUT);
    return Collections.min(List.of(longest, MAX_PENDING_WAIT)).plus(INTERVAL.multipliedBy(5));
  }

  private static Optional<Update> find(UpdateCountsView report, Service service) {
    String id = service.id().toString();
    return report.updates().stream()
        .filter(it -> id.equals(it.service()) && it.rollout() == service.rollout())
        .findFirst()
        .filter(it ->
            Stream.of(
                    it.updated(),
                    it.concurrent(),
                    it.earlier(),
                    new Responses(it.refused(), 0),
                    new Responses(it.pending(), 0))
                .allMatch(ErrorRatePlanner::isValid));
  }

  private static boolean isValid(@Nullable Responses counts) {
    return counts != null
        && counts.errors() >= 0
        && counts.errors() <= counts.requests()
        && counts.requests() <= MAX_COUNT;
  }

  private static Responses sum(List<Update> counts, Function<Update, Responses> group) {
    return counts.stream().map(group).reduce(Responses.NONE, Responses::plus);
  }
}

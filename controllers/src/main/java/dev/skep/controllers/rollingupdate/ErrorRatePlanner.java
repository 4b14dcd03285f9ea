package dev.skep.controllers.rollingupdate;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.RolloutReview;
import dev.skep.api.model.RolloutSpec;
import dev.skep.api.model.Route;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.Order;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.rest.UpdateCountsView;
import dev.skep.api.wire.rest.UpdateCountsView.Responses;
import dev.skep.api.wire.rest.UpdateCountsView.Update;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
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
 * Decides when a comparison of error rates is recorded: as soon as it fails or expedites an update,
 * and when the update requests one. The nodes keep the counts, so a new leader reaches the same
 * result. Elevated counts are also recorded, because a node can lose them.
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

  /** Fewer unanswered requests than this delay a comparison only if they are the majority. */
  private static final long MIN_PENDING = 3;

  /**
   * A comparison waits if there is more than one unanswered request for this many finished ones.
   */
  private static final long PENDING_RATIO = 20;

  /** Limits that wait for the routes of long polls, whose requests are always unanswered. */
  private static final Duration MAX_PENDING_WAIT = Duration.ofMinutes(10);

  /** The shortest time for which an update with an elevated error rate waits for more requests. */
  public static final Duration MIN_EXTENSION = Duration.ofMinutes(5);

  /** The growth of the errors at which they are recorded again, which bounds the Raft writes. */
  private static final double CHECKPOINT_GROWTH = 1.25;

  /** The refused connections that count as one broken request, because a start can explain them. */
  private static final long STARTUP_REFUSALS = 20;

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
      ClusterState state,
      Service service,
      Map<Id, UpdateCountsView> reports,
      Duration waited,
      Instant now) {
    ServiceSpec spec = state.spec(service.id()).orElseThrow();
    @Nullable RolloutSpec settings = spec.rollout();
    RolloutReview review = service.reviewOrEmpty();
    if (settings == null || !service.hasWatchedUpdate() || review.isFinal()) {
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
    boolean mayHang =
        (pending >= MIN_PENDING || pending > updated.requests())
            && pending * PENDING_RATIO > updated.requests();
    boolean isIdle = proxies.isEmpty() && spec.defaulted().errorRate();
    boolean due =
        isRequested(service)
            && (complete || isIdle || waited.compareTo(REPORT_TIMEOUT) >= 0)
            && (!mayHang || waited.compareTo(responseTimeout(state, service)) >= 0);
    long refused = counts.stream().mapToLong(Update::refused).sum();
    updated = withLostErrors(updated, refused, review);
    if (spec.defaulted().errorRate()) {
      // A task without a health check refuses connections while it starts. If no other task takes
      // the retry, each refusal ends as an error that says nothing about the release.
      Responses old = sum(counts, Update::concurrent);
      long retried = spec.update().order() == Order.START_FIRST ? old.requests() - old.errors() : 0;
      updated = ErrorRateComparison.withoutErrors(updated, Math.max(0, refused - retried));
    } else if (due && updated.requests() == 0) {
      // Retries hide a canary that accepts no connection. They do not count earlier, because a
      // task without a health check also refuses connections while it starts.
      updated =
          new Responses(
              refused,
              refused,
              Map.of(ErrorRateComparison.STARTING, Math.min(refused, STARTUP_REFUSALS)));
    }
    ErrorRateComparison comparison =
        new ErrorRateComparison(
            updated,
            sum(counts, Update::concurrent),
            sum(counts, Update::earlier),
            settings.maxErrorRate());
    Optional<Reason> postponement =
        postpone(state, service, now)
            .filter(_ -> comparison.result(complete).is(ReasonCode.ERROR_RATE_UNKNOWN));
    if (postponement.isPresent()) {
      return postponement.filter(it -> !it.equals(review.errorRate()));
    }
    return decide(spec, service, comparison, complete && (due || !mayHang), due, now);
  }

  /**
   * Returns why a canary must not be promoted for lack of requests: one of its hosts is suspended,
   * or was resumed less than the canary's duration ago.
   */
  private static Optional<Reason> postpone(ClusterState state, Service service, Instant now) {
    ServiceSpec spec = state.spec(service.id()).orElseThrow();
    RolloutReview review = service.reviewOrEmpty();
    Optional<Duration> duration = spec.canary().map(RolloutSpec.Canary::duration);
    if (duration.isEmpty()
        || review.promoted()
        || !Objects.requireNonNull(service.update()).hasCanary()) {
      return Optional.empty();
    }
    Reason restarted =
        ReasonCode.CANARY_SERVING.of(
            spec.name(),
            spec.canary().orElseThrow().trafficPercent(),
            now.plus(duration.get()).truncatedTo(ChronoUnit.SECONDS));
    return state
        .suspendedRoutes(spec)
        .findFirst()
        .map(route -> ReasonCode.CANARY_AWAITS_REQUESTS.of(spec.name(), route.host()))
        .or(() -> review.result(ReasonCode.CANARY_AWAITS_REQUESTS).map(_ -> restarted))
        .map(it -> it.causedBy(review.elevated().stream().toList()))
        .or(() -> review.postponement().filter(it -> it.until().filter(now::isBefore).isPresent()));
  }

  /** Returns what to record. If the update's request is {@code due}, it is answered or extended. */
  private static Optional<Reason> decide(
      ServiceSpec spec,
      Service service,
      ErrorRateComparison comparison,
      boolean complete,
      boolean due,
      Instant now) {
    RolloutReview review = service.reviewOrEmpty();
    Reason result = comparison.result(complete);
    UpdateStatus update = Objects.requireNonNull(service.update());
    if (result.is(ReasonCode.ERROR_RATE_EXCEEDED)) {
      return Optional.of(result);
    } else if (result.is(ReasonCode.ERROR_RATE_ELEVATED) && hasPassed(result, review)) {
      return Optional.ofNullable(review.errorRate()).filter(_ -> due);
    } else if (!due) {
      return Optional.of(result)
          .filter(_ -> review.answerTo(update).isEmpty() && isNew(result, review));
    } else if (!result.is(ReasonCode.ERROR_RATE_ELEVATED)) {
      return Optional.of(result);
    } else if (spec.defaulted().errorRate()) {
      // The default check acts only on clear evidence.
      return Optional.of(comparison.describe(ReasonCode.ERROR_RATE_UNKNOWN));
    }
    Instant end = Objects.requireNonNull(update.checkRequestedAt()).plus(extension(spec, update));
    if (!now.isBefore(end)) {
      return Optional.of(
          comparison.isLikelyChance() && complete
              ? comparison.describe(ReasonCode.ERROR_RATE_UNKNOWN)
              : ReasonCode.ERROR_RATE_UNDECIDED.of(spec.name()).causedBy(result));
    }
    Reason extended =
        ReasonCode.ERROR_RATE_CHECK_EXTENDED.of(spec.name(), end.truncatedTo(ChronoUnit.SECONDS));
    boolean recorded =
        extended.causedBy(review.elevated().stream().toList()).equals(review.errorRate());
    return Optional.of(extended.causedBy(result)).filter(_ -> !recorded || isNew(result, review));
  }

  /** Returns whether the canary was promoted with the same errors, so they need no new decision. */
  private static boolean hasPassed(Reason result, RolloutReview review) {
    return review
        .result(ReasonCode.ERROR_RATE_UNKNOWN, ReasonCode.ERROR_RATE_OVERRIDDEN)
        .map(passed -> passed.find(ReasonCode.ERROR_RATE_ELEVATED).orElse(passed))
        .filter(passed -> newResponses(passed).errors() == newResponses(result).errors())
        .isPresent();
  }

  /** Returns twice the duration of the phase, but at least {@link #MIN_EXTENSION}. */
  private static Duration extension(ServiceSpec spec, UpdateStatus update) {
    Duration phase =
        spec.canary()
            .filter(_ -> update.hasCanary())
            .map(RolloutSpec.Canary::duration)
            .orElse(spec.update().monitor());
    return Collections.max(List.of(MIN_EXTENSION, phase.multipliedBy(2)));
  }

  /** Returns whether a result is worth a write although it does not answer a request. */
  private static boolean isNew(Reason result, RolloutReview review) {
    return result.is(ReasonCode.ERROR_RATE_ELEVATED)
        ? (double) newResponses(result).errors()
            >= CHECKPOINT_GROWTH * (double) checkpoint(review).errors()
        : result.is(ReasonCode.ERROR_RATE_IMPROVED)
            && review.result(ReasonCode.ERROR_RATE_IMPROVED).isEmpty();
  }

  /**
   * Adds the recorded errors that the proxies no longer report. Their clients are unknown, so they
   * count as one broken request, which can pause an update but not fail it.
   *
   * @param refused the refused connections, which can have been recorded as errors
   */
  private static Responses withLostErrors(Responses reported, long refused, RolloutReview review) {
    Responses recorded = checkpoint(review);
    long lost = recorded.errors() - reported.errors() - refused;
    return lost <= 0
        ? reported
        : reported.plus(
            new Responses(
                Math.max(lost, recorded.requests() - reported.requests()),
                lost,
                Map.of("lost", lost)));
  }

  private static Responses checkpoint(RolloutReview review) {
    return review.elevated().map(ErrorRatePlanner::newResponses).orElse(Responses.NONE);
  }

  private static Responses newResponses(Reason result) {
    return new Responses(
        Long.parseLong(result.argument("newRequests")),
        Long.parseLong(result.argument("newErrors")));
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
        && counts.requests() <= MAX_COUNT
        && counts.brokenRequests().values().stream().allMatch(it -> it > 0 && it <= MAX_COUNT);
  }

  private static Responses sum(List<Update> counts, Function<Update, Responses> group) {
    return counts.stream().map(group).reduce(Responses.NONE, Responses::plus);
  }
}

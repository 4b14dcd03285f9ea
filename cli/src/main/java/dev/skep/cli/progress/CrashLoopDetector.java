package dev.skep.cli.progress;

import dev.skep.api.wire.rest.ProgressView;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Detects services whose tasks keep failing with the same error. A service may crash until another
 * service is up, so failures are conclusive only after the other services have started.
 *
 * <p>The detector counts failures across polls, because the task history may be too short to do so.
 */
final class CrashLoopDetector {
  /**
   * Minimum time between the first and the last failure. With the default restart delay, the second
   * attempt reaches it. A shorter delay allows more attempts.
   */
  static final Duration MIN_FAILING_TIME = Duration.ofSeconds(5);

  /**
   * How long after its tasks are running a service may still be initializing, as a database without
   * a health check does. Failures of other services are inconclusive until then.
   */
  static final Duration WARM_UP_TIME = Duration.ofSeconds(10);

  /** Minimum number of failures in a slot if no task of the service works. */
  private static final int MIN_FAILURES = 2;

  /**
   * Minimum number of failures in a slot if other tasks of the service work. The cause is then
   * probably temporary or specific to a node.
   */
  private static final int MIN_PARTIAL_FAILURES = 4;

  /** The consecutive identical failures of each slot. */
  private final Map<String, Streak> streaks = new HashMap<>();

  /** When each service reached its desired state, by name. Absent while it is not in that state. */
  private final Map<String, Instant> doneSince = new HashMap<>();

  private boolean firstPoll = true;

  private record Streak(ProgressView.Failure latest, int count, Instant first, Instant last) {
    Streak followedBy(Streak next) {
      if (next.latest.task().id().equals(latest.task().id())) {
        return this;
      }
      return next.latest.signature().equals(latest.signature())
          ? new Streak(next.latest, count + 1, first, next.last)
          : next;
    }
  }

  /**
   * Records a poll and returns the services that are in a crash loop. The list is empty while any
   * other service is still starting.
   *
   * @param services all services that the command waits for
   */
  List<ProgressView> evaluate(List<ProgressView> services, Instant now) {
    services.forEach(service -> observe(service, now));
    firstPoll = false;
    Instant warmedUp =
        doneSince.values().stream()
            .max(Comparator.naturalOrder())
            .orElse(Instant.MIN)
            .plus(WARM_UP_TIME);
    List<ProgressView> looping =
        services.stream().filter(service -> isLooping(service, warmedUp)).toList();
    boolean starting =
        services.stream()
            .anyMatch(service -> service.is(ProgressView.STARTING) && !looping.contains(service));
    return starting ? List.of() : looping;
  }

  private void observe(ProgressView service, Instant now) {
    if (service.is(ProgressView.DONE)) {
      // A service that was running before the wait began needs no time to warm up.
      doneSince.putIfAbsent(service.service(), firstPoll ? Instant.MIN : now);
    } else {
      doneSince.remove(service.service());
    }
    for (ProgressView.Failure failed : terminations(service).toList()) {
      streaks.merge(failed.slot(), new Streak(failed, 1, now, now), Streak::followedBy);
    }
  }

  private static Stream<ProgressView.Failure> terminations(ProgressView service) {
    return service.failures().stream().filter(failed -> !failed.task().awaitsHealthCheck());
  }

  private boolean isLooping(ProgressView service, Instant warmedUp) {
    int required = service.done() > 0 ? MIN_PARTIAL_FAILURES : MIN_FAILURES;
    return !service.is(ProgressView.DONE)
        && terminations(service)
            // Configuration errors have their own timeout, which allows a retry on another node.
            .filter(failed -> !failed.task().misconfigured())
            .map(failed -> Objects.requireNonNull(streaks.get(failed.slot())))
            .anyMatch(streak ->
                streak.count() >= required
                    && !streak.last().isBefore(streak.first().plus(MIN_FAILING_TIME))
                    && !streak.last().isBefore(warmedUp));
  }
}
